/**
 * Applies the cluster-wide commands, which set the cluster ID, raise feature levels, allocate producer IDs and register
 * servers.
 *
 * Invariants: the cluster ID is set once; a feature level only increases, and only to a level that every registered
 * broker supports; a producer ID is allocated once. Controllers are not part of this metadata, so
 * `shell/metadata/feature-admin.ts` checks that they support a level before proposing it.
 */
import { compareText, levelOf, unsupportedFeature } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import type { AllocateProducerIds, AlterServers, ProducerIdBlock, SetClusterId, SetFeatures } from '../commands.ts';
import type { Applied, MetadataView } from '../view.ts';
import { requireLife } from './apply-brokers.ts';

/** Producer IDs stay below this limit so that a float represents them exactly. */
const producerIdMax = 2n ** 53n;

export function applyAllocateProducerIds(view: MetadataView, command: AllocateProducerIds): Applied<ProducerIdBlock> {
  requireLife(view, command);
  const first = view.cluster.nextProducerId;
  const nextProducerId = first + BigInt(command.count);
  if (command.count < 1 || nextProducerId > producerIdMax) {
    throw new DomainError('INVALID_REQUEST', `cannot allocate ${command.count} producer IDs starting at ${first}`);
  }
  return {
    events: [{ kind: 'cluster-changed', cluster: { ...view.cluster, nextProducerId } }],
    result: { first, count: command.count },
  };
}

/** Two leaders may both have proposed an ID for a new cluster. The first one wins. */
export function applySetClusterId(view: MetadataView, command: SetClusterId): Applied<undefined> {
  const { clusterId } = view.cluster;
  if (clusterId === command.clusterId) return { events: [], result: undefined };
  if (clusterId !== '' || command.clusterId === '') {
    throw new DomainError('WRONG_CLUSTER', `the cluster ID is already "${clusterId}" and cannot be changed`);
  }
  const { features, firstProducerId: nextProducerId = view.cluster.nextProducerId } = command;
  const cluster = { ...view.cluster, clusterId: command.clusterId, features, nextProducerId };
  return { events: [{ kind: 'cluster-changed', cluster }], result: undefined };
}

export function applySetFeatures(view: MetadataView, command: SetFeatures): Applied<undefined> {
  const { features: before } = view.cluster;
  const features = new Map(before);
  for (const [name, level] of command.levels) {
    const now = levelOf(before, name);
    if (level < now) {
      throw new DomainError(
        'INVALID_REQUEST',
        `cannot lower ${name} from level ${now} to ${level}: feature levels only increase`,
      );
    }
    if (level > now) features.set(name, level);
  }
  for (const { brokerId, features: known } of view.brokers()) {
    const why = unsupportedFeature(command.levels, known);
    if (why !== undefined) throw new DomainError('UNSUPPORTED_VERSION', `broker ${brokerId} is too old: ${why}`);
  }
  const isSame = [...features].every(([name, level]) => before.get(name) === level);
  if (isSame) return { events: [], result: undefined };
  const sorted = new Map([...features].sort(([left], [right]) => compareText(left, right)));
  return { events: [{ kind: 'cluster-changed', cluster: { ...view.cluster, features: sorted } }], result: undefined };
}

/** The leader computes the new registry (`servers/registry.ts`). Of two changes to the same revision, the first wins. */
export function applyAlterServers(view: MetadataView, { registry }: AlterServers): Applied<undefined> {
  const { revision = 0, servers = [] } = view.cluster.servers ?? {};
  if (registry.revision !== revision + 1) {
    throw new DomainError('STALE_EPOCH', 'the list of servers was changed by another request');
  }
  for (const { serverId } of servers) {
    const isRemoved = !registry.servers.some((each) => each.serverId === serverId);
    if (isRemoved && view.broker(serverId) !== undefined) {
      throw new DomainError('STALE_EPOCH', `the broker of server ${serverId} has registered again`);
    }
  }
  return { events: [{ kind: 'cluster-changed', cluster: { ...view.cluster, servers: registry } }], result: undefined };
}
