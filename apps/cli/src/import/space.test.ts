import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareSpace, copySize } from './space.ts';

test("a copy's size follows the sample, and includes what Kafka has in tiered storage or does not report", () => {
  const sample = { offsets: 10, kafkaBytes: 100, copyBytes: 150 };
  const cases = [
    [false, 2_000, 3_000],
    [true, 2_000, 15_000],
    [false, undefined, 15_000],
  ];
  for (const [isTiered, localBytes, expected] of cases)
    assert.equal(copySize(sample, { offsets: 1_000, isTiered, localBytes }), expected);
});

test('every broker needs room for its share of the replicas and for one partition, unless the topic leaves the disks', () => {
  const topic = { name: 't', bytes: 100, partitionCount: 4, replicationFactor: 1, config: {} };
  const brokers = [
    { brokerId: 1, bytes: 900 },
    { brokerId: 2, bytes: 60 },
  ];
  const tiered = { 'remote.storage.enable': 'true' };
  const cases = [
    [{}, 100, false],
    [{ replicationFactor: 2 }, 200, true],
    [{ partitionCount: 1 }, 100, true],
    [{ bytes: 500, config: { ...tiered, 'local.retention.ms': '-2' } }, 500, true],
    [{ bytes: 500, config: { ...tiered, 'local.retention.ms': '1000' } }, 0, false],
  ];
  for (const [change, ...expected] of cases) {
    const { neededBytes, warning } = compareSpace([{ ...topic, ...change }], brokers);
    assert.deepEqual([neededBytes, warning !== undefined], expected);
  }
});
