import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ackLevel, ackRule } from './custom-acks.ts';
import { unconfirmed } from './high-watermark.ts';
import { type LeaderStart, LeaderState } from './leader.ts';

const lagMaxMs = 5_000;

function leaderOf(start: Partial<LeaderStart> = {}): LeaderState {
  return new LeaderState({
    localId: 1,
    leaderEpoch: 3,
    partitionEpoch: 7,
    replicas: [1, 2, 3],
    inSyncReplicas: [1, 2, 3],
    endOffset: 100,
    durableEndOffset: 100,
    highWatermark: 90,
    minInsyncReplicas: 2,
    nowMs: 0,
    monotonicMs: 0,
    ...start,
  });
}

const live = (): number => 1;

test('P7: the high watermark is the smallest durable end in the ISR, and requires a report from every member', () => {
  const leader = leaderOf();
  assert.equal(leader.onFollowerDurable(2, 100, 1, 0), false);
  assert.equal(leader.highWatermark, 90);
  assert.ok(leader.onFollowerDurable(3, 95, 1, 0));
  assert.equal(leader.highWatermark, 95);
  leader.onLocalDurable(120);
  leader.onFollowerDurable(2, 120, 1, 0);
  leader.onFollowerDurable(3, 110, 1, 0);
  assert.equal(leader.highWatermark, 110);
});

test("P14: a replica's acknowledgments stop counting once it has been, or may have been, removed", () => {
  const leader = leaderOf({ inSyncReplicas: [1, 2] });
  assert.deepEqual([leader.sinceEpochOf(2), leader.sinceEpochOf(3)], [0, 7], 'who was added before has to know it');
  const assign = (partitionEpoch: number, replicas = [1, 2, 3]) =>
    leader.onAssignment({ replicas, inSyncReplicas: [1, 2], partitionEpoch }, 0);
  for (const id of [2, 3]) leader.onFollowerDurable(id, 100, 1, 0);
  assign(8);
  assert.deepEqual([leader.durableEndOf(3), leader.sinceEpochOf(3)], [100, 7]);
  assign(9, [1, 2]);
  assign(10);
  assert.deepEqual([leader.durableEndOf(3), leader.sinceEpochOf(3)], [unconfirmed, 10]);
  leader.onFollowerDurable(3, 100, 1, 0);
  assign(12);
  assert.deepEqual([leader.durableEndOf(3), leader.sinceEpochOf(3)], [unconfirmed, 12], 'epoch 11 was not seen');
  assert.deepEqual(
    [leader.durableEndOf(2), leader.sinceEpochOf(2)],
    [100, 0],
    'an in-sync replica was there all the while',
  );
});

test('P9: a new leader serves reads only once its high watermark covers what earlier leaders may have served', () => {
  const leader = leaderOf();
  assert.equal(leader.servable, false);
  leader.onFollowerDurable(2, 92, 1, 0);
  assert.equal(leader.servable, false);
  leader.onFollowerDurable(3, 100, 1, 0);
  assert.equal(leader.servable, true);
  assert.equal(leader.highWatermark, 92);
});

test('P9: a leader that is elected with its high watermark at its log end serves reads immediately', () => {
  assert.equal(leaderOf({ highWatermark: 100 }).servable, true);
  assert.equal(leaderOf({ replicas: [1], inSyncReplicas: [1], minInsyncReplicas: 1 }).servable, true);
  assert.equal(leaderOf({ replicas: [1], inSyncReplicas: [1], minInsyncReplicas: 1 }).highWatermark, 100);
});

test('P4: below min.insync.replicas, the high watermark stalls and acks above LEADER are refused before the append', () => {
  const leader = leaderOf({ inSyncReplicas: [1], highWatermark: 100 });
  leader.onLocalDurable(150);
  assert.equal(leader.highWatermark, 100);
  assert.throws(() => leader.assertCanAck(ackRule(ackLevel.all, 0, 3)), { code: 'NOT_ENOUGH_REPLICAS' });
  assert.throws(() => leader.assertCanAck(ackRule(ackLevel.majority, 0, 3)), { code: 'NOT_ENOUGH_REPLICAS' });
  leader.assertCanAck(ackRule(ackLevel.leader, 0, 3));
  leader.assertCanAck(ackRule(ackLevel.none, 0, 3));
  assert.equal(
    leader.isStartShared(0),
    false,
    'one that has left the ISR may lead next, with all that is deleted here',
  );
  assert.equal(leader.notEnoughReplicasAfterAppend().code, 'NOT_ENOUGH_REPLICAS_AFTER_APPEND');
});

test('P10: only the controllers change the ISR', () => {
  const leader = leaderOf({ highWatermark: 100 });
  leader.onFollowerDurable(2, 100, 1, 0);
  leader.onLocalDurable(120);
  leader.onFollowerDurable(2, 120, 1, 4_000);
  assert.equal(leader.maintainIsr(2_000, lagMaxMs, live), undefined);
  assert.equal(leader.maintainIsr(4_000, lagMaxMs, live), undefined);
  const proposal = leader.maintainIsr(6_000, lagMaxMs, live);
  assert.deepEqual(proposal?.members, [1, 2]);
  assert.equal(leader.highWatermark, 100);
  assert.ok(leader.onAssignment({ replicas: [1, 2, 3], inSyncReplicas: [1, 2], partitionEpoch: 8 }, 6_000));
  assert.equal(leader.highWatermark, 120);
});

test('a follower joins the ISR once its current incarnation reaches the high watermark, epoch start and log start', () => {
  const leader = leaderOf({ inSyncReplicas: [1, 2], highWatermark: 100 });
  leader.onFollowerDurable(2, 100, 1, 0);
  leader.onFollowerDurable(3, 99, 4, 0);
  assert.equal(
    leader.maintainIsr(100, lagMaxMs, () => 4),
    undefined,
  );
  leader.onFollowerDurable(3, 100, 4, 100);
  assert.equal(
    leader.maintainIsr(100, lagMaxMs, () => 5),
    undefined,
  );
  assert.equal(
    leader.maintainIsr(100, lagMaxMs, () => undefined),
    undefined,
  );
  assert.equal(
    leader.maintainIsr(100, lagMaxMs, () => 4, 40),
    undefined,
    'it could lead next, and bring back what was deleted before 40',
  );
  leader.onFollowerStart(3, 40);
  assert.deepEqual(leader.maintainIsr(100, lagMaxMs, () => 4, 40)?.members, [1, 2, 3]);
  // P7: the joining replica counts although the controllers have not confirmed it.
  leader.onLocalDurable(130);
  leader.onFollowerDurable(2, 130, 1, 100);
  assert.equal(leader.highWatermark, 100);
  leader.onFollowerDurable(3, 130, 4, 100);
  assert.equal(leader.highWatermark, 130);
});

test("P14: acknowledgments from a follower's earlier incarnation do not count", () => {
  const leader = leaderOf({ highWatermark: 100 });
  leader.onLocalDurable(120);
  leader.onFollowerDurable(2, 120, 4, 0);
  leader.onFollowerRestarted(2, 6);
  leader.onFollowerDurable(3, 120, 1, 0);
  assert.equal(leader.highWatermark, 100);
  assert.equal(leader.onFollowerDurable(2, 120, 4, 0), false);
  assert.equal(leader.durableEndOf(2), unconfirmed);
  leader.onFollowerDurable(2, 110, 6, 0);
  assert.equal(leader.highWatermark, 110);
});

test('a follower with a small, steady lag stays in the ISR, and a stalled one is removed', () => {
  const leader = leaderOf({ highWatermark: 100 });
  for (let step = 1; step <= 100; step++) {
    const nowMs = step * 200;
    leader.onLocalDurable(100 + step * 10);
    leader.onFollowerDurable(2, 100 + (step - 1) * 10, 1, nowMs);
    const proposal = leader.maintainIsr(nowMs, lagMaxMs, live);
    if (proposal !== undefined) {
      assert.deepEqual(proposal.members, [1, 2]);
      leader.onAssignment({ replicas: [1, 2, 3], inSyncReplicas: proposal.members, partitionEpoch: 8 }, nowMs);
    }
  }
  assert.deepEqual(leader.isr.committed, [1, 2]);
});

test('a leader does not count its own stall as follower lag', () => {
  const leader = leaderOf({ highWatermark: 100 });
  leader.onFollowerDurable(2, 100, 1, 0);
  leader.onFollowerDurable(3, 100, 1, 0);
  leader.maintainIsr(1_000, lagMaxMs, live);
  leader.onLocalDurable(120);
  assert.equal(leader.maintainIsr(60_000, lagMaxMs, live), undefined);
});

test('a joining follower that falls behind again is withdrawn by a new proposal', () => {
  const leader = leaderOf({ inSyncReplicas: [1, 2], highWatermark: 100 });
  leader.onFollowerDurable(2, 100, 1, 0);
  leader.onFollowerDurable(3, 100, 1, 0);
  assert.deepEqual(leader.maintainIsr(0, lagMaxMs, live)?.members, [1, 2, 3]);
  leader.onLocalDurable(200);
  for (let nowMs = 1_000; nowMs <= 5_000; nowMs += 1_000) {
    leader.onFollowerDurable(2, 200, 1, nowMs);
    assert.equal(leader.maintainIsr(nowMs, lagMaxMs, live), undefined);
  }
  leader.onFollowerDurable(2, 200, 1, 6_100);
  assert.deepEqual(leader.maintainIsr(6_100, lagMaxMs, live)?.members, [1, 2]);
  assert.deepEqual(leader.isr.maximal, [1, 2, 3]);
});

test('P7, P9: in any history, the high watermark never decreases or passes a valid durable end in the maximal ISR', async () => {
  const broker = fc.constantFrom(2, 3);
  const step = fc.oneof(
    fc.record({ kind: fc.constant('local' as const), by: fc.nat(20) }),
    fc.record({ kind: fc.constant('follower' as const), id: broker, by: fc.integer({ min: -5, max: 20 }) }),
    fc.record({ kind: fc.constant('restart' as const), id: broker }),
    fc.record({ kind: fc.constant('tick' as const), ms: fc.nat(4_000) }),
    fc.record({ kind: fc.constant('answer' as const), accept: fc.boolean() }),
    fc.record({ kind: fc.constant('min' as const), value: fc.integer({ min: 1, max: 3 }) }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const leader = leaderOf();
      const epochs = new Map([
        [2, 1],
        [3, 1],
      ]);
      const ends = new Map([
        [2, 80],
        [3, 80],
      ]);
      let nowMs = 0;
      let partitionEpoch = 7;
      let watermark = leader.highWatermark;
      for (const each of steps) {
        const sizeBefore = leader.isr.committed.length;
        const minBefore = leader.minInsyncReplicas;
        if (each.kind === 'local') leader.onLocalDurable(leader.durableEndOffset + each.by);
        else if (each.kind === 'follower') {
          const end = Math.min(leader.durableEndOffset, Math.max(0, (ends.get(each.id) ?? 0) + each.by));
          ends.set(each.id, end);
          leader.onFollowerDurable(each.id, end, epochs.get(each.id) ?? 1, nowMs);
        } else if (each.kind === 'restart') {
          epochs.set(each.id, (epochs.get(each.id) ?? 1) + 1);
          leader.onFollowerRestarted(each.id, epochs.get(each.id) ?? 1);
        } else if (each.kind === 'min') leader.onMinInsyncReplicas(each.value);
        else if (each.kind === 'tick') {
          nowMs += each.ms;
          leader.maintainIsr(nowMs, lagMaxMs, (id) => epochs.get(id));
        } else {
          const pending = leader.isr.pending;
          if (pending === undefined) continue;
          if (each.accept) {
            const inSyncReplicas = pending.members;
            leader.onAssignment({ replicas: [1, 2, 3], inSyncReplicas, partitionEpoch: ++partitionEpoch }, nowMs);
          } else leader.isr.refuse(pending);
        }
        assert.ok(leader.highWatermark >= watermark);
        assert.ok(leader.highWatermark <= leader.durableEndOffset);
        if (leader.highWatermark > watermark) {
          for (const id of leader.isr.maximal) assert.ok(leader.durableEndOf(id) >= leader.highWatermark);
          assert.ok(leader.isr.committed.length >= leader.minInsyncReplicas);
        } else assert.ok(sizeBefore >= 0 && minBefore >= 1);
        assert.ok(leader.isr.maximal.includes(1));
        watermark = leader.highWatermark;
      }
    }),
    { numRuns: 300 },
  );
});

test('P25: an unresponsive follower leaves the ISR of an idle partition, and rejoins once it responds', () => {
  const leader = leaderOf();
  for (const id of [2, 3]) leader.onFollowerDurable(id, 100, 1, 0);
  let nowMs = 0;
  const maintainUntil = (endMs: number) => {
    while (nowMs + 250 <= endMs) {
      nowMs += 250;
      const proposal = leader.maintainIsr(nowMs, lagMaxMs, live);
      if (proposal !== undefined) return proposal.members;
    }
    return undefined;
  };
  assert.equal(maintainUntil(20_000), undefined);
  leader.onFollowerSilent(3, 19_500);
  assert.equal(maintainUntil(19_500 + lagMaxMs), undefined);
  assert.deepEqual(maintainUntil(19_750 + lagMaxMs), [1, 2]);
  leader.onAssignment({ replicas: [1, 2, 3], inSyncReplicas: [1, 2], partitionEpoch: 8 }, nowMs);
  // The follower is still known to have everything, but it cannot rejoin while it is unresponsive.
  assert.equal(maintainUntil(40_000), undefined);
  leader.onFollowerHeard(3);
  assert.deepEqual(maintainUntil(40_250), [1, 2, 3]);
});

test('P14, P20: a follower whose log has failed leaves the ISR immediately, and counts again only with a new log', () => {
  const leader = leaderOf();
  for (const id of [2, 3]) leader.onFollowerDurable(id, 100, 1, 0);
  leader.onFollowerFailed(3);
  assert.equal(leader.durableEndOf(3), unconfirmed);
  assert.equal(leader.mayRebuild(3), false, 'the controllers still hold it in the ISR');
  assert.deepEqual(leader.maintainIsr(1, lagMaxMs, live)?.members, [1, 2]);
  assert.equal(leader.mayRebuild(3), false, 'the proposal is not answered');
  leader.onAssignment({ replicas: [1, 2, 3], inSyncReplicas: [1, 2], partitionEpoch: 8 }, 2);
  assert.equal(leader.mayRebuild(3), true);
  assert.equal(leader.maintainIsr(250, lagMaxMs, live), undefined);
  leader.onFollowerDurable(3, 40, 1, 300);
  assert.equal(leader.mayRebuild(3), false);
  assert.equal(leader.maintainIsr(500, lagMaxMs, live), undefined);
  leader.onFollowerDurable(3, 100, 1, 600);
  assert.deepEqual(leader.maintainIsr(750, lagMaxMs, live)?.members, [1, 2, 3]);
});

test('P14: a follower that re-registers while its join is pending can join only under the broker epoch that caught up', () => {
  const leader = leaderOf({ inSyncReplicas: [1, 2] });
  for (const id of [2, 3]) leader.onFollowerDurable(id, 100, 1, 0);
  const asked = leader.maintainIsr(1, lagMaxMs, live);
  assert.deepEqual(asked?.joinerEpochs, new Map([[3, 1]]));
  leader.onFollowerRestarted(3, 2);
  assert.deepEqual(leader.maintainIsr(2, lagMaxMs, () => 2)?.members, [1, 2]);
  assert.deepEqual(leader.isr.maximal, [1, 2, 3], 'the first one may still be carried out');
});

test("P14: if a follower's log fails while its join is pending, the join is withdrawn before the log is rebuilt", () => {
  const leader = leaderOf({ inSyncReplicas: [1, 2] });
  for (const id of [2, 3]) leader.onFollowerDurable(id, 100, 1, 0);
  assert.deepEqual(leader.maintainIsr(1, lagMaxMs, live)?.members, [1, 2, 3]);
  leader.onFollowerFailed(3);
  assert.deepEqual(leader.maintainIsr(2, lagMaxMs, live)?.members, [1, 2]);
  assert.equal(leader.mayRebuild(3), false, 'the first proposal may still be carried out');
  leader.onAssignment({ replicas: [1, 2, 3], inSyncReplicas: [1, 2, 3], partitionEpoch: 8 }, 3);
  assert.deepEqual(leader.maintainIsr(4, lagMaxMs, live)?.members, [1, 2]);
  leader.onAssignment({ replicas: [1, 2, 3], inSyncReplicas: [1, 2], partitionEpoch: 9 }, 5);
  assert.equal(leader.mayRebuild(3), true);
});

test('a follower with a full disk leaves at once if the others can commit, and joins when it stores records again', () => {
  const leader = leaderOf();
  for (const id of [2, 3]) leader.onFollowerDurable(id, 100, 1, 0);
  leader.onLocalDurable(110);
  leader.onFollowerFull(3);
  assert.deepEqual(leader.maintainIsr(1, lagMaxMs, live)?.members, [1, 2]);
  leader.onAssignment({ replicas: [1, 2, 3], inSyncReplicas: [1, 2], partitionEpoch: 8 }, 1);
  leader.onFollowerDurable(3, 100, 1, 2);
  leader.onFollowerFull(2);
  assert.equal(leader.maintainIsr(2, lagMaxMs, live), undefined);
  for (const id of [2, 3]) leader.onFollowerDurable(id, 110, 1, 3);
  assert.deepEqual(leader.maintainIsr(3, lagMaxMs, live)?.members, [1, 2, 3]);
});
