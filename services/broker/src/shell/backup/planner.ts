/**
 * Plans a restore: which topics it creates, where each partition ends, which transactions it commits, and which offsets
 * and security entries it sets. It only reads, and it refuses a plan that would overwrite anything.
 */
import { create } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { GroupCoordinator } from '@fleetmq/coordinator';
import {
  type ArchiveMetadata,
  type ArchiveTopic,
  type PlannedOffset,
  PlannedOffsetSchema,
  type RestorePlan,
  RestorePlanSchema,
} from '@fleetmq/gen/broker/archive';
import {
  compareText,
  effectiveTopicConfig,
  hasLevel,
  isInternalTopic,
  isQueue,
  isTiered,
  type MetadataImage,
  normalizeTopicConfig,
  partitionAclsLevel,
  requireLevel,
  securityKey,
  type TopicImage,
  validateTopicConfig,
} from '@fleetmq/metadata';
import { borrowingLevel, jobUpdatesLevel, segmentSettingAt } from '@fleetmq/metadata/internal';
import { securityEntryFromProto, topicFromMessage, topicStateMessage } from '@fleetmq/metadata/wire';
import { certificateNamedBy, hasKafkaRules, requireOperationLevel } from '@fleetmq/security/internal';
import { DomainError, isTopicName, loadGroupPrefix, type Random, randomId } from '@fleetmq/shared';
import { afterRemote, keyOf, neverComplete, type Range, withNewestCopies } from '../../domain/backup/position.ts';
import { sourceOf } from '../../domain/backup/window.ts';
import { borrowedSpans } from '../../domain/tiering/borrowing.ts';
import { rangeToProto } from '../../wire/backup/positions.ts';
import { type ReaderOptions, readRanges } from '../store/range-reader.ts';
import { borrowableRanges, missingAtEnds } from './borrowed-ranges.ts';
import { type ClusterBackup, chooseBackup, formatTime, type Stores, summarizeBackup, unreadable } from './catalog.ts';
import { findCut, type NamedSource } from './cut-finder.ts';
import { Problems } from './problems.ts';
import { plannedQueueBytesMax, QueueStates } from './queue-states.ts';
import { type ChosenPoints, choosePoints } from './restore-points.ts';
import { type Retention, retainedRanges } from './retained-ranges.ts';

export interface RestoreRequest {
  readonly clusterId: string;
  /** Empty for the whole cluster. */
  readonly topic: string;
  readonly newName: string;
  readonly timeMs: number | undefined;
  /** 0 for the default. */
  readonly replicationFactor: number;
  readonly config: ReadonlyMap<string, string>;
}

export interface PlannerOptions extends Stores {
  /**
   * Remote logs of up to this size in total are restored through the disks, instead of being borrowed. It is for a cluster
   * whose own store fails, and may never accept the copies. Default 0.
   */
  readonly localBytesMax?: number;
  readonly image: MetadataImage;
  readonly random: Random;
  readonly nowMs: number;
  readonly signal: AbortSignal;
}

interface Restored {
  /** The topic in the backup. */
  readonly source: TopicImage;
  readonly name: string;
  readonly config: ReadonlyMap<string, string>;
  readonly replicationFactor: number;
  readonly ranges: readonly Range[];
}

/** A restore that is this much later than its time warns about retention. */
const staleMs = 3_600_000;

export async function planRestore(request: RestoreRequest, options: PlannerOptions): Promise<RestorePlan> {
  const { image, random, nowMs, signal } = options;
  const isWhole = request.topic === '';
  checkRequest(request, image);
  const notes: string[] = [];
  const backup = await chooseBackup(options, { ...request, isOwnWanted: !isWhole }, notes, signal);
  const points = await choosePoints(backup, request, notes, signal);
  warnOfChanges(points, notes);
  const archived = [...points.metadata.topics, ...points.newTopics].filter(
    ({ state }) => isWhole || state?.internal || state?.name === request.topic,
  );
  const sources = await withCopies(
    archived.flatMap((topic) => sourcesOf(imageOf(topic), points)),
    backup,
    signal,
  );
  const problems = new Problems();
  const reader = { ...backup, signal };
  // An older coordinator would continue the restore without a state that the plan does not hold.
  const mayStore = hasLevel(image.cluster.features, jobUpdatesLevel);
  const queues = new QueueStates(mayStore ? plannedQueueBytesMax : Number.POSITIVE_INFINITY);
  const { cut, completedCount, groups } = await findCut(sources, points.timeMs, problems, queues, reader);
  if (completedCount > 0)
    notes.push(`Records from just after that time are included to complete ${completedCount} transactions.`);

  const byTopic = Map.groupBy(sources, ({ range }) => range.topicId);
  const whole = archived
    .flatMap((topic): Restored[] => {
      const source = imageOf(topic);
      const ranges = (byTopic.get(source.topicId) ?? [])
        .map(({ range }) => ({ ...range, endOffset: cut.offsetOf(keyOf(range)) }))
        .filter(({ endOffset }) => endOffset > 0);
      if (source.internal || (points.newTopics.includes(topic) && ranges.length === 0 && isWhole)) return [];
      return [
        { source, ranges, name: request.newName || source.name, ...settingsOf(topic, request, points, image, notes) },
      ];
    })
    .sort((a, b) => compareText(a.name, b.name));
  const topics = await withinRetention(whole, request, options, notes, reader);
  const borrowed = await chooseBorrowed(topics, options, notes, reader);
  await addMissing(topics, borrowed, problems, reader);
  warnOfLag(sources, backup, points, problems, notes);
  const offsets = offsetsOf(groups, topics, notes);
  const { security, clusterConfig } = isWhole
    ? clusterEntriesOf(points.metadata, image, notes)
    : { security: [], clusterConfig: {} };
  const timeMs = Math.min(points.timeMs, points.after.timeMs);
  warnOfRetention(topics, new Map([...Object.entries(clusterConfig), ...image.cluster.config]), nowMs - timeMs, notes);
  warnOfTiering(topics, borrowed, options, notes);
  const countOf = (kind: string): number => security.filter(({ entry }) => entry.case === kind).length;
  return create(RestorePlanSchema, {
    summary: {
      restoreId: `${Math.floor(nowMs)}-${randomId(random, 4)}`,
      clusterId: backup.archive.clusterId,
      source: summarizeBackup(backup),
      time: timestampFromMs(timeMs),
      wholeCluster: isWhole,
      topics: topics.map(summaryOf),
      groupCount: new Set(offsets.map(({ groupId }) => groupId)).size,
      userCount: countOf('user'),
      aclCount: countOf('acl') + countOf('partitionAcl'),
      quotaCount: countOf('quota'),
      notes,
      problems: problems.toMessages(),
    },
    topics: topics.map(({ source, name, config, replicationFactor, ranges }) => ({
      topic: { state: topicStateMessage({ ...source, name, config }), replicationFactor },
      ranges: ranges.map(rangeToProto),
      borrowedPartitions: ranges.filter((range) => borrowed.has(range)).map(({ partition }) => partition),
      ...(isQueue({ config }) && queues.plan(source.topicId, endOffsetsOf(source, ranges))),
    })),
    offsets,
    committed: [...cut.committed],
    producerIdShift: BigInt(`0x${randomId(random, 7)}`),
    security,
    clusterConfig,
    fromSource: backup.isSource,
  });
}

function warnOfLag(
  sources: readonly NamedSource[],
  { history }: ClusterBackup,
  points: ChosenPoints,
  problems: Problems,
  notes: string[],
): void {
  const complete = history.points.findLast(({ isComplete, round }) => isComplete && round < points.after.round);
  if (addLagging(sources, problems) && complete !== undefined) {
    notes.push(
      `Some partitions were not fully backed up at that time, so transactions that wrote to them may be incomplete. The backup was last complete at ${formatTime(complete.timeMs)}.`,
    );
  }
  if (points.before !== undefined && sources.some(({ isInterrupted }) => isInterrupted)) {
    notes.push(
      `The backup of some partitions restarted around that time. That does not affect a restore to ${formatTime(points.before.timeMs)}.`,
    );
  }
}

function warnOfChanges(points: ChosenPoints, notes: string[]): void {
  if (points.before !== undefined && points.hasLaterChanges) {
    const [from, to] = [formatTime(points.before.timeMs), formatTime(points.after.timeMs)];
    notes.push(
      `Topics, settings, users or access rules changed between ${from} and ${to}. They are restored as of the earlier time, so restore to the later one to include the changes.`,
    );
  }
}

function endOffsetsOf({ partitionCount }: TopicImage, ranges: readonly Range[]): number[] {
  const offsets = new Array<number>(partitionCount).fill(0);
  for (const { partition, endOffset } of ranges) offsets[partition] = endOffset;
  return offsets;
}

function summaryOf({ name, source, replicationFactor, ranges }: Restored) {
  const offsetCount = BigInt(ranges.reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0));
  return { name, sourceName: source.name, partitionCount: source.partitionCount, replicationFactor, offsetCount };
}

/** A point from the time when the backup's cluster was itself being restored should not need that restore's source. */
async function withCopies(
  sources: readonly NamedSource[],
  { archive, newest }: ClusterBackup,
  signal: AbortSignal,
): Promise<readonly NamedSource[]> {
  if (sources.every(({ range }) => borrowedSpans(range.remote).length === 0)) return sources;
  const point = await archive.readPoint(newest, signal).catch(unreadable);
  if (point instanceof DomainError) return sources;
  return sources.map((source) => ({ ...source, range: withNewestCopies(source.range, point.positions) }));
}

/** Only the request's own settings count, so a restore that does not name a retention leaves nothing out. */
async function withinRetention(
  topics: readonly Restored[],
  request: RestoreRequest,
  { image, nowMs }: PlannerOptions,
  notes: string[],
  reader: ReaderOptions & ClusterBackup,
): Promise<Restored[]> {
  const requested = normalizeTopicConfig(request.config);
  const retentions = new Map<string, Retention>();
  const defaults = reader.metadata instanceof DomainError ? [] : Object.entries(reader.metadata.clusterConfig);
  const config = new Map([...(request.topic === '' ? defaults : []), ...image.cluster.config]);
  for (const topic of topics) {
    const { deletes, compacts, ...limits } = effectiveTopicConfig(topic, { config }, topic.replicationFactor);
    const bytes = (requested.has('retention.bytes') ? limits.retentionBytes : undefined) ?? Number.POSITIVE_INFINITY;
    const ageMs = (requested.has('retention.ms') ? limits.retentionMs : undefined) ?? Number.POSITIVE_INFINITY;
    if (deletes && !compacts && !isQueue(topic) && Number.isFinite(Math.min(bytes, ageMs)))
      retentions.set(topic.source.topicId, { bytes, oldestMs: nowMs - ageMs });
  }
  const all = topics.flatMap(({ ranges }) => ranges);
  const retained = await retainedRanges(all, ({ topicId }) => retentions.get(topicId), reader);
  const byTopic = Map.groupBy(retained, ({ topicId }) => topicId);
  const shortened = new Set(retained.filter((range, index) => range !== all[index]).map(({ topicId }) => topicId));
  const names = topics.filter(({ source }) => shortened.has(source.topicId)).map(({ name }) => name);
  if (names.length > 0)
    notes.push(
      `The oldest records of ${listed(names)} are left out, because the requested retention would delete them.`,
    );
  return topics.map((topic) => ({ ...topic, ranges: byTopic.get(topic.source.topicId) ?? [] }));
}

async function chooseBorrowed(
  topics: readonly Restored[],
  { own, image, localBytesMax = 0 }: PlannerOptions,
  notes: string[],
  reader: ReaderOptions,
): Promise<ReadonlySet<Range>> {
  if (own === undefined || !hasLevel(image.cluster.features, borrowingLevel)) return new Set();
  const tiered = topics.flatMap(({ config, ranges }) => (isTiered(config) ? ranges : []));
  const ranges = await borrowableRanges(tiered, reader);
  const bytes = ranges.reduce((sum, { remote }) => sum + (remote ? remote.endBytes - remote.startBytes : 0), 0);
  if (bytes === 0 || bytes > localBytesMax) return new Set(ranges);
  notes.push(
    `This cluster's backup is failing, so the old records of tiered topics are restored to the disks before the topics open. To open them sooner, first repair what "fleetmq backup status" names.`,
  );
  return new Set();
}

async function addMissing(
  topics: readonly Restored[],
  borrowed: ReadonlySet<Range>,
  problems: Problems,
  reader: ReaderOptions,
): Promise<void> {
  const names = new Map<string, string>(topics.map(({ source }) => [source.topicId, source.name]));
  for await (const [{ topicId, partition }, missing] of missingAtEnds([...borrowed], reader))
    problems.add({ topic: names.get(topicId) ?? '', partition, ...missing });
  const all = topics.flatMap(({ ranges }) => ranges.map((range) => (borrowed.has(range) ? afterRemote(range) : range)));
  for await (const { range, missing } of readRanges(all, { ...reader, checkOnly: true, skipsUnreadable: true })) {
    if (missing) problems.add({ topic: names.get(range.topicId) ?? '', partition: range.partition, ...missing });
  }
}

/** Returns the backup's security entries and cluster settings, without those that this cluster has. */
function clusterEntriesOf(
  metadata: ArchiveMetadata,
  image: MetadataImage,
  notes: string[],
): Pick<RestorePlan, 'security' | 'clusterConfig'> {
  const { kept = [], security = [] } = Object.groupBy(metadata.security, (entry) =>
    image.security.has(securityKey(securityEntryFromProto(entry))) ? 'kept' : 'security',
  );
  // Rules are restored in several steps, so a later refusal could leave allow rules without their deny rules.
  if (security.some(({ entry }) => entry.case === 'partitionAcl'))
    requireLevel(image.cluster.features, partitionAclsLevel);
  const rules = security.map(securityEntryFromProto).filter((entry) => entry.kind === 'acl');
  for (const rule of rules) requireOperationLevel(image.cluster.features, rule);
  if (!hasKafkaRules(image) && rules.some(({ principal }) => certificateNamedBy(principal)))
    notes.push('ACLs for whole certificate subjects apply only after "fleetmq cluster upgrade".');
  const users = kept.flatMap(({ entry }) => (entry.case === 'user' ? [entry.value.name] : []));
  if (users.length > 0) notes.push(`These users already exist and keep their passwords: ${listed(users)}.`);
  const settings = Object.entries(metadata.clusterConfig).filter(([name]) => !image.cluster.config.has(name));
  return { security, clusterConfig: Object.fromEntries(settings) };
}

function warnOfRetention(
  topics: readonly Restored[],
  config: ReadonlyMap<string, string>,
  ageMs: number,
  notes: string[],
): void {
  const expiring = topics.filter((topic) => {
    const { deletes, retentionMs } = effectiveTopicConfig(topic, { config }, topic.replicationFactor);
    return deletes && retentionMs !== undefined && ageMs > Math.min(staleMs, retentionMs / 10);
  });
  if (expiring.length === 0) return;
  const names = listed(expiring.map(({ name }) => name));
  notes.push(
    `Retention applies as soon as the topics open, and may delete the oldest records of ${names}. To keep them, restore with retention.ms=-1.`,
  );
}

function warnOfTiering(
  topics: readonly Restored[],
  borrowed: ReadonlySet<Range>,
  { own }: Stores,
  notes: string[],
): void {
  const names = topics.filter(({ config }) => isTiered(config)).map(({ name }) => name);
  if (names.length === 0) return;
  notes.push(
    own === undefined
      ? `This cluster has no backup.url, so these tiered topics must fit on its disks: ${listed(names)}.`
      : `The old records of these tiered topics are copied to this cluster's backup.url, which needs space for them: ${listed(names)}.`,
  );
  if (borrowed.size > 0)
    notes.push('The topics open before those records have been copied, so keep this backup until the restore is done.');
}

function checkRequest({ topic, newName, config, replicationFactor }: RestoreRequest, image: MetadataImage): void {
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

function sourcesOf(
  { topicId, name: topic, partitionCount }: TopicImage,
  { before, after, timeMs }: ChosenPoints,
): NamedSource[] {
  return Array.from({ length: partitionCount }, (_, partition) => keyOf({ topicId, partition })).flatMap((key) => {
    const earlier = { position: before?.positions.get(key), round: before?.round ?? 0 };
    const source = sourceOf(
      earlier,
      { position: after.positions.get(key), round: after.round },
      timeMs === Number.POSITIVE_INFINITY,
    );
    return source === undefined ? [] : [{ ...source, topic, decidedOffset: earlier.position?.endOffset ?? 0 }];
  });
}

/** Returns whether there were any. */
function addLagging(sources: readonly NamedSource[], problems: Problems): boolean {
  const lagging = sources.filter(({ position }) => position.behindSinceMs !== 0);
  for (const {
    topic,
    position: { partition, endOffset, behindSinceMs },
  } of lagging) {
    const reason =
      behindSinceMs === neverComplete
        ? 'its first upload had not finished'
        : `it was last fully backed up at ${formatTime(behindSinceMs)}`;
    problems.add({ topic, partition, startOffset: endOffset, endOffset, reason });
  }
  return lagging.length > 0;
}

function settingsOf(
  topic: ArchiveTopic,
  request: RestoreRequest,
  { metadata }: ChosenPoints,
  image: MetadataImage,
  notes: string[],
): Pick<Restored, 'config' | 'replicationFactor'> {
  const { name, config: own } = imageOf(topic);
  const wasLimited = topic.replicationFactor >= metadata.brokerCount;
  const wanted = wasLimited ? Math.max(3, topic.replicationFactor) : topic.replicationFactor;
  const replicationFactor = request.replicationFactor || Math.max(1, Math.min(wanted, activeBrokers(image)));
  // A single topic keeps the settings that it had from its old cluster's defaults, if this cluster's differ.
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
  const bySegment = segmentSettingAt(image.cluster.features);
  if (bySegment !== undefined && predatesRecordExpiry(own, metadata)) config.set(...bySegment);
  for (const [setting, value] of normalizeTopicConfig(request.config)) config.set(setting, value);
  const policy = config.get('cleanup.policy') ?? (isTiered(own) ? undefined : metadata.clusterConfig['cleanup.policy']);
  if (isTiered(config) && (policy ?? 'delete') !== 'delete') {
    config.delete('remote.storage.enable');
    notes.push(`${name} is not tiered, because it has cleanup.policy=${policy}.`);
  }
  validateTopicConfig(config, replicationFactor);
  return { config, replicationFactor };
}

/** An older release's backup does not record its rule, but one without an identity was made below level 14. */
function predatesRecordExpiry(
  config: TopicImage['config'],
  { identity, clusterConfig, segmentRetention }: ArchiveMetadata,
): boolean {
  return (
    (segmentRetention || identity === undefined) &&
    (config.get('cleanup.policy') ?? clusterConfig['cleanup.policy']) === 'compact,delete'
  );
}

/** A partition that a group would have read from its beginning gets that as its offset. */
function offsetsOf(groups: GroupCoordinator, topics: readonly Restored[], notes: string[]): PlannedOffset[] {
  const byName = new Map(
    topics.map((topic) => [
      topic.source.name,
      { ...topic, byPartition: new Map(topic.ranges.map((range) => [range.partition, range])) },
    ]),
  );
  const lowered = new Set<string>();
  // A load's checkpoint belongs to the old topic ID, and may count records that are not restored.
  const groupIds = [...groups.groups.keys()].filter((groupId) => !groupId.startsWith(loadGroupPrefix));
  const offsets = groupIds.flatMap((groupId) =>
    groups
      .progress(groupId, (name) => byName.get(name)?.source)
      .map(({ target: { topic, partition }, offset, metadata = '' }) => {
        const restored = byName.get(topic);
        const { startOffset = 0, endOffset = 0 } = restored?.byPartition.get(partition) ?? {};
        if (offset !== undefined && offset > endOffset) lowered.add(groupId);
        const clamped = BigInt(Math.min(offset ?? startOffset, endOffset));
        return create(PlannedOffsetSchema, {
          groupId,
          topic: restored?.name ?? topic,
          partition,
          offset: clamped,
          metadata,
        });
      }),
  );
  if (lowered.size > 0)
    notes.push(`Offsets past the restored records are lowered to their end in these groups: ${listed([...lowered])}.`);
  return offsets;
}

function imageOf({ state }: ArchiveTopic): TopicImage {
  if (state === undefined) throw new DomainError('BACKUP_CORRUPT', "the backup's metadata has a topic without a name");
  return topicFromMessage(state);
}

function activeBrokers(image: MetadataImage): number {
  return image.brokers().filter(({ state }) => state === 'active').length;
}

function listed(names: readonly string[]): string {
  return names.length > 10 ? `${names.slice(0, 10).join(', ')} and ${names.length - 10} more` : names.join(', ');
}
