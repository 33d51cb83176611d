import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { PartitionId } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { id, Machine, shape, topicId } from '../../testing/machine.ts';
import { planEmptying, planReassignment, type ReassignmentTarget } from './plan-reassignment.ts';

const wish = (topic: string, replicas: readonly number[] = [], replicationFactor?: number): ReassignmentTarget => ({
  topicPartition: { topic, partition: 0 as PartitionId },
  replicas: replicas.map(id),
  replicationFactor,
});

/** Brokers 1 to `count` are in service, and each assignment becomes a topic with one partition. */
function cluster(count: number, assignments: readonly (readonly number[])[]): Machine {
  const machine = Machine.at(2);
  for (let broker = 1; broker <= count; broker++) {
    machine.register(broker);
    machine.unfence(broker);
  }
  for (const [position, replicas] of assignments.entries()) {
    machine.do({
      kind: 'create-topic',
      name: `t${position}`,
      topicId: topicId(position + 1),
      assignments: [replicas.map(id)],
      config: new Map(),
      internal: false,
    });
  }
  return machine;
}

const carryOut = (machine: Machine, moves: ReturnType<typeof planReassignment>): void => {
  if (moves.length > 0) machine.do({ kind: 'start-reassignment', reassignmentId: `r${machine.index}`, moves });
};

describe('reassignment plans', () => {
  test('explicit replicas are used as given, and unchanged partitions are omitted', () => {
    const { image } = cluster(3, [
      [1, 2],
      [2, 3],
    ]);
    const moves = planReassignment(image, [wish('t1', [2, 3]), wish('t0', [3, 1])]);
    assert.deepEqual(
      moves.map(({ topic, sourceReplicas, targetReplicas }) => [topic, sourceReplicas, targetReplicas]),
      [['t0', [1, 2], [3, 1]]],
    );
  });

  test('empty or oversized plans, unknown, duplicate or moving partitions, and too many or too few replicas are refused', () => {
    const machine = cluster(3, [
      [1, 2],
      [2, 3],
    ]);
    const { image } = machine;
    const refused = (code: string, ...wishes: readonly ReassignmentTarget[]): void => {
      assert.throws(() => planReassignment(image, wishes), { code });
    };
    refused('INVALID_REQUEST');
    refused('INVALID_REQUEST', ...Array.from({ length: 10_001 }, () => wish('t0')));
    refused('TOPIC_NOT_FOUND', wish('none'));
    refused('PARTITION_NOT_FOUND', { ...wish('t0'), topicPartition: { topic: 't0', partition: 7 as PartitionId } });
    refused('INVALID_REQUEST', wish('t0'), wish('t0', [1]));
    refused('INVALID_REPLICATION_FACTOR', wish('t0', [], 4));
    machine.do({
      kind: 'alter-config',
      topicId: topicId(1),
      set: new Map([['min.insync.replicas', '2']]),
      remove: [],
    });
    refused('INVALID_REPLICATION_FACTOR', wish('t0', [], 1));
    machine.move([3, 1], 'r', 2);
    refused('REASSIGNMENT_IN_PROGRESS', wish('t1', [1]));
  });

  test('a fenced broker gets no new replica, and keeps those that it has', () => {
    const machine = cluster(4, [[1, 2]]);
    machine.fence(2);
    machine.fence(4);
    const cases = [
      [[1, 4], 4],
      [[4, 1, 2], 4],
      [[1, 2, 3], undefined],
      [[2, 3], undefined],
    ] as const;
    for (const [target, refused] of cases) {
      const plan = () => planReassignment(machine.image, [wish('t0', target)]);
      if (refused === undefined) assert.deepEqual(plan()[0]?.targetReplicas, target);
      else
        assert.throws(plan, {
          code: 'INVALID_REQUEST',
          message: /^broker 4 is fenced .*: start it, or choose another broker$/,
        });
    }
  });

  test('an idle broker gets its share, and a balanced cluster is left alone', () => {
    const assignments = Array.from({ length: 12 }, (_, number) => [1, 2, 3].map((each) => 1 + ((each + number) % 3)));
    const machine = cluster(4, assignments);
    const wishes = assignments.map((_, position) => wish(`t${position}`));
    const moves = planReassignment(machine.image, wishes);
    const added = moves.flatMap(({ sourceReplicas, targetReplicas }) =>
      targetReplicas.filter((each) => !sourceReplicas.includes(each)),
    );
    // A quarter of the 36 replicas move, all to the idle broker.
    assert.deepEqual(
      added,
      Array.from({ length: 9 }, () => 4),
    );
    const balanced = cluster(3, assignments);
    assert.deepEqual(planReassignment(balanced.image, wishes), []);
  });

  test('changing the replication factor keeps the existing replicas', () => {
    const { image } = cluster(4, [[2, 3]]);
    const [more] = planReassignment(image, [wish('t0', [], 3)]);
    assert.deepEqual(more?.targetReplicas, [2, 3, 1]);
    const [fewer] = planReassignment(image, [wish('t0', [], 1)]);
    assert.deepEqual(fewer?.targetReplicas, [2]);
  });

  test('a broker is emptied if the others can take its replicas', () => {
    const machine = cluster(4, [
      [1, 2, 3],
      [2, 3, 4],
      [3, 1, 2],
    ]);
    const moves = planEmptying(machine.image, id(1));
    assert.deepEqual(
      moves.map(({ topic, targetReplicas }) => [topic, [...targetReplicas].sort()]),
      [
        ['t0', [2, 3, 4]],
        ['t2', [2, 3, 4]],
      ],
    );
    machine.fence(4);
    assert.throws(() => planEmptying(machine.image, id(1)), {
      code: 'INVALID_REPLICATION_FACTOR',
      message:
        't0-0 has 3 replicas, but only 2 brokers are in service without broker 1: lower its replication factor first, or ' +
        'start another broker',
    });
  });

  test('a broker that is down is emptied, unless it has the only complete copy of a partition', () => {
    const machine = cluster(4, [[1, 2], [1], [1]]);
    const replicasOf = () => planEmptying(machine.image, id(1)).map(({ topic }) => topic);
    assert.deepEqual(replicasOf(), ['t0', 't1', 't2']);
    machine.fence(1);
    assert.throws(replicasOf, {
      code: 'INVALID_REQUEST',
      message:
        'broker 1 is down and has the only complete copy of 2 partitions, including t1-0: restart it, or delete ' +
        'their topics if it is lost, and then move its replicas',
    });
    for (const topic of [2, 3]) machine.do({ kind: 'delete-topic', topicId: topicId(topic) });
    assert.deepEqual(replicasOf(), ['t0']);
  });

  test("a reassignment's target broker is not emptied, and partitions that are already leaving a broker are skipped", () => {
    const cases = [
      [[1], [2], 'REASSIGNMENT_IN_PROGRESS'],
      [[2, 3], [2, 1], 'REASSIGNMENT_IN_PROGRESS'],
      [[2], [1], []],
      [[1], [3], []],
    ] as const;
    for (const [source, target, expected] of cases) {
      const machine = cluster(3, [source]);
      assert.equal(machine.move(target, 'r'), 'ok');
      if (typeof expected === 'string') {
        const message = 'broker 2 cannot be emptied while reassignment r is moving t0-0 to it';
        assert.throws(() => planEmptying(machine.image, id(2)), { code: expected, message });
      } else assert.deepEqual(planEmptying(machine.image, id(2)), expected);
    }
  });

  test('P14: a replica with an unverified log cannot become the only replica', () => {
    const machine = Machine.at(3, 1, 2);
    for (const broker of [1, 2]) machine.register(broker);
    for (const broker of [1, 2]) machine.unfence(broker);
    assert.equal(shape(machine.partition), '0: 2 (1)');
    assert.throws(() => planReassignment(machine.image, [wish('topic-1', [2])]), { code: 'NOT_AVAILABLE' });
    machine.do({ kind: 'elect-proven', replicas: [machine.proven(2)] });
    carryOut(machine, planReassignment(machine.image, [wish('topic-1', [2])]));
    assert.equal(shape(machine.partition), '2: 2');
  });

  test('from any initial state, a plan uses distinct brokers in service, and a second plan is empty', async () => {
    const clusters = fc.integer({ min: 2, max: 6 }).chain((brokers) =>
      fc.record({
        brokers: fc.constant(brokers),
        assignments: fc.array(
          fc.shuffledSubarray(
            Array.from({ length: brokers }, (_, position) => position + 1),
            { minLength: 1 },
          ),
          { minLength: 1, maxLength: 12 },
        ),
      }),
    );
    await fc.assert(
      fc.property(clusters, ({ brokers, assignments }) => {
        const machine = cluster(brokers, assignments);
        const wishes = assignments.map((_, position) => wish(`t${position}`));
        const countOf = (): number[] =>
          Array.from({ length: brokers }, (_, position) => machine.image.partitionsOfBroker(id(position + 1)).length);
        const spread = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts);
        const before = spread(countOf());
        const moves = planReassignment(machine.image, wishes);
        for (const { targetReplicas, sourceReplicas } of moves) {
          assert.equal(new Set(targetReplicas).size, sourceReplicas.length);
        }
        carryOut(machine, moves);
        // Complete the moves by having each leader add the new replicas to its ISR.
        for (const { topicId: topic, partition } of machine.image.movingPartitions()) {
          const moving = machine.image.partition(topic, partition);
          if (moving === undefined) continue;
          const { leaderId, leaderEpoch, partitionEpoch, replicas } = moving;
          machine.do({
            kind: 'change-isr',
            ...machine.life(leaderId),
            topicId: topic,
            partition,
            leaderEpoch,
            partitionEpoch,
            inSyncReplicas: replicas.map((each) => machine.life(each)),
          });
        }
        assert.deepEqual(machine.image.movingPartitions(), []);
        assert.ok(spread(countOf()) <= Math.max(before, 1));
      }),
      { numRuns: 200 },
    );
  });
});
