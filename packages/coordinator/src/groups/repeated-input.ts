/**
 * Refuses a transaction that covers records a second time. A member of a Subscribe gets records twice if it subscribes again
 * while it still has some to process, because the new stream starts at the committed offset. Its epoch does not reveal that if it
 * commits both copies with the newest one, but its offsets do: a stream only moves forward, and the member cannot seek.
 *
 * A commit names only where its records end. So that the end of a repeated response cannot lie past the first copy's end, the
 * gateway sends the first record alone wherever a stream may repeat one. Members that can seek report no starts, and are never refused.
 */
import { DomainError, formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';
import type { CommitRequest, HeartbeatRequest, OffsetToCommit, StreamStart } from './requests.ts';
import { stagedBefore } from './staged.ts';
import type { CommittedOffset, Group, Member, TopicsView } from './values.ts';

/** What the coordinator knows about a member's streams in one partition. */
interface KnownStart {
  readonly topicId: string;
  /** The first offset of the open stream, or undefined if none reads the partition now. */
  readonly offset: number | undefined;
  /** The offsets after the first records that the member may have twice, from this stream or an earlier one. At most two. */
  readonly repeatEnds: readonly number[];
}

/** Keyed by `topic-partition`. It has only partitions that the member holds. */
export type StreamStarts = ReadonlyMap<string, KnownStart>;

export const noStreamStarts: StreamStarts = new Map();

/** Adds a heartbeat's report to what is `known`. */
export function streamStartsAfter(
  known: StreamStarts,
  reported: readonly StreamStart[],
  { held }: Member,
  topics: TopicsView,
): StreamStarts {
  if (known.size + reported.length === 0) return noStreamStarts;
  const starts = new Map<string, KnownStart>();
  for (const [key, start] of known) if (held.has(key)) starts.set(key, { ...start, offset: undefined });
  for (const start of reported) {
    const key = keyOf(start);
    const { offset } = start;
    const topicId = topics(start.topic)?.topicId;
    if (!held.has(key) || topicId === undefined) continue;
    // A second copy that ends before the start is refused anyway.
    const repeatEnds = known.get(key)?.repeatEnds.includes(offset) ? [offset] : [];
    if (start.mayRepeat) repeatEnds.push(offset + 1);
    starts.set(key, { topicId, offset, repeatEnds });
  }
  return starts;
}

/**
 * Returns the member, or a copy whose `hasStream` agrees with this heartbeat. That flag is stored, because the member may commit
 * after a failover without having subscribed again. A heartbeat without partitions says nothing about it.
 */
export function withStreamFlag(member: Member, { owned, streamStarts = [] }: HeartbeatRequest): Member {
  if (streamStarts.length > 0) return member.hasStream ? member : { ...member, hasStream: true };
  if (!member.hasStream || owned.length === 0) return member;
  const { hasStream: _, ...withoutStream } = member;
  return withoutStream;
}

/** What a new coordinator assumes about a stream that has ended. With this, only an offset behind the member's own is refused. */
export function unknownStarts({ held }: Member, topics: TopicsView): StreamStarts {
  const starts = new Map<string, KnownStart>();
  for (const [key, { topic }] of held)
    starts.set(key, { topicId: topics(topic)?.topicId ?? '', offset: 0, repeatEnds: [] });
  return starts;
}

/** Returns the errors of the offsets that cover records again, by `topic-partition`. */
export function findRepeats(
  group: Group,
  member: Member,
  request: CommitRequest,
  starts: StreamStarts,
): Map<string, DomainError> {
  const errors = new Map<string, DomainError>();
  const { transaction } = request;
  if (transaction === undefined || starts.size === 0) return errors;
  const isAdvancing = advances(group, request);
  for (const wanted of request.offsets) {
    const key = keyOf(wanted);
    const start = starts.get(key);
    const stored = group.offsets.get(key);
    const held = member.held.get(key);
    if (start?.offset === undefined || held === undefined || stored?.topicId !== start.topicId) continue;
    // A stream starts before an earlier owner's offset if the log has been truncated.
    const isOwn = stored.memberEpoch >= held.sinceEpoch;
    const committed = isOwn ? stored.offset : Math.min(stored.offset, start.offset);
    const staged = stagedBefore(group, { ...wanted, ...transaction })?.offset ?? 0;
    // Anywhere else, an unchanged offset is only restated, and one before the staged offset was delayed in transit.
    const isFirstResponse = start.repeatEnds.includes(wanted.offset);
    const isFirstAgain = isFirstResponse && (wanted.offset < staged || (wanted.offset === committed && !isAdvancing));
    if (wanted.offset < committed || isFirstAgain) errors.set(key, repeated(wanted, Math.max(committed, staged)));
  }
  return errors;
}

/** Whether `findRepeats` could refuse an offset of this request, once the member's stream is known. */
export function mayRepeat(group: Group, request: CommitRequest): boolean {
  if (request.transaction === undefined) return false;
  const isBehind = (wanted: OffsetToCommit): boolean => wanted.offset < (latestOf(group, request, wanted)?.offset ?? 0);
  return request.offsets.some(isBehind) || !advances(group, request);
}

/** Whether the request, or an earlier one of its transaction, moves any offset forward. */
function advances(group: Group, request: CommitRequest): boolean {
  const { producerId, producerEpoch } = request.transaction ?? {};
  const staged = [...group.staged.values()].filter(
    (each) => each.producerId === producerId && each.producerEpoch === producerEpoch,
  );
  return [...request.offsets, ...staged].some((each) => each.offset > (group.offsets.get(keyOf(each))?.offset ?? -1));
}

function latestOf(group: Group, { transaction }: CommitRequest, wanted: OffsetToCommit): CommittedOffset | undefined {
  const staged = transaction && stagedBefore(group, { ...wanted, ...transaction });
  return staged ?? group.offsets.get(keyOf(wanted));
}

function repeated(wanted: OffsetToCommit, committed: number): DomainError {
  const text =
    `the records of ${keyOf(wanted)} before offset ${wanted.offset} were delivered twice, and are already committed ` +
    `up to offset ${committed}: abort the transaction, discard the records that you have received, and join again`;
  return new DomainError('STALE_EPOCH', text, { retriable: false });
}

function keyOf({ topic, partition }: TopicPartitionName): string {
  return formatTopicPartition(topic, partition);
}
