import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { measureLag } from './group-lag.ts';

/** Partition c-0 starts at offset 6 and d-0 is empty. The groups have left topic x. */
const starts = { c: 6, d: 8 };
const ends = {
  'c-0': 10,
  'd-0': 8,
  'x-0': 50,
  'a-0': 10,
  'a-1': 20,
  'b-0': 5,
  'b-1': new DomainError('NOT_AVAILABLE', 'b-1 has no leader'),
};

/**
 * Takes each group as `{ 'topic-partition': committed offset }`. A record's age is 100 ms minus its offset, or unknown
 * for 3.
 */
async function measure(...groups) {
  const calls = [];
  const aged = [];
  const offsetOf = ([name, offset]) => ({
    target: { topic: name[0], partition: Number(name[2]) },
    offset,
    isUnsubscribed: name[0] === 'x',
  });
  const found = await measureLag(
    groups.map((group) => ({ offsets: Object.entries(group).map(offsetOf) })),
    {
      async highWatermarks(partitions) {
        const names = partitions.map(({ topic, partition }) => `${topic}-${partition}`);
        calls.push(names);
        return names.map((name) => ends[name]);
      },
      async resumePoints(offsets) {
        aged.push(offsets.map(({ offset }) => offset));
        return offsets.map(({ target, offset: committed }) => {
          const offset = Math.max(committed, starts[target.topic] ?? 0);
          return offset === 3 ? undefined : { offset, ageMs: 100 - offset };
        });
      },
    },
  );
  const figures = (unit) =>
    found.map(({ total, byTopic }) => {
      return Object.fromEntries([['total', total], ...byTopic].map(([name, lag]) => [name, lag[unit]]));
    });
  return { calls, aged, lags: figures('records'), times: figures('ms') };
}

test('time lag comes from the oldest unread record, and is looked up once for each lagging offset', async () => {
  const { aged, times } = await measure({ 'a-0': 4, 'a-1': 19, 'b-0': 5 }, { 'a-0': 4, 'b-0': 3 }, { 'b-1': 0 });
  assert.deepEqual(times, [
    { total: 96, a: 96, b: 0 },
    { total: undefined, a: 96, b: undefined },
    { total: undefined, b: undefined },
  ]);
  assert.deepEqual(aged, [[4, 19, 3]]);
});

test('lag is summed by topic and by group, from one lookup that names each partition once', async () => {
  const { calls, lags } = await measure({ 'a-0': 4, 'b-0': 0, 'a-1': 19 }, { 'a-0': 10 });
  assert.deepEqual(lags, [
    { total: 12, a: 7, b: 5 },
    { total: 0, a: 0 },
  ]);
  assert.deepEqual(calls, [['a-0', 'b-0', 'a-1']]);
});

test('an offset past the high watermark does not cancel the lag of other partitions', async () => {
  assert.deepEqual((await measure({ 'a-0': 99, 'a-1': 15 })).lags, [{ total: 5, a: 5 }]);
});

test('an unknown high watermark leaves only its topic and its groups without a lag', async () => {
  const { lags } = await measure({ 'b-1': 0, 'b-0': 0, 'a-0': 0 }, { 'b-0': 0, 'b-1': 0 }, { 'b-0': 1 });
  assert.deepEqual(lags, [
    { total: undefined, a: 10, b: undefined },
    { total: undefined, b: undefined },
    { total: 4, b: 4 },
  ]);
});

test('a group without committed offsets has no lag, rather than a lag of 0', async () => {
  assert.deepEqual((await measure({})).lags, [{ total: undefined }]);
});

test('deleted records count', async () => {
  const { lags } = await measure({ 'c-0': 1, 'd-0': 2 }, { 'c-0': 7 });
  assert.deepEqual(lags, [
    { total: 15, c: 9, d: 6 },
    { total: 3, c: 3 },
  ]);
});

test('a topic that the group has left does not count', async () => {
  const { lags, aged } = await measure({ 'x-0': 1, 'a-0': 4 }, { 'x-0': 1 });
  assert.deepEqual(lags, [{ total: 6, a: 6 }, { total: 0 }]);
  assert.deepEqual(aged, [[4]]);
});
