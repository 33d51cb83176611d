/**
 * Measures the lag of the groups that this broker coordinates every few seconds, and reports what `domain/group-health.ts` finds.
 * It stores nothing, so after a failover the time of a stall starts again.
 */
import type { Group, GroupCoordinator, OffsetAnswer } from '@fleetmq/coordinator';
import { effectiveTopicConfig, type MetadataImage } from '@fleetmq/metadata';
import {
  type Clock,
  type Conditions,
  type Finding,
  formatTopicPartition,
  type Logger,
  loadGroupPrefix,
  runningMs,
  SupervisedTask,
  type Timers,
} from '@fleetmq/shared';
import type { BrokerConfig } from '../../config.ts';
import { advanceTrack, groupFindings, type Observation, type Reading } from '../../domain/group-health.ts';
import { measureLag, type PartitionLag } from '../coordinators/group-lag.ts';
import type { Partitions } from '../partitions/partitions.ts';
import { type GroupMetricsParts, loadHosts } from './group-metrics.ts';

interface WatchedBroker extends GroupMetricsParts {
  readonly config: Pick<BrokerConfig, 'broker'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly conditions: Conditions;
  readonly partitions: Partitions;
}

interface Position extends OffsetAnswer {
  readonly owner: Reading['owner'];
}

/** By group, and then by topic ID and partition. */
type Observations = ReadonlyMap<string, ReadonlyMap<string, Observation>>;

const intervalMs = 5_000;
/** A broker with many offsets measures less often: once in 200 s for 100,000. */
const msPerOffset = 2;
const findingsMax = 1_000;

export function watchGroups(broker: WatchedBroker, logger: Logger): AsyncDisposable {
  const { config, clock, timers, conditions } = broker;
  let known: Observations = new Map();
  let findings: readonly Finding[] = [];
  conditions.watch(() => findings);
  const task = new SupervisedTask({ name: "measuring the groups' lag", clock, logger, conditions }, async (signal) => {
    known = await observe(broker, known, signal);
    const time = { nowMs: runningMs(clock), stallMs: config.broker['stall-warning-ms'] };
    const found = known.entries().flatMap(([groupId, each]) => groupFindings(groupId, [...each.values()], time));
    findings = found.take(findingsMax).toArray();
  });
  const offsetCount = (): number => known.values().reduce((sum, { size }) => sum + size, 0);
  return task.start({ timers, delayMs: () => Math.max(intervalMs, offsetCount() * msPerOffset) });
}

async function observe(broker: WatchedBroker, known: Observations, signal: AbortSignal): Promise<Observations> {
  const { watch, peers, clock } = broker;
  const groups = (await loadHosts(broker)).flatMap(({ coordinator }) =>
    [...coordinator.groups.values()]
      .filter(({ groupId }) => !groupId.startsWith(loadGroupPrefix))
      .map((group) => ({ groupId: group.groupId, offsets: positionsOf(coordinator, group, watch.image) })),
  );
  const lags = await measureLag(groups, peers.lagLookups(signal));
  const nowMs = runningMs(clock);
  const observed = new Map<string, Map<string, Observation>>();
  for (const [groupIndex, { groupId, offsets }] of groups.entries()) {
    const own = observed.getOrInsert(groupId, new Map());
    for (const [index, position] of offsets.entries()) {
      const key = `${position.topicId} ${position.target.partition}`;
      const before = known.get(groupId)?.get(key);
      const reading = readingOf(broker, position, lags[groupIndex]?.partitions[index] as PartitionLag);
      if (reading !== undefined) own.set(key, { reading, track: advanceTrack(before?.track, reading, nowMs) });
      // While a leader is unreachable, its consumers cannot commit, which is not their fault.
      else if (before !== undefined) own.set(key, { ...before, track: { ...before.track, waitingSinceMs: undefined } });
    }
  }
  return observed;
}

/**
 * Adds the assigned partitions without an offset, because a handler can hang on its first record. Those of Kafka clients are left
 * out: such a client may have started at the end without committing that, and leaves its group if it hangs.
 */
function positionsOf(coordinator: GroupCoordinator, group: Group, image: MetadataImage): Position[] {
  const positions = new Map<string, Position>();
  for (const answer of coordinator.progress(group.groupId, (name) => image.topicByName(name))) {
    const { topic, partition } = answer.target;
    if (!answer.isUnsubscribed) positions.set(formatTopicPartition(topic, partition), { ...answer, owner: undefined });
  }
  for (const { memberId, clientId, held, classic, consumer } of group.members.values()) {
    for (const [key, { topic, partition }] of held) {
      const isKafka = classic !== undefined || consumer !== undefined;
      const unstarted = { target: { topic, partition }, topicId: image.topicByName(topic)?.topicId };
      const position = positions.get(key) ?? (isKafka ? undefined : unstarted);
      if (position !== undefined) positions.set(key, { ...position, owner: { memberId, clientId } });
    }
  }
  return [...positions.values()];
}

/** Returns undefined if the lag is unknown. */
function readingOf(
  { watch: { image }, partitions }: WatchedBroker,
  { target, offset, owner }: Position,
  { end, records = 0, ms: ageMs, deletedCount = 0 }: PartitionLag,
): Reading | undefined {
  const topic = image.topicByName(target.topic);
  if (topic === undefined || typeof end !== 'number' || ageMs === undefined) return undefined;
  const { deletes, retentionMs, retentionBytes } = effectiveTopicConfig(topic, image.cluster, 1);
  const retention = deletes ? { retentionMs, retentionBytes } : {};
  // Only a replica knows the size of a partition's records.
  const log = partitions.byName(target.topic, target.partition)?.log;
  const recordBytes = log === undefined ? 0 : log.sizeBytes / Math.max(1, log.endOffset - log.startOffset);
  const unreadBytes = (records - deletedCount) * recordBytes;
  return { ...target, offset, owner, end, deletedCount, ageMs, unreadBytes, ...retention };
}
