/** Rooms that were imported one after another with their original times, so a partition's times are not in order. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { startFleet } from '@fleetmq/testkit';

const topic = 'messages';
const fleet = await startFleet({
  brokers: 1,
  controllers: 1,
  topics: { [topic]: { partitions: 2, config: { erasable: true, 'retention.ms': -1 } } },
});
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const dayOf = (day) => new Date(Date.UTC(2020, 0, day));
const days = (from, to) => Array.from({ length: to - from }, (_, at) => from + at);
const rooms = { 'r/a': 0, 'r/b': 0, 'r/c': 0, 'r/d': 1 };
for (const [key, partition] of Object.entries(rooms))
  await client
    .producer()
    .send(days(10, 99).map((day) => ({ topic, partition, key, value: `${key} ${day}`, timestamp: dayOf(day) })));
const valuesOf = async (records) => (await Array.fromAsync(records, ({ value }) => value)).sort();

for (const onlyKeys of [['r/a'], ['r/b'], ['r/b', 'r/c'], { prefix: 'r/' }]) {
  const keys = Array.isArray(onlyKeys) ? onlyKeys : Object.keys(rooms);
  const source = { topic, onlyKeys, value: codec.string };
  const expected = (from, to) => keys.flatMap((key) => days(from, to).map((day) => `${key} ${day}`));
  const read = (from, until = 'end') => valuesOf(client.consumer({ ...source, from, until }));

  test(`a time divides the history of ${keys} exactly`, async () => {
    const earlier = [];
    for (let before = dayOf(50); before !== undefined;) {
      const { records, older, newer } = await client.history({ ...source, before, limit: 17 });
      assert.deepEqual(await read(newer), [...(await valuesOf(earlier)), ...expected(50, 99)].sort());
      assert.ok(records.length === 17 || older === undefined);
      earlier.push(...records);
      before = older;
    }
    assert.deepEqual(await valuesOf(earlier), expected(10, 50));
    const { records } = await client.history({ ...source, before: dayOf(50), perKey: true, limit: 2 });
    assert.deepEqual(await valuesOf(records), expected(48, 50));
  });

  test(`a consumer of ${keys} starts, seeks and ends at a time`, async () => {
    assert.deepEqual(await read(dayOf(40), dayOf(60)), expected(40, 60));
    assert.deepEqual(await read(dayOf(1), dayOf(200)), expected(10, 99));
    assert.deepEqual(await read({ last: 3 }, dayOf(60)), expected(57, 60).slice(-3));
    const consumer = client.consumer({ ...source, until: dayOf(80), from: 'earliest' });
    for (const partition of [0, 1]) await consumer.seek({ topic, partition }, dayOf(70));
    assert.deepEqual(await valuesOf(consumer), expected(70, 80));
  });
}
