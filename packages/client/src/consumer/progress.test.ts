import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReceiveBuffer } from './buffer.ts';
import { PartitionProgress } from './progress.ts';

test('accepts a batch only if it extends past the fetched offset, and skips gaps', () => {
  const progress = new PartitionProgress('t', 0, 10);
  assert.equal(progress.take(0, 10), false);
  assert.equal(progress.take(5, 15), true);
  assert.equal(progress.take(5, 15), false);
  assert.equal(progress.take(20, 25), true);
  assert.equal(progress.fetched, 25);
  assert.equal(progress.position, 10);
  progress.deliver(15);
  assert.equal(progress.position, 15);
  progress.rewind();
  assert.deepEqual([progress.fetched, progress.generation], [15, 1]);
});

test('a partition is fetched, then finished, when its end is reached or passed', () => {
  const progress = new PartitionProgress('t', 0, 0);
  progress.end = 5;
  progress.take(0, 7);
  assert.deepEqual([progress.isFetched, progress.isFinished], [true, false]);
  progress.deliver(7);
  assert.equal(progress.isFinished, true);
  const empty = new PartitionProgress('t', 0, 5);
  empty.end = 5;
  assert.equal(empty.isFinished, true, 'nothing to read is an end too');
});

test('the settled offset never passes the delivered one, and a seek resets it', async () => {
  const progress = new PartitionProgress('t', 0, 10);
  progress.skipTo(20);
  progress.deliver(15);
  assert.equal(progress.settled, 10);
  progress.settle(12);
  progress.settle(11);
  assert.equal(progress.settled, 12);
  assert.throws(() => progress.settle(16), /offset 16 is settled before it is delivered/);
  progress.moveTo(3);
  progress.settle();
  assert.deepEqual([progress.settled, progress.jumps], [3, 1]);
  progress.hold();
  let isFree = false;
  const free = progress.free().then(() => {
    isFree = true;
  });
  await Promise.resolve();
  assert.equal(isFree, false);
  progress.letGo();
  await free;
  await progress.free();
});

test('the buffer returns batches in order, drops stale ones, and applies backpressure when full', async () => {
  const progress = new PartitionProgress('t', 0, 0);
  const buffer = new ReceiveBuffer(10);
  const batch = (endOffset: number) => ({
    progress,
    generation: progress.generation,
    bytes: undefined,
    size: 6,
    endOffset,
  });
  const { signal } = new AbortController();
  buffer.push(batch(1));
  await buffer.room(signal);
  buffer.push(batch(2));
  let hasRoom = false;
  const room = buffer.room(signal).then(() => {
    hasRoom = true;
  });
  await Promise.resolve();
  assert.equal(hasRoom, false);
  assert.equal(buffer.shift()?.endOffset, 1);
  await room;
  progress.moveTo(50);
  buffer.dropOutdated([progress]);
  assert.equal(buffer.bytes, 0);
  buffer.push(batch(51));
  assert.equal(buffer.shift()?.endOffset, 51);
  assert.equal(buffer.shift(), undefined);
  const news = buffer.news();
  buffer.finish();
  assert.deepEqual(await news, { error: undefined });
});
