import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { PartitionProgress } from '../progress.ts';
import { RecordRunner } from './record-runner.ts';

const turns = async (count = 5): Promise<void> => {
  for (let turn = 0; turn < count; turn++) await Promise.resolve();
};

/** Runs records of one partition, `lanes[offset]` being the lane of each, and ends them in an order that `choose` makes. */
async function runAll(lanes: readonly number[], concurrency: number, choose: (count: number) => number): Promise<void> {
  const progress = new PartitionProgress('t', 0, 0);
  progress.skipTo(lanes.length);
  progress.deliver(lanes.length);
  const runner = new RecordRunner(concurrency, new AbortController().signal);
  const running = new Map<number, () => void>();
  const ended = new Set<number>();
  const taken = runner.take(progress, [...lanes.keys()], lanes.length);
  const feeding = (async () => {
    for (const [offset, lane] of lanes.entries()) {
      const work = (): Promise<void> => new Promise((resolve) => void running.set(offset, resolve));
      await runner.push({ lane: lane === 0 ? undefined : String(lane), taken, offset, work });
    }
    await runner.drain();
  })();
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

test('lanes keep their order, and what is settled ends before the first record that is not finished', async () => {
  const lanes = fc.array(fc.nat(3), { minLength: 1, maxLength: 60 });
  await fc.assert(
    fc.asyncProperty(
      lanes,
      fc.integer({ min: 1, max: 5 }),
      fc.infiniteStream(fc.nat(1000)),
      (given, concurrency, stream) => runAll(given, concurrency, (count) => (stream.next().value as number) % count),
    ),
  );
});

test('a failure ends everything that has not begun, and is told; what belongs to a partition that has gone is left out', async () => {
  const progress = new PartitionProgress('t', 0, 0);
  const gone = new PartitionProgress('t', 1, 0);
  for (const each of [progress, gone]) {
    each.skipTo(3);
    each.deliver(3);
  }
  const runner = new RecordRunner(1, new AbortController().signal);
  const seen: string[] = [];
  const { promise, reject } = Promise.withResolvers<void>();
  const task = (owner: PartitionProgress, offset: number, work: Promise<void>) => ({
    lane: undefined,
    offset,
    taken: runner.take(owner, [offset], offset + 1),
    work: () => {
      seen.push(`${owner.partition}:${offset}`);
      return work;
    },
  });
  const first = Promise.withResolvers<void>();
  await runner.push(task(progress, 0, first.promise));
  await runner.push(task(gone, 0, Promise.resolve()));
  await runner.push(task(progress, 1, promise));
  await runner.push(task(progress, 2, Promise.resolve()));
  gone.stop();
  first.resolve();
  reject(new Error('no'));
  await assert.rejects(runner.drain(), /no/);
  assert.deepEqual(seen, ['0:0', '0:1']);
  assert.deepEqual([progress.settled, gone.settled], [1, 0]);
});

test('work that ends because the consumer does is no failure, and its record is not settled', async () => {
  const progress = new PartitionProgress('t', 0, 0);
  progress.skipTo(2);
  progress.deliver(2);
  const ending = new AbortController();
  const runner = new RecordRunner(2, ending.signal);
  const taken = runner.take(progress, [0, 1], 2);
  const first = Promise.withResolvers<void>();
  const second = Promise.withResolvers<void>();
  await runner.push({ lane: undefined, taken, offset: 0, work: () => first.promise });
  await runner.push({ lane: undefined, taken, offset: 1, work: () => second.promise });
  const drained = runner.drain();
  ending.abort();
  second.resolve();
  first.reject(new Error('told to stop'));
  await drained;
  assert.equal(progress.settled, 0);
  assert.equal(progress.isFree, true);
});
