/** Decides the settings of the restored topics, and which cluster settings and security entries a restore adds. */
import type { ArchiveMetadata, ArchiveTopic, RestorePlan } from '@fleetmq/gen/broker/archive';
import {
  isTiered,
  type MetadataImage,
  normalizeTopicConfig,
  securityKey,
  segmentGranularity,
  type TopicImage,
  validateTopicConfig,
} from '@fleetmq/metadata';
import { securityEntryFromProto, topicFromMessage } from '@fleetmq/metadata/wire';
import { DomainError } from '@fleetmq/shared';
import { activeBrokers, listed, type RestoreRequest, type TopicDraft } from './plan-request.ts';
import type { ChosenPoints } from './restore-points.ts';

/**
 * Returns a restored topic's settings. The request's settings take precedence, then the topic's own, and then its old
 * cluster's defaults.
 */
export function settingsOf(
  topic: ArchiveTopic,
  request: RestoreRequest,
  { metadata }: ChosenPoints,
  image: MetadataImage,
  notes: string[],
): Pick<TopicDraft, 'config' | 'replicationFactor'> {
  const { name, config: own } = imageOf(topic);
  // A topic that had a replica on every broker may have been limited by its cluster's size. For example, a single server's
  // topic gets three replicas if this cluster has three brokers.
  const wasLimited = topic.replicationFactor >= metadata.brokerCount;
  const wanted = wasLimited ? Math.max(3, topic.replicationFactor) : topic.replicationFactor;
  const replicationFactor = request.replicationFactor || Math.max(1, Math.min(wanted, activeBrokers(image)));
  // The old cluster's defaults become the topic's own settings where this cluster's differ, so that a default retention
  // of 30 days, for example, still applies. A restore of the whole cluster does this only for defaults that are already
  // set here, and restores the others as cluster settings.
  const inherited = Object.entries(metadata.clusterConfig).filter(([setting, value]) => {
    const here = image.cluster.config.get(setting);
    if (setting === 'cleanup.policy' && isTiered(own)) return false;
    return here !== value && (request.topic !== '' || here !== undefined);
  });
  const config = new Map([...inherited, ...own]);
  if (Number(config.get('min.insync.replicas') ?? 1) > replicationFactor) {
    config.set('min.insync.replicas', String(replicationFactor));
    notes.push(`min.insync.replicas of ${name} is lowered to ${replicationFactor}.`);
  }
  if (predatesRecordExpiry(own, metadata)) config.set(...segmentGranularity);
  for (const [setting, value] of normalizeTopicConfig(request.config, { name, config })) config.set(setting, value);
  const policy = config.get('cleanup.policy') ?? (isTiered(own) ? undefined : metadata.clusterConfig['cleanup.policy']);
  if (isTiered(config) && (policy ?? 'delete') !== 'delete') {
    config.delete('remote.storage.enable');
    notes.push(`${name} is not tiered, because it has cleanup.policy=${policy}.`);
  }
  validateTopicConfig(config, replicationFactor);
  return { config, replicationFactor };
}

/**
 * Returns whether a `compact,delete` topic expired whole segments, and not single records, in its old cluster. Backups
 * by older releases do not record that. However, a backup without an identity was written below `metadata.version` 14,
 * where such topics always expired whole segments.
 */
function predatesRecordExpiry(
  config: TopicImage['config'],
  { identity, clusterConfig, segmentRetention }: ArchiveMetadata,
): boolean {
  return (
    (segmentRetention || identity === undefined) &&
    (config.get('cleanup.policy') ?? clusterConfig['cleanup.policy']) === 'compact,delete'
  );
}

/** Returns the backup's security entries and cluster settings, except those that this cluster already has. */
export function clusterEntriesOf(
  metadata: ArchiveMetadata,
  image: MetadataImage,
  notes: string[],
): Pick<RestorePlan, 'security' | 'clusterConfig'> {
  const { kept = [], security = [] } = Object.groupBy(metadata.security, (entry) =>
    image.security.has(securityKey(securityEntryFromProto(entry))) ? 'kept' : 'security',
  );
  const users = kept.flatMap(({ entry }) => (entry.case === 'user' ? [entry.value.name] : []));
  if (users.length > 0) notes.push(`These users already exist and keep their passwords: ${listed(users)}.`);
  const settings = Object.entries(metadata.clusterConfig).filter(([name]) => !image.cluster.config.has(name));
  return { security, clusterConfig: Object.fromEntries(settings) };
}

export function imageOf({ state }: ArchiveTopic): TopicImage {
  if (state === undefined) throw new DomainError('BACKUP_CORRUPT', "the backup's metadata has a topic without a name");
  return topicFromMessage(state);
}
