import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toOffset } from '@fleetmq/shared';
import { PartitionProgress } from '../progress.ts';
import { FinishedOffsets } from './finished.ts';

/** Returns the start offset of a member that had processed up to 10 and committed 5 when it lost the partition. */
async function startIn(log: { readonly start: number; readonly end: number }, topicId = 'id'): Promise<number> {
  const ref = { topic: 't', partition: 0 };
  const progress = new PartitionProgress('t', 0, 10, undefined, 'id');
  const state = { begin: -1, committed: 5, named: -1, isLeaving: false, isRefused: false };
  const finished = new FinishedOffsets();
  finished.noteLost([{ ref, progress, placed: Promise.resolve(), ...state }]);
  const [start] = await finished.startsOf([{ ...ref, topicId, position: 5, committed: 5 }], async ([place]) => [
    toOffset(place?.committed === 5 ? 5 : Math.min(log.end, Math.max(log.start, 5))),
  ]);
  return start as number;
}

test('starts at the log start instead of the committed offset only if no unprocessed record is missing', async () => {
  assert.equal(await startIn({ start: 0, end: 20 }), 5);
  assert.equal(await startIn({ start: 7, end: 20 }), 7);
  assert.equal(await startIn({ start: 10, end: 20 }), 10);
  assert.equal(await startIn({ start: 11, end: 20 }), 5, 'a record that it never had is deleted');
  assert.equal(await startIn({ start: 0, end: 3 }), 5, 'the log has lost records');
  assert.equal(await startIn({ start: 10, end: 20 }, 'another'), 5, 'the topic was made anew');
});
