import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { loadReport } from '../results.ts';
import { formatHeadline, judge } from './table.ts';

for (const [ratios, unit, expected] of [
  [[1.1, 2, 2, 2, 2, 4], 'records/s', '2.0× as fast (1.1 to 4.0)'],
  [[0.99, 2, 2, 2, 2, 4], 'records/s', 'tie (0.99 to 4.0)'],
  [[1, 2, 2, 2, 2, 4], 'records/s', 'tie (1.0 to 4.0)'],
  [[1.029, 1.04, 1.04, 1.04, 2, 4], 'records/s', '1.04× as fast (1.03 to 4.0)'],
  [[1.0004, 2, 2, 2, 2, 4], 'records/s', '2.0× as fast (1.0004 to 4.0)'],
  [[0.998, 2, 2, 2, 2, 4], 'records/s', 'tie (0.998 to 4.0)'],
  [[0.25, 0.5, 0.5, 0.5, 0.5, 1.1], 'jobs/s', 'tie (0.25 to 1.1)'],
  [[0.25, 0.5, 0.5, 0.5, 0.5, 0.8], 'jobs/s', '2.0× as slow (1.3 to 4.0)'],
  [[1.1, 2, 2, 2, 2, 4], 'ms', '2.0× as slow (1.1 to 4.0)'],
  [[0.25, 0.5, 0.5, 0.5, 0.5, 0.8], 'ms', '2.0× as fast (1.3 to 4.0)'],
  [[1.1, 2, 2, 2, 2, 4], 'µs per delivery', '2.0× as costly (1.1 to 4.0)'],
]) {
  test(`ratios of ${ratios.join(', ')} in ${unit} are "${expected}"`, () => {
    assert.equal(judge(ratios, unit).text, expected);
  });
}

test("a workload is compared with its best rival that syncs and with Kafka's default, with clients and CPU times", () => {
  const bySystem = (...cells) =>
    Object.fromEntries(
      ['FleetMQ', 'Kafka, default', 'NATS, syncing', 'Redis, syncing'].map((name, at) => [name, cells[at]]),
    );
  const details = bySystem('fleetmq', 'confluent-kafka', 'nats', 'ioredis');
  const round = [
    { title: 'Produce 100 B', unit: 'records/s', values: bySystem(40, 80, 10, 20), details },
    { title: 'Produce 100 B: server CPU', unit: 'µs per record', values: bySystem(1, 2, 3, 4) },
  ];
  const published = Object.values(loadReport(join(import.meta.dirname, '../results'), 'headline'));
  const lines = formatHeadline([...published, { rounds: Array(6).fill(round) }]).split('\n');
  assert.deepEqual(lines.slice(2, 4), [
    '| Bulk writes of 100 B to one partition, records/s | 40 (1.0 µs) with `@fleetmq/client` | Redis, syncing: 20 (4.0 µs) with `ioredis` | 2.0× as fast (2.0 to 2.0) |',
    '|  |  | Kafka, default: 80 (2.0 µs) with `@confluentinc/kafka-javascript` | 2.0× as slow (2.0 to 2.0) |',
  ]);
});
