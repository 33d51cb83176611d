import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { assignPartitions } from './assign.ts';
import type { Assignor, PartitionSet } from './values.ts';

const topicNames = ['a', 'b', 'c', 'd'];
const partitionCounts = fc
  .array(fc.nat(9), { minLength: 3, maxLength: 4 })
  .map((counts) => new Map(counts.map((count, index) => [topicNames[index] as string, count])));
const partition = fc.record({ topic: fc.constantFrom(...topicNames), partition: fc.nat(12) });
/** Previous targets may include deleted topics, unsubscribed topics and partitions that another member has too. */
const target = fc.array(partition, { maxLength: 12 }).map(setOf);
const subscribers = fc
  .array(fc.record({ topics: fc.subarray(topicNames), target }), { minLength: 1, maxLength: 6 })
  .map((members) => members.map((member, index) => ({ memberId: `m${index}`, ...member })));
const assignor = fc.constantFrom<Assignor>('uniform', 'range', 'sticky');

function setOf(partitions: readonly TopicPartitionName[]): PartitionSet {
  return new Map(partitions.map((each) => [formatTopicPartition(each.topic, each.partition), each]));
}

test('every subscribed partition is assigned to exactly one of its subscribers', async () => {
  await fc.assert(
    fc.property(assignor, subscribers, partitionCounts, (how, members, counts) => {
      const targets = assignPartitions(how, members, counts);
      const given = members.flatMap(({ memberId, topics }) => {
        const mine = [...(targets.get(memberId)?.values() ?? [])];
        assert.ok(mine.every(({ topic }) => topics.includes(topic)));
        return mine.map((each) => formatTopicPartition(each.topic, each.partition));
      });
      const wanted = [...counts].flatMap(([topic, count]) =>
        members.some(({ topics }) => topics.includes(topic))
          ? Array.from({ length: count }, (_, number) => formatTopicPartition(topic, number))
          : [],
      );
      assert.deepEqual(given.sort(), wanted.sort());
    }),
  );
});

test('uniform: no move would improve the balance, and a balanced assignment is unchanged', async () => {
  await fc.assert(
    fc.property(subscribers, partitionCounts, (members, counts) => {
      const targets = assignPartitions('uniform', members, counts);
      const sizeOf = (memberId: string): number => targets.get(memberId)?.size ?? 0;
      for (const { memberId } of members) {
        for (const { topic } of targets.get(memberId)?.values() ?? []) {
          for (const other of members.filter(({ topics }) => topics.includes(topic))) {
            assert.ok(
              sizeOf(memberId) - sizeOf(other.memberId) < 2,
              `${topic} of ${memberId} is to go to ${other.memberId}`,
            );
          }
        }
      }
      const settled = members.map((member) => ({ ...member, target: targets.get(member.memberId) ?? new Map() }));
      assert.deepEqual(assignPartitions('uniform', settled, counts), targets);
    }),
  );
});

test('uniform: a new member with the same subscription takes its share from the others, and nothing else moves', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 8 }), partitionCounts, (count, counts) => {
      const topics = [...counts.keys()];
      const members = Array.from({ length: count }, (_, index) => ({
        memberId: `m${index}`,
        topics,
        target: new Map(),
      }));
      const before = assignPartitions('uniform', members, counts);
      const settled = members.map((member) => ({ ...member, target: before.get(member.memberId) ?? new Map() }));
      const after = assignPartitions('uniform', [...settled, { memberId: 'new', topics, target: new Map() }], counts);
      for (const { memberId, target: had } of settled) {
        for (const key of after.get(memberId)?.keys() ?? []) assert.ok(had.has(key), `${key} has moved to ${memberId}`);
      }
    }),
  );
});

test('uniform: members read from their own rack if the leaders are distributed like the members', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 4 }), fc.integer({ min: 1, max: 5 }), (perRack, share) => {
      const counts = new Map([['t', racks.length * perRack * share]]);
      const members = racks.flatMap((rackId) =>
        Array.from({ length: perRack }, (_, index) => newMember(`${rackId}${index}`, rackId)),
      );
      assertLocal(members, assignPartitions('uniform', members, counts, rackOf));
    }),
  );
});

test('uniform: the partitions that move to a new member have their leaders in its rack', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 9 }), (share) => {
      const counts = new Map([['t', racks.length * share]]);
      let members: ReturnType<typeof newMember>[] = [];
      for (const rackId of racks) {
        const joined = [...members, newMember(rackId, rackId)];
        const targets = assignPartitions('uniform', joined, counts, rackOf);
        members = joined.map((member) => ({ ...member, target: targets.get(member.memberId) ?? new Map() }));
      }
      assertLocal(members, new Map(members.map(({ memberId, target }) => [memberId, target])));
    }),
  );
});

const racks = ['a', 'b', 'c'];

function rackOf({ partition }: TopicPartitionName): string {
  return racks[partition % racks.length] as string;
}

function newMember(memberId: string, rackId: string) {
  const target: PartitionSet = new Map();
  return { memberId, rackId, topics: ['t'], target };
}

function assertLocal(
  members: readonly ReturnType<typeof newMember>[],
  targets: ReadonlyMap<string, PartitionSet>,
): void {
  for (const { memberId, rackId } of members) {
    const found = [...(targets.get(memberId)?.values() ?? [])].map(rackOf);
    assert.ok(found.length > 0 && found.every((rack) => rack === rackId), `${memberId} in ${rackId} has ${found}`);
  }
}
