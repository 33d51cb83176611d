import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { ReceiveBuffer } from './buffer.ts';
import { PartitionProgress } from './progress.ts';

test('releases a delivered batch even while later batches remain buffered', async () => {
  const buffer = new ReceiveBuffer(1000);
  const progress = new PartitionProgress('t', 0, 0);
  const batchOf = (endOffset: number) => ({
    progress,
    generation: 0,
    bytes: new Uint8Array(100),
    size: 100,
    endOffset,
  });
  for (let end = 1; end <= 3; end++) buffer.push(batchOf(end));
  const taken = new WeakRef(buffer.shift() as object);
  // A WeakRef keeps its target alive until the end of the current tick.
  await new Promise(setImmediate);
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  assert.deepEqual([taken.deref(), buffer.count, buffer.bytes], [undefined, 2, 200]);
});
