import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { MetricsRegistry } from '@fleetmq/shared/node';
import { observeGroups } from './group-metrics.ts';
import { observeTopicSizes } from './topic-sizes.ts';
import { TrafficMeter } from './traffic-meter.ts';

/** Returns a family as `{ 'label values': value }`. */
async function valuesOf(registry, name) {
  const { series } = (await registry.collect()).find((family) => family.name === `fleetmq_${name}`);
  return Object.fromEntries(series.map(({ labels, value }) => [Object.values(labels).join(' '), value]));
}

test('topics past the limit share a counter that never falls, and keep their own rates', async () => {
  const registry = new MetricsRegistry();
  const meter = new TrafficMeter(registry, { wallMs: () => 100_000 }, 2);
  for (const topic of ['a', 'other', 'c', 'd']) meter.onProduced(topic, 10, 1);
  assert.deepEqual(await valuesOf(registry, 'topic_records_in_total'), { a: 10, other: 10, '(other)': 20 });
  assert.equal(meter.ratesOf('d').recordsIn, 1);
  meter.forgetDeleted((topic) => topic === 'other');
  meter.onProduced('e', 1, 1);
  assert.deepEqual(await valuesOf(registry, 'topic_records_in_total'), { other: 10, '(other)': 20, e: 1 });
  assert.deepEqual(await valuesOf(registry, 'broker_records_in_total'), { '': 41 });
});

test('the largest topics have their own size, and the sum is complete', async () => {
  const registry = new MetricsRegistry();
  const replicas = [...'abbcd'].map((topic, index) => ({ topic, log: { sizeBytes: index + 1 } }));
  observeTopicSizes(registry, { all: () => replicas }, 2);
  assert.deepEqual(await valuesOf(registry, 'topic_size_bytes'), { b: 5, d: 5, '(other)': 5 });
});

test('the groups that lag most are kept, from one measurement, despite a coordinator that fails to load', async (t) => {
  const registry = new MetricsRegistry();
  const committed = { near: 9, far: 1, done: 10, middle: 5 };
  const coordinator = {
    groups: new Map(Object.keys(committed).map((groupId) => [groupId, { members: new Map() }])),
    progress: (groupId) => [{ target: { topic: 't', partition: 0 }, offset: committed[groupId] }],
  };
  const hostAt = async (partition) => {
    if (partition === 0) throw new DomainError('NOT_AVAILABLE', 'loading failed');
    return { coordinator };
  };
  const highWatermarks = t.mock.fn(async () => [10]);
  const resumePoints = async (offsets) => offsets.map(({ offset }) => ({ offset, ageMs: (10 - offset) * 2_000 }));
  const watch = { image: { topicByName: () => ({ partitionCount: 2 }) } };
  observeGroups(
    registry,
    { groups: { hostAt }, peers: { lagLookups: () => ({ highWatermarks, resumePoints }) }, watch },
    2,
  );
  assert.deepEqual(await valuesOf(registry, 'group_lag_seconds'), { 'far t': 18, 'middle t': 10 });
  assert.equal(highWatermarks.mock.callCount(), 1);
  assert.deepEqual(await valuesOf(registry, 'group_lag_records'), { 'far t': 9, 'middle t': 5 });
  assert.deepEqual(await valuesOf(registry, 'group_omitted_series'), { '': 2 });
});
