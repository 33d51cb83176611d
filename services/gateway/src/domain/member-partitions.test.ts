import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemberPartitions } from './member-partitions.ts';

const at = (partition, offset) => ({ topic: 'orders', partition, ...(offset !== undefined && { offset }) });

function reading(numbers, rules = {}) {
  const partitions = new MemberPartitions({ releaseDelayMs: undefined, expectsCommits: true, ...rules });
  const assignment = numbers.map((number) => at(number));
  assert.deepEqual(partitions.assign(assignment, 0, 0), { gone: [], added: assignment });
  assert.deepEqual(partitions.ownedAt(0), [], 'nobody has said where they begin');
  for (const number of numbers) partitions.begin(at(number, 0), 'id');
  return partitions;
}

test('a revoked partition stays with the member until it has committed what it was sent, or its time is over', () => {
  // The member was sent 100 records of the revoked partition, which is revoked at 1,000 ms.
  const cases = [
    ['has committed everything', {}, [[500, 100]], 2_000],
    [
      'commits everything later',
      {},
      [
        [500, 10],
        [7_000, 100],
      ],
      2_000,
    ],
    ['has committed a part', {}, [[500, 10]], 60_000],
    ['has never committed', {}, [], 11_000],
    ['has never committed, but has set its limit', { uncommittedMax: 100 }, [], 60_000],
    ['is a live feed', { expectsCommits: false }, [], 2_000],
    ['has its own delay, and never commits', { releaseDelayMs: 3_000 }, [], 4_000],
    ['has its own delay, and is still committing', { releaseDelayMs: 3_000 }, [[3_500, 10]], 6_500],
    ['is still committing at the deadline', { releaseDelayMs: 3_000 }, [[59_000, 10]], 60_000],
  ];
  for (const [name, rules, commits, releaseMs] of cases) {
    const partitions = reading([0, 1], rules);
    partitions.noteSent(at(0, 100), 0);
    assert.deepEqual(partitions.assign([at(1)], 1_000, 60_000), { gone: [at(0)], added: [] });
    for (const [nowMs, offset] of commits) partitions.noteCommitted([at(0, offset)], nowMs);
    assert.deepEqual(partitions.reading, [at(1)]);
    assert.equal(partitions.nextReleaseMs, releaseMs, name);
    assert.deepEqual(partitions.ownedAt(releaseMs - 1), [at(1), at(0)]);
    assert.deepEqual(partitions.ownedAt(releaseMs), [at(1)]);
    assert.deepEqual([partitions.nextReleaseMs, partitions.uncommitted], [Number.POSITIVE_INFINITY, []]);
  }
});

test('a partition that is assigned again before it was released continues after what was sent, and is kept', () => {
  const partitions = reading([0]);
  partitions.noteSent(at(0, 100), 0);
  partitions.assign([], 0, 60_000);
  assert.deepEqual(partitions.assign([at(0)], 500, 60_000), { gone: [], added: [at(0)] });
  assert.equal(partitions.begin(at(0, 40), 'id'), 100);
  assert.deepEqual(partitions.ownedAt(90_000), [at(0)]);
});

test('what was sent of a deleted topic neither holds up a rebalance nor is skipped in its successor', () => {
  const partitions = reading([0, 1]);
  for (const number of [0, 1]) partitions.noteSent(at(number, 100), 0);
  partitions.assign([], 0, 60_000);
  assert.equal(partitions.begin(at(0, 0), 'new ID'), 0);
  partitions.releaseDeleted(() => 'new ID');
  assert.deepEqual([partitions.ownedAt(0), partitions.uncommitted], [[at(0)], []]);
});

/** Plays a member with an endless backlog and unlimited buffers for two minutes. It commits when `commits` returns true. */
function play(recordsPerSecond, commits, rules) {
  const partitions = reading([0], rules);
  const member = { handled: 0, committed: 0, committedAtMs: 0 };
  let sent = 0;
  let aheadMax = 0;
  for (let nowMs = 0; nowMs < 120_000; nowMs += 100) {
    for (let more = 1; more > 0 && sent - member.handled < 1e8;) {
      more = Math.min(1e7, partitions.allowance(1e9, nowMs));
      sent += more;
      if (more > 0) partitions.noteSent(at(0, sent), nowMs);
    }
    aheadMax = Math.max(aheadMax, sent - member.handled);
    member.handled = Math.min(sent, member.handled + recordsPerSecond / 10);
    if (!commits(member, nowMs)) continue;
    Object.assign(member, { committed: member.handled, committedAtMs: nowMs });
    partitions.noteCommitted([at(0, member.handled)], nowMs);
  }
  return { share: member.handled / (120 * recordsPerSecond), aheadMax };
}

test('a member that commits is sent only some seconds of work ahead, and none is starved for the way it commits', () => {
  const always = () => true;
  const every = (records) => (member) => member.handled - member.committed >= records;
  const onTimer = (member, nowMs) => nowMs - member.committedAtMs >= 5_000;
  for (const [rate, aheadMax] of [
    [50, 1_300],
    [1_000, 5_000],
    [100_000, 500_000],
  ])
    assert.ok(play(rate, always).aheadMax <= aheadMax, `${rate} a second`);
  for (const rate of [50, 1_000, 100_000]) {
    for (const [name, commits] of Object.entries({ always, counted: every(20_000), onTimer, never: () => false }))
      assert.ok(play(rate, commits).share > 0.95, `${name}, at ${rate} a second`);
  }
  assert.equal(play(100_000, () => false, { expectsCommits: false }).share, 1);
});

test('a slow member that commits each response never has more waiting than fits in the default rebalance timeout', () => {
  for (const recordsPerSecond of [2.5, 4, 20]) {
    const partitions = reading([0]);
    const responses = [];
    let sent = 0;
    let committed = 0;
    for (let nowMs = 0, startedMs = 0; nowMs < 600_000; nowMs += 50) {
      if (responses.length > 0 && ((nowMs - startedMs) * recordsPerSecond) / 1_000 >= responses[0]) {
        committed += responses.shift();
        partitions.noteCommitted([at(0, committed)], nowMs);
        startedMs = nowMs;
      }
      for (let more = partitions.allowance(1e9, nowMs); more > 0; more = partitions.allowance(1e9, nowMs)) {
        responses.push(more);
        sent += more;
        partitions.noteSent(at(0, sent), nowMs);
      }
      assert.ok(
        (sent - committed) / recordsPerSecond < 60,
        `${sent - committed} records at ${recordsPerSecond} a second`,
      );
    }
    assert.ok(committed > 0.9 * 600 * recordsPerSecond);
  }
});

test('a member that only seemed slow gets the usual window once it commits all of a small one', () => {
  const partitions = reading([0]);
  partitions.noteSent(at(0, 2), 0);
  partitions.noteCommitted([at(0, 1)], 5_000);
  assert.equal(partitions.allowance(5_000, 5_000), 2);
  partitions.noteSent(at(0, 11), 5_000);
  partitions.noteCommitted([at(0, 11)], 10_000);
  assert.equal(partitions.allowance(5_000, 10_000), 200);
});

test('a burst after a quiet time is sent at the pace that the member has shown', () => {
  const sentOfBurst = (firstCommit, commitMs) => {
    const partitions = reading([0]);
    partitions.noteSent(at(0, firstCommit), 0);
    partitions.noteCommitted([at(0, firstCommit)], commitMs);
    return sendAll(partitions, firstCommit, 600_000) - firstCommit;
  };
  assert.equal(sentOfBurst(1, 1_000), 15);
  assert.equal(sentOfBurst(20, 20_000), 40);
  assert.equal(sentOfBurst(100, 1_000), 1_000);
});

test('max_uncommitted holds however long the member takes', () => {
  const partitions = reading([0], { uncommittedMax: 5 });
  assert.equal(sendAll(partitions, 0, 0), 5);
  assert.equal(sendAll(partitions, 5, 600_000), 5);
  partitions.noteCommitted([at(0, 2)], 600_000);
  assert.equal(sendAll(partitions, 5, 600_000), 7);
});

/** Sends what the window allows of an endless backlog, and returns the offset after it. */
function sendAll(partitions, from, nowMs) {
  let sent = from;
  for (let more = partitions.allowance(1e9, nowMs); more > 0; more = partitions.allowance(1e9, nowMs)) {
    sent += more;
    partitions.noteSent(at(0, sent), nowMs);
  }
  return sent;
}

test('an idle time does not widen the window', () => {
  const partitions = reading([0]);
  assert.equal(partitions.allowance(5_000, 600_000), 2);
  partitions.noteSent(at(0, 1_000), 600_000);
  assert.equal(partitions.allowance(5_000, 600_000), 0);
});
