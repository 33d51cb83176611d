/**
 * Reads the quorum and the placement of replicas from the controllers, and changes nothing. It identifies itself with a
 * controller's certificate, so it depends on neither the gateways nor a password that may have been changed.
 */
import { AdminService, type ControllerStatus } from '@fleetmq/gen/controller/admin';
import { hasLevel, type MetadataImage, servedLevel, type TopicImage } from '@fleetmq/metadata';
import { authorityOf, type ControllerAddress, ControllerCalls, MetadataWatch } from '@fleetmq/metadata/link';
import { type ClientTls, createRpcPool } from '@fleetmq/rpc';
import { apiVersion, DomainError } from '@fleetmq/shared';
import { nodeClock, nodeRandom, nodeTimers } from '@fleetmq/shared/node';
import type { ClusterState } from './scaling.ts';

export interface ControllerAccess {
  readonly controllers: readonly ControllerAddress[];
  readonly tls: ClientTls | undefined;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Rejects with a DomainError unless a leader responds within the timeout. */
export async function readClusterState(access: ControllerAccess): Promise<ClusterState> {
  const { controllers, tls, timeoutMs, signal } = access;
  await using pool = createRpcPool(tls === undefined ? {} : { tls: () => tls, forceTls: true });
  const transportOf = (address: ControllerAddress) => pool.get(`http://${authorityOf(address)}`);
  const link = { controllers, transportOf, clock: nodeClock, timers: nodeTimers, random: nodeRandom };
  await using watch = new MetadataWatch({ ...link, watcher: 'preflight' });
  watch.start();
  const calls = new ControllerCalls({ ...link, known: () => watch.controllers });
  const bounds = { signal, timeoutMs, idempotent: true };
  const described = await calls.unary(AdminService.method.describeCluster, { version: apiVersion }, bounds);
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  await watch.waitForVersion(Number(described.metadataVersion), deadline).catch((cause: unknown) => {
    throw new DomainError('TIMEOUT', `the metadata did not arrive within ${timeoutMs} ms`, { cause });
  });
  return stateOf(described.controllers, watch.image);
}

function stateOf(controllers: readonly ControllerStatus[], image: MetadataImage): ClusterState {
  return {
    needsMigration: !hasLevel(image.cluster.features, servedLevel),
    controllers: controllers.map(({ controllerId, active }) => ({ id: controllerId, isRunning: active })),
    brokers: image.brokers().map(({ brokerId, state }) => ({
      id: brokerId,
      isRunning: state !== 'fenced',
      acceptsReplicas: state === 'active',
      replicaCount: image.holding(brokerId).replicaCount,
    })),
    topics: image.topics().map((topic) => ({
      name: topic.name,
      replicationFactor: highestReplicationFactor(image, topic),
      minInsync: Number(topic.config.get('min.insync.replicas') ?? 1),
    })),
  };
}

function highestReplicationFactor(image: MetadataImage, { topicId }: TopicImage): number {
  const factors = image.partitions(topicId).map(({ move, replicas }) => (move?.targetReplicas ?? replicas).length);
  return factors.reduce((highest, factor) => Math.max(highest, factor), 0);
}
