import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownKeyRead } from './key-calls.ts';

test('nothing can widen a read after it has been admitted', () => {
  const topic = { name: 'sales', topicId: 'id', partitionCount: 2 };
  const call = ownKeyRead(topic, { keys: new Set(['mine']), prefixes: [] }, new AbortController().signal);
  const widenings = [
    () => Object.assign(call, { request: { ...call.request, partitions: [2] } }),
    () => Object.assign(call, { topic: { ...topic, name: 'other' } }),
    () => Object.assign(call.request, { partitions: [2] }),
    () => call.request.partitions.push(2),
    () => call.request.selection.keys.add('theirs'),
    () => call.request.selection.prefixes.push(''),
  ];
  for (const widen of widenings) assert.throws(widen, TypeError);
  const { request } = call.with({ limit: 5, partitions: [2] });
  assert.deepEqual([request.limit, request.partitions], [5, [0, 1]]);
});
