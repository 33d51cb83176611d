import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupsTopic, schemaLimits, transactionsTopic } from '@fleetmq/metadata';
import type { PartitionId } from '@fleetmq/shared';
import { id, Machine, topicId, topicOn } from '../../testing/machine.ts';
import type { MetadataCommand } from '../commands.ts';
import { type CapacityLimits, capacityRefusal } from './capacity.ts';
import { defaultPlanLimits, planCreateTopic } from './plan.ts';
import { planEmptying } from './plan-reassignment.ts';

const internal = (broker: number, number: number, name: string) =>
  ({ ...topicOn([broker], number, name), internal: true }) as MetadataCommand;
const growth: MetadataCommand = {
  kind: 'add-partitions',
  topicId: topicId(1),
  currentCount: 1,
  assignments: [[id(1)]],
};
const brokerLimits = (...limits: number[]) => new Map(limits.map((limit, index) => [id(index + 1), limit]));

function move(...moves: (readonly [topic: number, from: number, to: number])[]): MetadataCommand {
  return {
    kind: 'start-reassignment',
    reassignmentId: 'r',
    moves: moves.map(([topic, from, to]) => {
      const replicas = { sourceReplicas: [id(from)], targetReplicas: [id(to)] };
      return { topicId: topicId(topic), partition: 0 as PartitionId, ...replicas };
    }),
  };
}

function schema(bytes: number): MetadataCommand {
  const add = [{ content: new Uint8Array(bytes) }] as never[];
  return { kind: 'alter-schemas', topicId: topicId(1), expectedVersions: [], add, remove: [] };
}

/** Topics 1 and 2 are on the brokers with those IDs, broker 3 is empty, and topic 9 is an internal one on broker 2. */
function cluster(): Machine {
  const machine = Machine.at(2, 1);
  for (const broker of [2, 3]) {
    machine.register(broker);
    machine.unfence(broker);
  }
  machine.do(topicOn([2], 2));
  machine.do(internal(2, 9, groupsTopic));
  return machine;
}

const full = { topicsMax: 1, partitionsMax: 1, brokers: brokerLimits(1, 1, 1) };
const half = schemaLimits.clusterBytes / 2;
const cases: [string, Partial<CapacityLimits>, MetadataCommand, MetadataCommand[], RegExp | undefined][] = [
  ['the last topic', { topicsMax: 3, partitionsMax: 3, brokers: brokerLimits(2, 2) }, topicOn([2], 3), [], undefined],
  ['a topic too many', { topicsMax: 2 }, topicOn([1], 3), [], /limits.topics/],
  ['a topic after one in flight', { topicsMax: 3 }, topicOn([1], 3), [topicOn([1], 4)], /limits.topics/],
  ['a topic after partitions in flight', { partitionsMax: 3 }, topicOn([1], 3), [growth], /would have 4 partitions/],
  ['partitions after a topic in flight', { partitionsMax: 3 }, growth, [topicOn([2], 3)], /would have 4 partitions/],
  ['partitions at the limit on topics', { topicsMax: 1 }, growth, [], undefined],
  ['partitions on a full broker', { brokers: brokerLimits(1) }, growth, [], /broker 1 would hold 2 /],
  ['a topic on another broker', { brokers: brokerLimits(1) }, topicOn([2], 3), [growth], undefined],
  ['a topic after a move in flight', { brokers: full.brokers }, topicOn([3], 3), [move([1, 1, 3])], /broker 3 would/],
  ['a move to a full broker', full, move([1, 1, 2]), [], /broker 2 would hold 2 /],
  ['a move to a broker that another partition leaves', full, move([1, 1, 2], [2, 2, 3]), [], undefined],
  ['a move to a broker that an internal topic leaves', full, move([1, 1, 2], [9, 2, 3]), [], /broker 2 would/],
  ['a move of an internal topic to a full broker', full, move([9, 2, 1]), [], undefined],
  ['an internal topic in a cluster over its limits', full, internal(1, 8, transactionsTopic), [growth], undefined],
  ['a schema that fits', full, schema(half), [schema(half)], undefined],
  ['a schema after one in flight', {}, schema(half + 1), [schema(half)], /bytes of schemas/],
];

for (const [what, limits, command, earlier, expected] of cases) {
  test(`${what} is ${expected ? 'refused' : 'accepted'}`, () => {
    const all = { topicsMax: 100, partitionsMax: 100, brokers: brokerLimits(), ...limits };
    const refusal = capacityRefusal(cluster().image, all, command, earlier);
    if (expected === undefined) return assert.equal(refusal, undefined);
    assert.deepEqual([refusal?.code, refusal?.retriable], ['LIMIT_EXCEEDED', false]);
    assert.match(refusal?.message ?? '', expected);
  });
}

test('new and moved replicas avoid full brokers, even those with the least load', () => {
  const { image } = cluster();
  const plan = { name: 'new', partitionCount: 3, replicationFactor: 1, config: new Map(), assignments: [] };
  const limits = { ...defaultPlanLimits, brokers: brokerLimits(1, 3, 1) };
  assert.deepEqual(planCreateTopic(image, { ...plan, topicId: topicId(3) }, limits).assignments, [[3], [2], [2]]);
  assert.deepEqual(planEmptying(image, id(1), brokerLimits(1, 2, 0))[0]?.targetReplicas, [2]);
});
