import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ClusterImage, emptyCluster, type MetadataEvent, MetadataImage } from '@fleetmq/metadata';
import { silentLogger } from '@fleetmq/shared';
import { defaultPartitionLimits } from './partition-limits.ts';
import { Partitions, type PartitionsOptions } from './partitions.ts';

const topicId = 'a'.repeat(32) as never;

/** Adds a topic to the image, and returns the events of its partitions. */
function addTopic(image: MetadataImage, id: string, count: number, internal = false): MetadataEvent[] {
  const partitions = Array.from({ length: count }, (_, partition) => {
    const replicas = [1] as never[];
    const epochs = { leaderEpoch: 1, partitionEpoch: 1 };
    const value = { topicId: id, partition, leaderId: 1, replicas, inSyncReplicas: replicas, ...epochs };
    return { kind: 'partition-changed', partition: value } as unknown as MetadataEvent;
  });
  const topic = { topicId: id as never, name: id, config: new Map(), internal, partitionCount: count };
  image.apply(1 as never, [{ kind: 'topic-changed', topic }, ...partitions]);
  return partitions;
}

/** Returns a broker's partitions, whose logs never finish opening. `onDisk` are the directories that it has. */
function partitionsOf(image: MetadataImage, partitionsMax: number, onDisk: readonly string[] = []): Partitions {
  const nothing = (): void => undefined;
  const list = (path: string) => (path === 'partitions' ? Promise.resolve(onDisk) : new Promise(nothing));
  return new Partitions({
    localId: 1,
    image,
    logger: silentLogger,
    watermarks: new Map(),
    pendingBudget: { adjust: nothing },
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    timers: {},
    disk: new Proxy({}, { get: (_, name) => (name === 'list' ? list : () => new Promise(nothing)) }),
    limits: { ...defaultPartitionLimits, partitionsMax },
    listener: { onProgress: nothing, onRoleChange: nothing, onFailure: nothing, onAckWaiting: nothing },
  } as unknown as PartitionsOptions);
}

function holding(count: number): { readonly held: Partitions; readonly image: MetadataImage } {
  const image = new MetadataImage();
  const held = partitionsOf(image, count);
  held.apply(addTopic(image, topicId, count));
  assert.equal(held.size, count);
  return { held, image };
}

/** Counts how often the deletion of a topic reads the identity of one of its replicas. */
function readsForRemoval(count: number): number {
  const { held } = holding(count);
  let reads = 0;
  for (let partition = 0; partition < count; partition++) {
    const replica = held.find(topicId, partition);
    for (const [name, value] of Object.entries({ topicId, partition })) {
      const get = () => {
        reads++;
        return value;
      };
      Object.defineProperty(replica, name, { get });
    }
  }
  held.apply([{ kind: 'topic-removed', topicId }]);
  assert.equal(held.size, 0);
  return reads;
}

test('the work of deleting a topic is linear in its partitions', () => {
  const [few, many] = [readsForRemoval(100), readsForRemoval(1_000)];
  assert.ok(few >= 100 && many <= 11 * few, `${few} reads for 100 partitions, ${many} for 1,000`);
});

test('allocating producer IDs reconfigures no log, but changing cluster settings does', () => {
  const { held, image } = holding(1);
  const replica = held.find(topicId, 0);
  const changes = (change: Partial<ClusterImage>): boolean => {
    const events = [{ kind: 'cluster-changed', cluster: { ...emptyCluster, config: new Map(), ...change } }] as const;
    const before = replica?.config;
    image.apply((image.version + 1) as never, events);
    held.apply(events);
    return replica?.config !== before;
  };
  const config = new Map([['min.insync.replicas', '1']]);
  const outcomes = [{}, { nextProducerId: 1_001n }, { config }, { config, nextProducerId: 2_001n }, {}].map(changes);
  assert.deepEqual(outcomes, [false, false, true, false, true]);
});

test('a broker that is over its limit opens its existing and internal logs, and new ones once others are deleted', async () => {
  const image = new MetadataImage();
  const [newer, older, internal] = [...'abc'].map((digit) => digit.repeat(32));
  const events = [...addTopic(image, newer, 2), ...addTopic(image, older, 3), ...addTopic(image, internal, 2, true)];
  const onDisk = [0, 1, 2].map((partition) => `${older}-${partition}`);
  const held = partitionsOf(image, 1, onDisk);
  await held.findUnassigned();
  held.apply(events, 'snapshot');
  const failed = async (): Promise<string[]> => {
    held.rebuildFailed();
    await new Promise(setImmediate);
    return held.failures().map((each) => `${each.topicId[0]}-${each.partition}`);
  };
  assert.deepEqual(await failed(), ['a-0', 'a-1']);
  held.apply([{ kind: 'topic-removed', topicId: older as never }]);
  assert.deepEqual(await failed(), ['a-1']);
});
