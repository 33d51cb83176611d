import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { PartitionProgress } from '../progress.ts';
import { RecordRunner } from './record-runner.ts';

const turns = async (count = 5): Promise<void> => {
  for (let turn = 0; turn < count; turn++) await Promise.resolve();
};

/** A partition whose first `count` records have been delivered. */
function delivered(partition: number, count: number) {
  const progress = new PartitionProgress('t', partition, 0);
  progress.skipTo(count);
  progress.deliver(count);
  return progress;
}

const recordsFrom = (from: number, to: number) => Array.from({ length: to - from }, (_, n) => ({ offset: from + n }));

const runnerOf = (options) =>
  new RecordRunner({ concurrency: 1, signal: new AbortController().signal, laneOf: () => undefined, ...options });

/** Runs one partition's records, each in lane `lanes[offset]`, and completes them in the order that `choose` picks. */
async function runAll(lanes: readonly number[], concurrency: number, choose: (count: number) => number): Promise<void> {
  const progress = delivered(0, lanes.length);
  const running = new Map<number, () => void>();
  const ended = new Set<number>();
  const runner = runnerOf({
    concurrency,
    laneOf: ({ offset }) => lanes[offset] || undefined,
    work: ({ offset }) => new Promise((resolve) => void running.set(offset, resolve)),
  });
  const feeding = runner.push(progress, recordsFrom(0, lanes.length), lanes.length).then(() => runner.drain());
  while (ended.size < lanes.length) {
    await turns();
    const offsets = [...running.keys()];
    assert.ok(offsets.length > 0 && offsets.length <= concurrency, `${offsets.length} run`);
    const offset = offsets[choose(offsets.length)] as number;
    const before = lanes.findIndex((lane, other) => lane !== 0 && lane === lanes[offset] && !ended.has(other));
    if (lanes[offset] !== 0) assert.equal(offset, before, 'the records of a lane end in their order');
    running.get(offset)?.();
    running.delete(offset);
    ended.add(offset);
    await turns();
    const firstOpen = lanes.findIndex((_, other) => !ended.has(other));
    assert.equal(progress.settled, firstOpen < 0 ? lanes.length : firstOpen);
  }
  await feeding;
  assert.equal(progress.isFree, true);
}

test('keeps each lane in order, and settles up to the first unfinished record', async () => {
  const lanes = fc.array(fc.nat(3), { minLength: 1, maxLength: 60 });
  const choices = fc.iterator(fc.nat(1000), { minLength: 60 });
  await fc.assert(
    fc.property(lanes, fc.integer({ min: 1, max: 5 }), choices, (given, concurrency, stream) =>
      runAll(given, concurrency, (count) => (stream.next().value as number) % count),
    ),
  );
});

test('reports a failure and starts no more records, and skips the records of a revoked partition', async () => {
  const [progress, gone] = [delivered(0, 3), delivered(1, 3)];
  const seen: string[] = [];
  const { promise, reject } = Promise.withResolvers<void>();
  const first = Promise.withResolvers<void>();
  const runner = runnerOf({
    work: ({ offset }, { partition }) => {
      seen.push(`${partition}:${offset}`);
      return offset === 0 ? first.promise : promise;
    },
  });
  await runner.push(progress, recordsFrom(0, 1), 1);
  await runner.push(gone, recordsFrom(0, 1), 1);
  await runner.push(progress, recordsFrom(1, 3), 3);
  gone.stop();
  first.resolve();
  reject(new Error('no'));
  await assert.rejects(runner.drain(), /no/);
  assert.deepEqual(seen, ['0:0', '0:1']);
  assert.deepEqual([progress.settled, gone.settled], [1, 0]);
});

test('ignores a handler error during shutdown, and does not settle its record', async () => {
  const progress = delivered(0, 2);
  const ending = new AbortController();
  const first = Promise.withResolvers<void>();
  const second = Promise.withResolvers<void>();
  const work = ({ offset }) => (offset === 0 ? first : second).promise;
  const runner = runnerOf({ concurrency: 2, signal: ending.signal, work });
  await runner.push(progress, recordsFrom(0, 2), 2);
  const drained = runner.drain();
  ending.abort();
  second.resolve();
  first.reject(new Error('told to stop'));
  await drained;
  assert.equal(progress.settled, 0);
  assert.equal(progress.isFree, true);
});

test('the records of a paused partition do not slow down the others, and resume in order', async () => {
  const [paused, other] = [delivered(0, 1000), delivered(1, 1000)];
  let checks = 0;
  let isPaused = true;
  Object.defineProperty(paused, 'isPaused', { get: () => ++checks > 0 && isPaused });
  const seen: number[][] = [[], []];
  const runner = runnerOf({ work: async ({ offset }, { partition }) => seen[partition].push(offset) });
  await runner.push(paused, recordsFrom(0, 1000), 1000);
  checks = 0;
  await runner.push(other, recordsFrom(0, 1000), 1000);
  await runner.drainUnpaused();
  assert.deepEqual([seen[0].length, other.settled], [0, 1000]);
  assert.ok(checks < 10, `the paused partition was checked ${checks} times`);
  isPaused = false;
  runner.look();
  await runner.drain();
  assert.deepEqual(seen[0], seen[1]);
});

test('a lane stays in order across a seek', async () => {
  const progress = delivered(0, 2);
  const first = Promise.withResolvers<void>();
  const seen: number[] = [];
  const work = ({ offset }) => (seen.push(offset) === 1 ? first.promise : Promise.resolve());
  const runner = runnerOf({ concurrency: 4, laneOf: () => 0, work });
  await runner.push(progress, recordsFrom(0, 2), 2);
  progress.moveTo(7);
  progress.skipTo(8);
  progress.deliver(8);
  await runner.push(progress, recordsFrom(7, 8), 8);
  assert.deepEqual(seen, [0]);
  first.resolve();
  await runner.drain();
  assert.deepEqual([seen, progress.settled], [[0, 7], 8]);
});
