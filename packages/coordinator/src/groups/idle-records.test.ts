import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isIdleGroupRecord } from './idle-records.ts';
import { GroupState } from './state.ts';

test('an offset record is idle only if a restore would get the same offset without it', () => {
  const target = { topic: 'orders', partition: 0 };
  const known = { ...target, topicId: 'a', offset: 7, leaderEpoch: 1, metadata: '', memberEpoch: 1, committedAtMs: 1 };
  const commit = (change) => ({ kind: 'offset', groupId: 'g', target, value: change && { ...known, ...change } });
  const state = new GroupState();
  const isIdle = (record) => isIdleGroupRecord(state.groups.get('g'), record);
  assert.equal(isIdle(commit({})), false);
  state.apply(commit({}));
  assert.equal(isIdle(commit({ committedAtMs: 2, memberEpoch: 2 })), true);
  for (const change of [{ offset: 6 }, { topicId: 'b' }, { metadata: 'x' }, { kafkaOffset: -1n }, undefined])
    assert.equal(isIdle(commit(change)), false);

  const staged = { ...commit({ producerId: 1n, producerEpoch: 0 }), kind: 'staged', producerId: 1n };
  assert.equal(isIdle(staged), false);
  state.apply(staged);
  assert.equal(isIdle(commit({ memberEpoch: 2 })), false);
});
