import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noRemoteLog } from '@fleetmq/metadata';
import { applyAlterRemoteLog } from './apply-remote-log.ts';

const before = { ...noRemoteLog, revision: 4, startOffset: 10, endOffset: 20 };
const partition = { partition: 0, leaderEpoch: 7, partitionEpoch: 9, remote: before };

function apply(change, { leaderEpoch = 7, enable = 'true' } = {}) {
  const view = {
    topicById: () => ({ name: 'events', config: new Map([['remote.storage.enable', enable]]) }),
    partition: () => partition,
  };
  const { events } = applyAlterRemoteLog(view, { leaderEpoch, remote: { ...before, revision: 5, ...change } });
  return events.map((event) => event.partition);
}

test('only the next revision of the current leader changes a remote log', () => {
  assert.deepEqual(apply({ endOffset: 30 }), [{ ...partition, remote: { ...before, revision: 5, endOffset: 30 } }]);
  for (const revision of [4, 6]) assert.deepEqual(apply({ endOffset: 30, revision }), []);
  assert.throws(() => apply({ endOffset: 30 }, { leaderEpoch: 6 }), { code: 'STALE_EPOCH' });
});

test('the offsets of a remote log never decrease or cross', () => {
  for (const change of [{ startOffset: 9 }, { endOffset: 19 }, { startOffset: 21 }])
    assert.throws(() => apply(change), { code: 'INVALID_REQUEST' });
});

test('once tiered storage is off, a remote log can be deleted but not extended', () => {
  assert.equal(apply({ startOffset: 25, endOffset: 25 }, { enable: 'false' }).length, 1);
  assert.throws(() => apply({ endOffset: 30 }, { enable: 'false' }), { code: 'INVALID_CONFIG' });
});
