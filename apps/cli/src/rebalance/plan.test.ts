import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { addedBy, type Broker, type Layout, type Partition, planRebalance } from './plan.ts';
import { Spread } from './spread.ts';

function brokersOf(count: number, racks = 0): Broker[] {
  return Array.from({ length: count }, (_, index) => ({
    id: index + 1,
    rack: racks === 0 ? '' : `r${index % racks}`,
    state: 'active',
  }));
}

function topicOf(topic: string, count: number, place: () => readonly number[]): Partition[] {
  return Array.from({ length: count }, (_, partition) => {
    const replicas = place();
    return { topic, topicId: topic, partition, replicas, leaderId: replicas[0] as number };
  });
}

/** Topics with three replicas that are spread evenly over the first `old` brokers. */
function grown(brokers: readonly Broker[], old: number, sizes: readonly number[]): Layout {
  let next = 0;
  const place = (): number[] => [0, 1, 2].map(() => (next++ % old) + 1);
  return { brokers, partitions: sizes.flatMap((size, index) => topicOf(`t${index}`, size, place)) };
}

/** Each topic is placed at random, with its own bias toward some brokers. */
function layouts(racks: readonly string[], states: readonly Broker['state'][], skipRate = 0): fc.Arbitrary<Layout> {
  const broker = fc.record({ rack: fc.constantFrom(...racks), state: fc.constantFrom(...states) });
  const topic = fc.tuple(fc.integer({ min: 1, max: 40 }), fc.integer({ min: 1, max: 4 }));
  return fc
    .tuple(fc.array(broker, { minLength: 1, maxLength: 9 }), fc.array(topic), fc.nat())
    .map(([drawn, topics, seed]) => {
      const random = seededRandom(seed);
      const brokers = drawn.map((each, index) => ({ ...each, id: index + 1 }));
      const partitions = topics.flatMap(([size, factor], index) => {
        const biases = brokers.map(() => 2 * random.next());
        return topicOf(`t${index}`, size, () =>
          biases
            .map((bias, at) => ({ id: at + 1, rank: bias + random.next() }))
            .sort((a, b) => a.rank - b.rank)
            .slice(0, factor)
            .map(({ id }) => id),
        );
      });
      return {
        brokers,
        partitions: partitions.map((each) => (random.next() < skipRate ? { ...each, skipped: 'offline' } : each)),
      };
    });
}

const anyLayout = layouts(
  ['', 'a', 'a', 'b', 'c'],
  ['active', 'active', 'active', 'active', 'full', 'demoted', 'draining', 'fenced'],
  0.1,
);
const runs = { numRuns: 100 };

const replicaCounts = ({ brokers, partitions }: Layout) =>
  brokers.map(({ id }) => partitions.filter(({ replicas }) => replicas.includes(id)).length);
const leaderCounts = ({ brokers, partitions }: Layout) =>
  brokers.map(({ id }) => partitions.filter(({ leaderId }) => leaderId === id).length);
const gapOf = (counts: readonly number[]) => Math.max(...counts) - Math.min(...counts);
const sumOf = (counts: readonly number[]) => counts.reduce((sum, count) => sum + count, 0);
const topicsOf = ({ brokers, partitions }: Layout): Layout[] =>
  [...Map.groupBy(partitions, ({ topic }) => topic).values()].map((own) => ({ brokers, partitions: own }));

/** The fewest moves that bring the replica counts within one of each other. */
function movesMin(layout: Layout): number {
  const counts = replicaCounts(layout);
  const mean = sumOf(counts) / counts.length;
  return Math.max(
    sumOf(counts.map((count) => Math.max(0, count - Math.ceil(mean)))),
    sumOf(counts.map((count) => Math.max(0, Math.floor(mean) - count))),
  );
}

test('without racks, replica counts differ by at most one, and by at most two within a topic', async () => {
  await fc.assert(
    fc.property(layouts([''], ['active']), (layout) => {
      const { after } = planRebalance(layout);
      assert.ok(gapOf(replicaCounts(after)) <= 1);
      for (const topic of topicsOf(after)) assert.ok(gapOf(replicaCounts(topic)) <= 2);
    }),
    runs,
  );
});

test('new brokers get an even share of replicas and leaders, with nearly the fewest moves', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 1, maxLength: 40, size: 'max' });
  await fc.assert(
    fc.property(
      fc.integer({ min: 3, max: 6 }),
      fc.integer({ min: 1, max: 3 }),
      fc.boolean(),
      sizes,
      (old, added, hasRacks, topics) => {
        const layout = hasRacks
          ? grown(brokersOf(3 * (old + added), 3), 3 * old, topics)
          : grown(brokersOf(old + added), old, topics);
        const { moves, after } = planRebalance(layout);
        assert.ok(gapOf(replicaCounts(after)) <= 1);
        assert.ok(gapOf(leaderCounts(after)) <= 1);
        for (const topic of topicsOf(after)) assert.ok(gapOf(leaderCounts(topic)) <= 4);
        const copies = moves.flatMap(addedBy).length;
        assert.ok(copies <= 1.05 * movesMin(layout) + 2, `${copies} moves, where ${movesMin(layout)} are needed`);
      },
    ),
    runs,
  );
});

test('every partition spans as many racks as it can, and the brokers of a rack are even', async () => {
  await fc.assert(
    fc.property(layouts(['a', 'b', 'c'], ['active']), (layout) => {
      const { partitions } = planRebalance(layout).after;
      const racks = Map.groupBy(layout.brokers, ({ rack }) => rack);
      for (const { replicas } of partitions) {
        assert.equal(
          new Set(replicas.map((id) => layout.brokers[id - 1]?.rack)).size,
          Math.min(racks.size, replicas.length),
        );
      }
      for (const brokers of racks.values()) assert.ok(gapOf(replicaCounts({ brokers, partitions })) <= 1);
    }),
    runs,
  );
});

test('only active brokers gain, only they and full ones lose, and skipped partitions stay', async () => {
  await fc.assert(
    fc.property(anyLayout, (layout) => {
      const stateOf = (id = 0) => layout.brokers[id - 1]?.state ?? '';
      const racksOf = (ids: readonly number[]) => new Set(ids.map((id) => layout.brokers[id - 1]?.rack || id)).size;
      for (const move of planRebalance(layout).moves) {
        const { replicas, target, skipped } = move;
        assert.equal(skipped, undefined);
        assert.equal(new Set(target).size, replicas.length);
        assert.ok(racksOf(target) >= racksOf(replicas));
        for (const id of addedBy(move)) assert.equal(stateOf(id), 'active');
        for (const id of replicas) if (!target.includes(id)) assert.match(stateOf(id), /active|full/);
        if (target[0] !== replicas[0]) assert.equal(stateOf(target[0]), 'active');
      }
    }),
    runs,
  );
});

test('a second run changes nothing', async () => {
  await fc.assert(
    fc.property(fc.oneof(anyLayout, layouts(['a', 'b', 'c', 'd'], ['active'])), (layout) => {
      const { moves, leaderChanges } = planRebalance(planRebalance(layout).after);
      assert.deepEqual([moves, leaderChanges], [[], 0]);
    }),
    runs,
  );
});

test('100,000 partitions are balanced with nearly the fewest moves', () => {
  const layout = grown(brokersOf(15, 3), 12, [10_000, ...Array(5_000).fill(12), ...Array(30_000).fill(1)]);
  const { moves, after } = planRebalance(layout);
  assert.deepEqual([gapOf(replicaCounts(after)), gapOf(leaderCounts(after))], [0, 1]);
  assert.ok(moves.flatMap(addedBy).length <= 1.05 * movesMin(layout));
});

test('the work for each of 100,000 partitions is bounded, even if most moves are forbidden', () => {
  const items = Array.from({ length: 100_000 }, (_, index) => ({
    topic: `t${index >> 6}`,
    origin: [index % 10],
    holders: [index % 10],
  }));
  let checks = 0;
  const spread = new Spread([...Array(12).keys()], items, (_item, from, to) => {
    checks++;
    return from % 3 === to % 3;
  });
  spread.levelTotals();
  spread.levelTopics(2);
  assert.ok(checks < 50 * items.length, `${checks} checks`);
});
