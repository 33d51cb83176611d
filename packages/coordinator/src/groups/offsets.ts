/**
 * Committed offsets. While a group has members, only a partition's owner may commit for it, with an epoch no older than
 * its assignment (KIP-1251). An offset never decreases within one assignment, so a commit that was delayed in transit
 * is harmless. The retry of a commit that is stored succeeds, even if the partition has been released since.
 */
import { assertSameTopic, DomainError, formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';
import { isNewPartition, withoutBaselines, withoutGroup } from './baselines.ts';
import type { OffsetRoom } from './offset-room.ts';
import type { CallMoment, CommitRequest, Decision, OffsetAnswer, OffsetToCommit } from './requests.ts';
import { stagedBefore } from './staged.ts';
import { hasLeftTopic, hasOpaqueSubscriptions, mayReadTopic, subscribedBy } from './subscriptions.ts';
import type { CommittedOffset, Group, GroupRecord, HeldPartition, Member, TopicsView, TopicView } from './values.ts';

const metadataMax = 4_096;
const kafkaEarliest = -2n;

/** `member` is undefined for a commit to a group without members. `repeats` is the result of `findRepeats`. */
export function decideCommit(
  group: Group,
  member: Member | undefined,
  { offsets, memberEpoch, transaction }: CommitRequest,
  { topics, wallMs }: Pick<CallMoment, 'topics' | 'wallMs'>,
  room: OffsetRoom,
  repeats?: ReadonlyMap<string, DomainError>,
): Decision<OffsetAnswer[]> {
  const { groupId } = group;
  const records: GroupRecord[] = [];
  const seen = new Set<string>();
  // A commit without a member gets an epoch of its own if it is transactional or a transaction has staged offsets. That
  // epoch orders it after all earlier commits and before all later ones.
  const nextEpoch = group.head.epoch + 1;
  const isMemberless = member === undefined && (transaction !== undefined || group.staged.size > 0);
  const ownEpoch = isMemberless ? nextEpoch : member === undefined ? 0 : memberEpoch;
  const answer = offsets.map((wanted): OffsetAnswer => {
    const target = { topic: wanted.topic, partition: wanted.partition };
    const key = formatTopicPartition(target.topic, target.partition);
    if (seen.has(key)) throw new DomainError('INVALID_REQUEST', `${key} is listed twice`);
    seen.add(key);
    try {
      // A revoked partition is released as soon as its last commit is stored, which may be before the member has the response.
      const isReleased = member !== undefined && !member.held.has(key) && transaction === undefined;
      const stored = group.offsets.get(key);
      if (isReleased && stored !== undefined && isSameCommit(stored, wanted, memberEpoch, topics))
        return answerOf(stored);
      const held = member && heldBy(member, key, memberEpoch);
      const { topicId } = existingTopic(topics, wanted);
      if (wanted.metadata.length > metadataMax) throw longMetadata(wanted);
      if (repeats?.has(key)) throw repeats.get(key);
      const value = { ...wanted, topicId, memberEpoch: ownEpoch, committedAtMs: wallMs };
      const staged = transaction && { ...value, ...transaction };
      const before = staged === undefined ? stored : stagedBefore(group, staged);
      if (before?.topicId === topicId && isAhead(before, wanted, held)) return answerOf(before);
      room.take(value, before);
      if (staged === undefined) records.push({ kind: 'offset', groupId, target, value });
      else records.push({ kind: 'staged', groupId, producerId: staged.producerId, target, value: staged });
      return answerOf(value);
    } catch (error) {
      if (!(error instanceof DomainError)) throw error;
      return { target, error };
    }
  });
  if (isMemberless && records.length > 0) {
    records.unshift({ kind: 'group', groupId, value: { ...group.head, epoch: nextEpoch } });
  }
  return { answer, records };
}

/**
 * Stores offsets from a backup, even if the group has members. Only the topics that are still being restored count,
 * because nobody can have read those.
 */
export function decideRestore(
  { groupId, offsets }: Group,
  restored: readonly Omit<OffsetToCommit, 'topicId' | 'leaderEpoch'>[],
  { topics, wallMs }: Pick<CallMoment, 'topics' | 'wallMs'>,
  room: OffsetRoom,
): Decision<void> {
  const records = restored.flatMap(({ topic, partition, offset, metadata }): GroupRecord[] => {
    const view = topics(topic);
    if (view?.restoreId === undefined) return [];
    const target = { topic, partition };
    const value = {
      ...target,
      offset,
      metadata,
      topicId: view.topicId,
      leaderEpoch: 0,
      memberEpoch: 0,
      committedAtMs: wallMs,
    };
    room.take(value, offsets.get(formatTopicPartition(topic, partition)));
    return [{ kind: 'offset', groupId, target, value }];
  });
  return { answer: undefined, records };
}

/** Returns the committed offsets of `partitions`, or all of the group's offsets if the list is empty. */
export function committedOffsets(
  group: Group | undefined,
  partitions: readonly TopicPartitionName[],
  topics: TopicsView,
): OffsetAnswer[] {
  const isCurrent = ({ topic, topicId }: CommittedOffset): boolean => topics(topic)?.topicId === topicId;
  if (partitions.length === 0) {
    if (group === undefined) return [];
    const current = [...group.offsets.values()].filter(isCurrent);
    return current.map((known) => ({ ...answerOf(known), isUnsubscribed: hasLeftTopic(group, known.topic) }));
  }
  return partitions.map(({ topic, partition }) => {
    // A member that found no offset now would later ignore the restored one.
    if (topics(topic)?.restoreId !== undefined) {
      throw new DomainError('NOT_AVAILABLE', `topic ${topic} is being restored from a backup, or imported from Kafka`, {
        retryAfterMs: 500,
      });
    }
    const known = group?.offsets.get(formatTopicPartition(topic, partition));
    if (known !== undefined && isCurrent(known)) return answerOf(known);
    const target = { topic, partition };
    const topicId = topics(topic)?.topicId;
    const isNew = group !== undefined && topicId !== undefined && isNewPartition(group, target, topicId);
    return { target, topicId, isNew };
  });
}

/**
 * Deletes the group's offsets for one topic, or for some of its partitions, and returns them. Throws GROUP_NOT_EMPTY
 * while the topic is in use.
 */
export function decideDeletion(
  group: Group,
  topic: string,
  moment: CallMoment,
  partitions?: readonly number[],
): Decision<OffsetAnswer[]> {
  const { groupId, members, offsets, staged, baselines } = group;
  const isOfTopic = (entry: TopicPartitionName): boolean => entry.topic === topic;
  const usesTopic = (member: Member): boolean =>
    subscribedBy(member, moment).includes(topic) || [...member.held.values()].some(isOfTopic);
  if (hasOpaqueSubscriptions(group)) {
    const text = `the subscriptions of group ${groupId} are unknown and may include topic ${topic}: stop its members first`;
    throw new DomainError('GROUP_NOT_EMPTY', text);
  }
  if ([...members.values()].some(usesTopic)) {
    const text = `a member of group ${groupId} subscribes to topic ${topic}: stop it or change its subscription first`;
    throw new DomainError('GROUP_NOT_EMPTY', text);
  }
  if ([...staged.values()].some(isOfTopic)) {
    const text = `group ${groupId}'s offsets of topic ${topic} are part of an open transaction: wait until it ends`;
    throw new DomainError('GROUP_NOT_EMPTY', text);
  }
  const all = [...offsets.values()].filter(isOfTopic).sort((a, b) => a.partition - b.partition);
  const wanted = partitions && new Set(partitions);
  const deleted = all.filter(({ partition }) => wanted?.has(partition) ?? true);
  const { records } = withoutOffsets(
    group,
    deleted,
    baselines.has(topic) && deleted.length === all.length ? [topic] : [],
  );
  return { answer: deleted.map(answerOf), records };
}

/**
 * Throws NOT_AVAILABLE while an open transaction has staged an offset for one of `partitions`, or for any partition if
 * the list is empty.
 */
export function assertStable({ groupId, staged }: Group, partitions: readonly TopicPartitionName[]): void {
  const asked = new Set(partitions.map(({ topic, partition }) => formatTopicPartition(topic, partition)));
  for (const { topic, partition } of staged.values()) {
    const key = formatTopicPartition(topic, partition);
    if (asked.size > 0 && !asked.has(key)) continue;
    const text = `group ${groupId}'s offset of ${key} is part of an open transaction`;
    throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 50 });
  }
}

/** Replaces the offsets that an open transaction may still change with NOT_AVAILABLE. */
export function failUnstable({ staged }: Group, offsets: OffsetAnswer[]): OffsetAnswer[] {
  if (staged.size === 0) return offsets;
  const keyOf = ({ topic, partition }: TopicPartitionName): string => formatTopicPartition(topic, partition);
  const unstable = new Set([...staged.values()].map(keyOf));
  const error = new DomainError('NOT_AVAILABLE', 'the offset is part of an open transaction');
  return offsets.map((each) => (unstable.has(keyOf(each.target)) ? { target: each.target, error } : each));
}

/** Kafka clients commit a negative offset to withdraw the previous one. */
function answerOf({ topic, partition, offset, kafkaOffset, metadata, topicId }: OffsetToCommit): OffsetAnswer {
  const target = { topic, partition };
  if (kafkaOffset === undefined) return { target, offset, metadata, topicId };
  const position = kafkaOffset < 0n ? { isNew: kafkaOffset === kafkaEarliest } : { offset };
  return { target, ...position, kafkaOffset, metadata, topicId };
}

/** Whether the same owner has already committed a higher offset, which means that this commit was delayed. */
function isAhead(known: CommittedOffset, wanted: OffsetToCommit, held: HeldPartition | undefined): boolean {
  return held !== undefined && known.memberEpoch >= held.sinceEpoch && known.offset > wanted.offset;
}

/** No two members ever have the same epoch, so it shows whose commit is stored. */
function isSameCommit(
  stored: CommittedOffset,
  wanted: OffsetToCommit,
  memberEpoch: number,
  topics: TopicsView,
): boolean {
  const isSameValue = stored.offset === wanted.offset && stored.metadata === wanted.metadata;
  return isSameValue && stored.memberEpoch === memberEpoch && stored.topicId === topics(wanted.topic)?.topicId;
}

function heldBy({ held, memberId }: Member, key: string, memberEpoch: number): HeldPartition {
  const partition = held.get(key);
  if (partition !== undefined && memberEpoch >= partition.sinceEpoch) return partition;
  throw new DomainError('STALE_EPOCH', `${key} is not assigned to member ${memberId} in epoch ${memberEpoch}`, {
    retriable: false,
  });
}

function existingTopic(topics: TopicsView, { topic, partition, topicId }: OffsetToCommit): TopicView {
  const view = topics(topic);
  if (view === undefined) throw new DomainError('TOPIC_NOT_FOUND', `topic "${topic.slice(0, 260)}" does not exist`);
  assertSameTopic(topic, topicId, view.topicId);
  if (partition < view.partitionCount) return view;
  throw new DomainError('PARTITION_NOT_FOUND', `topic ${topic} has only partitions 0 to ${view.partitionCount - 1}`);
}

function longMetadata({ metadata }: OffsetToCommit): DomainError {
  return new DomainError('INVALID_REQUEST', `metadata has ${metadata.length} characters; the limit is ${metadataMax}`);
}

/**
 * Returns the offsets that no member has needed since their topic's `untilMs` (wall clock), or none while a transaction has staged
 * offsets. Members need the offsets of the topics that they subscribe to (KIP-211), but not those of topics that were
 * deleted or dropped from the subscription.
 */
export function outdatedOffsets(group: Group, untilMs: (topic: string) => number): CommittedOffset[] {
  const { head, offsets, staged } = group;
  if (staged.size > 0) return [];
  return [...offsets.values()].filter(({ topic, committedAtMs }) => {
    if (mayReadTopic(group, topic)) return false;
    const neededAtMs = Math.max(committedAtMs, head.emptySinceMs);
    // 0 means that the offset was stored before timestamps were recorded.
    return neededAtMs > 0 && neededAtMs <= untilMs(topic);
  });
}

/**
 * Refreshes the timestamps of the offsets that members need. An idle topic gets no commits for a long time, but its
 * offsets must survive a temporary outage of its consumer. An offset is refreshed only when it is an eighth of
 * `retentionMs` old, not on every scan.
 */
export function renewedOffsets(
  group: Group,
  { wallMs, retentionMs }: { readonly wallMs: number; readonly retentionMs: number },
): GroupRecord[] {
  const { groupId, members, offsets } = group;
  if (members.size === 0) return [];
  const old = [...offsets.values()].filter(({ topic, committedAtMs }) => {
    return mayReadTopic(group, topic) && committedAtMs <= wallMs - retentionMs / 8;
  });
  return old.map((value) => {
    const { topic, partition } = value;
    return { kind: 'offset', groupId, target: { topic, partition }, value: { ...value, committedAtMs: wallMs } };
  });
}

/**
 * Removes these offsets and baselines, and also the group if nothing else remains of it. The result lists the offsets'
 * partitions.
 */
export function withoutOffsets(
  group: Group,
  outdated: readonly CommittedOffset[],
  baselineNames: readonly string[],
): Decision<readonly string[]> {
  const { groupId, members, offsets, staged, baselines } = group;
  const records = outdated.map(({ topic, partition }): GroupRecord => {
    return { kind: 'offset', groupId, target: { topic, partition }, value: undefined };
  });
  const isAll =
    members.size + staged.size === 0 && outdated.length === offsets.size && baselineNames.length === baselines.size;
  return {
    answer: outdated.map(({ topic, partition }) => formatTopicPartition(topic, partition)),
    records: [...records, ...(isAll ? withoutGroup(group) : withoutBaselines(group, baselineNames))],
  };
}
