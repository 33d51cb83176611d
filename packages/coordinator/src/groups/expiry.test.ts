import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplayingCoordinator } from '../testing/replaying.ts';

const hourMs = 3_600_000;

test('P23: offsets are dated by the later clock reading and expire by the earlier one', () => {
  const held = new ReplayingCoordinator({ offsetsRetentionMs: hourMs });
  held.topics.set('t', { topicId: 'id', partitionCount: 1 });
  const at = (earliest, latest) => ({
    ...held.moment,
    nowMs: earliest * hourMs,
    earliestMs: earliest * hourMs,
    wallMs: latest * hourMs,
  });
  const offsets = [{ topic: 't', partition: 0, offset: 7, leaderEpoch: 1, metadata: '', topicId: '' }];
  held.carryOut(held.live.commit({ groupId: 'g', memberId: '', memberEpoch: 0, offsets }, at(1, 10)));
  const survives = (moment) => {
    for (const decision of held.live.expire(moment)) held.carryOut(decision);
    return held.live.groups.has('g');
  };
  assert.deepEqual([at(3, 1_000), at(10.5, 10.5), at(11, 11)].map(survives), [true, true, false]);
});
