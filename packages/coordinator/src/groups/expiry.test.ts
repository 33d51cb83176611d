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

/** Commits an offset of each group at its hour, and returns a function that lists the groups that are left at a later hour. */
function committedAt(hoursByGroup, limits, lifetimeMs, topic = 't') {
  const held = new ReplayingCoordinator({ offsetsRetentionMs: hourMs, ...limits });
  held.topics.set(topic, { topicId: 'id', partitionCount: 1 });
  held.recordLifetimes.set(topic, lifetimeMs);
  const at = (hour) => ({ ...held.moment, nowMs: hour * hourMs, wallMs: hour * hourMs });
  const offsets = [{ topic, partition: 0, offset: 7, leaderEpoch: 1, metadata: '', topicId: '' }];
  for (const [groupId, hour] of Object.entries(hoursByGroup))
    held.carryOut(held.live.commit({ groupId, memberId: '', memberEpoch: 0, offsets }, at(hour)));
  return (hour) => {
    for (const decision of held.live.expire(at(hour))) held.carryOut(decision);
    return [...held.live.groups.keys()].join('');
  };
}

test('an idle offset outlasts the records of its topic', () => {
  assert.deepEqual([3, 91.9, 92].map(committedAt({ g: 1 }, {}, 90 * hourMs)), ['g', 'g', '']);
  assert.equal(committedAt({ g: 1 }, {}, Infinity)(1e6), 'g');
});

test('a crowded coordinator removes only the longest idle groups, and only until it has space', () => {
  const groupsLeftAt = committedAt({ a: 1.5, b: 1, c: 1.25, d: 1.75 }, { groupsMax: 4 }, Infinity);
  assert.deepEqual([1.9, 5, 6].map(groupsLeftAt), ['abcd', 'acd', 'acd']);
});
