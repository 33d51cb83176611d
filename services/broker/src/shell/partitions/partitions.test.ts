import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ClusterImage, emptyCluster, type MetadataEvent, MetadataImage } from '@fleetmq/metadata';
import { silentLogger } from '@fleetmq/shared';
import { defaultPartitionLimits } from './partition-limits.ts';
import { Partitions, type PartitionsOptions } from './partitions.ts';

const topicId = 'a'.repeat(32) as never;

/** So many partitions of one topic are held here. Their logs are never opened. */
function holding(count: number): { readonly held: Partitions; readonly image: MetadataImage } {
  const image = new MetadataImage();
  const partitions = Array.from({ length: count }, (_, partition) => {
    const replicas = [1] as never[];
    const epochs = { leaderEpoch: 1, partitionEpoch: 1 };
    const value = { topicId, partition, leaderId: 1, replicas, inSyncReplicas: replicas, ...epochs };
    return { kind: 'partition-changed', partition: value } as unknown as MetadataEvent;
  });
  const topic = { topicId, name: 't', config: new Map(), internal: false, partitionCount: count };
  image.apply(1 as never, [{ kind: 'topic-changed', topic }, ...partitions]);
  const nothing = (): void => undefined;
  const held = new Partitions({
    localId: 1,
    image,
    logger: silentLogger,
    watermarks: new Map(),
    pendingBudget: { adjust: nothing },
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    timers: {},
    disk: new Proxy({}, { get: () => () => new Promise(nothing) }),
    limits: { ...defaultPartitionLimits, partitionsMax: count },
    listener: { onProgress: nothing, onRoleChange: nothing, onFailure: nothing, onAckWaiting: nothing },
  } as unknown as PartitionsOptions);
  held.apply(partitions);
  assert.equal(held.size, count);
  return { held, image };
}

/** Processor time for the deletion of a topic with so many partitions, in ms. */
function removalMs(count: number): number {
  const { held } = holding(count);
  const before = process.cpuUsage();
  held.apply([{ kind: 'topic-removed', topicId }]);
  const { user } = process.cpuUsage(before);
  assert.equal(held.size, 0);
  return user / 1_000;
}

test('a topic of ten times as many partitions takes about ten times as long to let go', () => {
  removalMs(1_000);
  const [few, many] = [removalMs(1_000), removalMs(10_000)];
  assert.ok(many < 40 * Math.max(few, 5), `${few} ms for 1,000 partitions, ${many} ms for 10,000`);
});

test('producer ids that are given out change no log, settings of the cluster do', () => {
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
