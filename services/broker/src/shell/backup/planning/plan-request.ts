/** Defines the inputs of the planner, and refuses a request that is invalid or that would overwrite a topic. */
import type { ArchiveMetadata } from '@fleetmq/gen/broker/archive';
import { isInternalTopic, type MetadataImage, normalizeTopicConfig, type TopicImage } from '@fleetmq/metadata';
import { DomainError, isTopicName, type Random } from '@fleetmq/shared';
import type { Range } from '../../../domain/backup/position.ts';
import { wasSecured } from '../../../wire/backup/metadata.ts';
import type { ClusterBackup, Stores } from '../catalog.ts';

export interface RestoreRequest {
  /** The ID or name of the cluster whose backup to restore, or an empty string to let the planner choose. */
  readonly clusterId: string;
  /** The topic to restore, or an empty string to restore the whole cluster. */
  readonly topic: string;
  readonly newName: string;
  readonly timeMs: number | undefined;
  /** The replication factor of the restored topics, or 0 to let the planner choose. */
  readonly replicationFactor: number;
  readonly config: ReadonlyMap<string, string>;
  /** Set if this cluster is open, and the operator has not confirmed that secured data may be restored into it. */
  readonly refusesSecured?: boolean;
}

export interface PlannerOptions extends Stores {
  /**
   * The total size up to which remote logs are restored to the disks, instead of being borrowed (read in place). A
   * cluster whose own store is failing sets it, because that store may never accept the copies. The default is 0.
   */
  readonly localBytesMax?: number;
  readonly image: MetadataImage;
  readonly random: Random;
  readonly nowMs: number;
  readonly signal: AbortSignal;
}

/** A topic that the plan will create. */
export interface TopicDraft {
  /** The topic as it is in the backup. */
  readonly source: TopicImage;
  readonly name: string;
  readonly config: ReadonlyMap<string, string>;
  readonly replicationFactor: number;
  readonly ranges: readonly Range[];
}

export function checkRequest(
  { topic, newName, config, replicationFactor }: RestoreRequest,
  image: MetadataImage,
): void {
  normalizeTopicConfig(config);
  for (const name of [topic, newName]) {
    if (name === '' || (isTopicName(name) && !isInternalTopic(name))) continue;
    throw new DomainError(
      'INVALID_REQUEST',
      `${JSON.stringify(name.slice(0, 260))} is not a valid name for a topic to restore`,
    );
  }
  if (topic === '' && newName !== '') throw new DomainError('INVALID_REQUEST', 'a new name needs the topic to restore');
  if (replicationFactor > activeBrokers(image)) {
    const text = `the replication factor ${replicationFactor} exceeds the ${activeBrokers(image)} active brokers`;
    throw new DomainError('INVALID_REPLICATION_FACTOR', text);
  }
  const existing = image
    .topics()
    .filter(({ name, internal }) => (topic === '' ? !internal : name === (newName || topic)));
  if (existing.length === 0) return;
  const text =
    topic === ''
      ? `restoring a whole cluster needs one without topics, but this one has ${listed(existing.map(({ name }) => name))}: restore into an empty cluster, or restore single topics`
      : `topic ${newName || topic} already exists, and a restore never overwrites it: restore under another name, or delete it first`;
  throw new DomainError('TOPIC_ALREADY_EXISTS', text);
}

/**
 * Refuses the backup of another cluster that is secured. Its newest metadata decides, because securing or opening a cluster
 * also covers its earlier records. `restored` stands in if that cannot be read.
 */
export function refuseSecured({ isOwn, metadata }: ClusterBackup, restored: ArchiveMetadata): void {
  if (isOwn || !wasSecured(metadata instanceof DomainError ? restored : metadata)) return;
  const problem = "the backup is a secured cluster's, but this cluster is open, so every client could read its data";
  const confirmation = '--confirm-open (confirmOpen in the client, security.confirm-open with backup.restore-on-start)';
  throw new DomainError(
    'INVALID_REQUEST',
    `${problem}: set security.mode to secured, or confirm it with ${confirmation}`,
  );
}

export function activeBrokers(image: MetadataImage): number {
  return image.brokers().filter(({ state }) => state === 'active').length;
}

/** Joins the first ten names for a message, and counts the rest. */
export function listed(names: readonly string[]): string {
  return names.length > 10 ? `${names.slice(0, 10).join(', ')} and ${names.length - 10} more` : names.join(', ');
}
