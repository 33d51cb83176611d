import assert from 'node:assert/strict';
import { test } from 'node:test';
import { effectiveTopicConfig, groupsTopic } from '@fleetmq/metadata';
import type { PartitionId } from '@fleetmq/shared';
import { id, Machine, topicId, topicOn } from '../../testing/machine.ts';
import type { CreateTopic } from '../commands.ts';
import { assertDeletable, defaultPlanLimits, planAlterConfig, planCreateTopic, requireTopicByName } from './plan.ts';

test("P4: min.insync.replicas above any partition's replica count is refused", () => {
  const machine = Machine.at(2, 1, 2);
  machine.do({ kind: 'add-partitions', topicId: topicId(1), currentCount: 1, assignments: [[1, 2].map(id)] });
  const plan = () =>
    planAlterConfig(machine.image, {
      name: 'topic-1',
      remove: [],
      expectedVersion: undefined,
      set: new Map([['min.insync.replicas', '2']]),
    });
  assert.equal(plan().set.get('min.insync.replicas'), '2');
  const moved = { topicId: topicId(1), partition: 1 as PartitionId };
  const moves = [{ ...moved, sourceReplicas: [1, 2].map(id), targetReplicas: [id(2)] }];
  machine.do({ kind: 'start-reassignment', reassignmentId: 'r', moves });
  assert.throws(plan, { code: 'INVALID_CONFIG', message: /is above the replication factor 1$/ });
});

test('commands carry settings as plain numbers, which every release can read', () => {
  const { image } = Machine.at(2, 1, 2);
  const typed = new Map([['retention.ms', '7d']]);
  const stored = new Map([['retention.ms', '604800000']]);
  const topic = { name: 'new', replicationFactor: 1, config: typed, assignments: [], topicId: topicId(2) };
  assert.deepEqual(planCreateTopic(image, topic, defaultPlanLimits).config, stored);
  for (const name of ['topic-1', undefined]) {
    assert.deepEqual(planAlterConfig(image, { name, set: typed, remove: [] }).set, stored);
  }
});

test('an internal topic may have more partitions than limits.partitions-per-topic', () => {
  const { image } = Machine.at(2, 1);
  const plan = { partitionCount: 16, replicationFactor: 1, config: new Map(), assignments: [], topicId: topicId(2) };
  const limits = { ...defaultPlanLimits, partitionsPerTopicMax: 3 };
  assert.throws(() => planCreateTopic(image, { ...plan, name: 'new' }, limits), { code: 'INVALID_REQUEST' });
  const internal = { ...plan, name: groupsTopic, config: new Map([['cleanup.policy', 'compact']]) };
  assert.equal(planCreateTopic(image, internal, limits).assignments.length, 16);
});

test('an internal topic can be deleted only after its records were lost with their brokers', () => {
  const machine = Machine.at(3, 1, 2, 3);
  machine.do({ ...topicOn([1, 2], 2, groupsTopic), internal: true } as CreateTopic);
  const check = (): void => assertDeletable(machine.image, requireTopicByName(machine.image, groupsTopic));
  assert.throws(check, { code: 'UNAUTHORIZED' });
  machine.fence(1);
  assert.throws(check, { code: 'UNAUTHORIZED' });
  machine.fence(2);
  check();
  machine.register(2);
  machine.unfence(2);
  assert.throws(check, { code: 'UNAUTHORIZED' }, 'its log is being looked at');
});

test('unsafe settings that an earlier release stored for an internal topic replay, have no effect and can be repaired', () => {
  const machine = Machine.at(3, 1, 2);
  const config = new Map(Object.entries({ 'cleanup.policy': 'delete', 'max.message.bytes': '1024' }));
  machine.do({ ...topicOn([1, 2], 2, groupsTopic), config, internal: true } as CreateTopic);
  const topic = requireTopicByName(machine.image, groupsTopic);
  assert.deepEqual(topic.config, config);
  const { compacts, deletes, maxMessageBytes } = effectiveTopicConfig(topic, machine.image.cluster, 2);
  assert.deepEqual([compacts, deletes, maxMessageBytes], [true, false, 3 * 1024 * 1024]);
  const set = new Map([['cleanup.policy', 'compact']]);
  assert.deepEqual(planAlterConfig(machine.image, { name: groupsTopic, set, remove: [] }).set, set);
});
