import assert from 'node:assert/strict';
import { test } from 'node:test';
import { comparisonTables, headlineTable } from './tables.ts';

const keyed = (system, ...perSecond) => ({ name: `${system}-keyed-p12`, phases: { calls: { perSecond } } });
const cases = [
  keyed('fleetmq-direct', 4_000),
  keyed('fleetmq-url', 2_000),
  keyed('kafka-fsync', 1_000),
  keyed('kafka', 8_000),
  { name: 'nats-always-keyed-p12', phases: {}, problem: { kind: 'skipped', reason: 'no Go' } },
];

test("the README's table shows FleetMQ by URL and Kafka's default, and a dash for a missing system", () => {
  assert.deepEqual(headlineTable(cases), {
    columns: ['', 'FleetMQ', 'Kafka, syncing', 'NATS, syncing', 'Redis, syncing', 'Kafka, default'],
    rows: [['Keyed sends to 12 partitions, records/s', '2,000', '1,000', '-', '-', '8,000']],
  });
});

test('ratios are those of FleetMQ by URL to each other column', () => {
  const [{ rows }] = comparisonTables(cases);
  assert.deepEqual(
    rows[0].slice(1).filter((cell) => cell !== '-'),
    ['2,000', '4,000 (0.50)', '1,000 (2.00)', '8,000 (0.25)'],
  );
});
