import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplayingCoordinator } from '../testing/replaying.ts';

const target = { topic: 't', partition: 0 };

/** A member whose group has committed offset 50 in the member's current assignment, or else before it. */
function streaming({ isOwn = true } = {}) {
  const held = new ReplayingCoordinator();
  held.topics.set('t', { topicId: 't', partitionCount: 1 });
  const commit = (caller, offset, transaction) => {
    const offsets = [{ ...target, offset, leaderEpoch: 0, metadata: '', topicId: '' }];
    const [{ error }] = held.carryOut(held.live.commit({ ...caller, offsets, transaction }, held.moment));
    return error?.code ?? 'OK';
  };
  if (!isOwn) commit({ groupId: 'g', memberId: '', memberEpoch: 0 }, 50);
  const blank = { memberId: '', instanceId: '', clientId: '', rackId: '', topicPattern: '', assignor: '' };
  const joined = held.carryOut(
    held.live.join({ ...blank, groupId: 'g', newMemberId: 'm', topics: ['t'] }, held.moment),
  );
  const caller = { groupId: 'g', memberId: 'm', memberEpoch: joined.memberEpoch };
  if (isOwn) commit(caller, 50);
  const beat = (fields) =>
    held.carryOut(held.live.heartbeat({ ...caller, owned: [target], topics: [], ...fields }, held.moment));
  return {
    held,
    beat,
    report: (offset) => beat({ streamStarts: [{ ...target, offset, mayRepeat: false }] }),
    transact: (offset) => commit(caller, offset, { producerId: 1n, producerEpoch: 1 }),
  };
}

test("records before the stream's start are refused, unless the log was truncated below the group's offset", () => {
  const resumed = streaming({ isOwn: false });
  resumed.report(50);
  assert.deepEqual([49, 50, 51].map(resumed.transact), ['STALE_EPOCH', 'OK', 'OK']);
  const truncated = streaming({ isOwn: false });
  truncated.report(20);
  assert.equal(truncated.transact(30), 'OK');
});

test('a new coordinator holds a doubtful commit until the heartbeat, but not for long', () => {
  const member = streaming();
  member.report(0);
  member.held.moveOn();
  assert.throws(() => member.transact(40), { code: 'NOT_AVAILABLE' });
  member.report(0);
  assert.equal(member.transact(40), 'STALE_EPOCH');

  const silent = streaming();
  silent.report(0);
  silent.held.moveOn();
  assert.throws(() => silent.transact(40), { code: 'NOT_AVAILABLE' });
  silent.held.nowMs += 10_000;
  assert.equal(silent.transact(40), 'STALE_EPOCH');
  silent.held.moveOn();
  assert.equal(silent.transact(60), 'OK');
});

test('a member that does not subscribe is neither held nor refused by a new coordinator', () => {
  const never = streaming();
  never.held.moveOn();
  assert.equal(never.transact(40), 'OK');

  const noLonger = streaming();
  noLonger.report(0);
  noLonger.beat({});
  noLonger.held.moveOn();
  assert.equal(noLonger.transact(40), 'OK');
});

test('a stall is passed on to the next stream, but never reaches back past a commit', () => {
  const member = streaming();
  member.held.nowMs += 9_000;
  member.beat({ stalledMs: 7_000 });
  assert.equal(member.beat({}).stalledMs, 7_000);
  member.transact(60);
  assert.equal(member.beat({}).stalledMs, undefined);
  member.held.nowMs += 500;
  assert.equal(member.beat({ stalledMs: 7_500 }).stalledMs, 500);
});
