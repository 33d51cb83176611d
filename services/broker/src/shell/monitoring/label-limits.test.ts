import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { MetricsRegistry } from '@fleetmq/shared/node';
import { HandClock } from '@fleetmq/shared/testing';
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

test('an active topic takes the series of the one that has been idle longest, and no record is counted twice', async () => {
  const registry = new MetricsRegistry();
  const time = new HandClock();
  const meter = new TrafficMeter(registry, time.clock, 2);
  const after = (seconds, ...topics) => {
    time.moveTo(time.nowMs + seconds * 1_000);
    for (const topic of topics) meter.onProduced(topic, 1, 1);
    return valuesOf(registry, 'topic_records_in_total');
  };
  assert.deepEqual(await after(1, 'abandoned', 'slow'), { abandoned: 1, slow: 1 });
  assert.deepEqual(await after(5, 'slow', 'live'), { abandoned: 1, slow: 2, '(other)': 1 });
  assert.deepEqual(await after(60, 'live'), { slow: 2, live: 1, '(other)': 1 });
  assert.deepEqual(await after(1, 'slow', 'live', 'new'), { slow: 3, live: 2, '(other)': 2 });
});

/** Each group has committed in a partition of 10 records. One of the two coordinators fails to load. */
function lagsOf(groups, seriesMax, highWatermarks = async () => [10]) {
  const registry = new MetricsRegistry();
  const stateOf = ({ members = 0, emptySinceMs = 0, committedAtMs = 0 }) => {
    return { members: { size: members }, head: { emptySinceMs }, offsets: new Map([['t-0', { committedAtMs }]]) };
  };
  const coordinator = {
    groups: new Map(Object.entries(groups).map(([groupId, group]) => [groupId, stateOf(group)])),
    progress: (groupId) => [{ target: { topic: 't', partition: 0 }, offset: groups[groupId].offset }],
  };
  const hostAt = async (partition) => {
    if (partition === 0) throw new DomainError('NOT_AVAILABLE', 'loading failed');
    return { coordinator };
  };
  const resumePoints = async (offsets) => offsets.map(({ offset }) => ({ offset, ageMs: (10 - offset) * 2_000 }));
  const watch = { isLoaded: true, image: { topicByName: () => ({ partitionCount: 2 }) } };
  const peers = { lagLookups: () => ({ highWatermarks, resumePoints }) };
  observeGroups(registry, { groups: { hostAt }, peers, watch }, seriesMax);
  return registry;
}

test('the groups that lag most are kept, from one measurement, despite a coordinator that fails to load', async (t) => {
  const highWatermarks = t.mock.fn(async () => [10]);
  const at = (offset) => ({ offset, members: 1 });
  const registry = lagsOf({ near: at(9), far: at(1), done: at(10), middle: at(5) }, 2, highWatermarks);
  assert.deepEqual(await valuesOf(registry, 'group_lag_seconds'), { 'far t': 18, 'middle t': 10 });
  assert.equal(highWatermarks.mock.callCount(), 1);
  assert.deepEqual(await valuesOf(registry, 'group_lag_records'), { 'far t': 9, 'middle t': 5 });
  assert.deepEqual(await valuesOf(registry, 'group_omitted_series'), { '': 2 });
});

test('abandoned groups do not displace one that has members, has just lost them or commits without any', async () => {
  const groups = {
    abandoned: { offset: 0, committedAtMs: 10, emptySinceMs: 20 },
    crashed: { offset: 7, committedAtMs: 5, emptySinceMs: 100 },
    memberless: { offset: 8, committedAtMs: 90 },
    running: { offset: 10, members: 1 },
  };
  const kept = async (seriesMax) => Object.keys(await valuesOf(lagsOf(groups, seriesMax), 'group_members'));
  assert.deepEqual(await kept(3), ['running', 'crashed', 'memberless']);
});
