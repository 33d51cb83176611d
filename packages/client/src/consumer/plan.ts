/** Resolves the topics and positions that the caller named into partitions and offsets. */

import { DomainError, decodeHistoryCursor, isHistoryCursor, type Offset } from '@fleetmq/shared';
import type { Metadata } from '../rpc/metadata.ts';
import { findOffsets, type Isolation, type PartitionRef, type Position } from '../rpc/offsets.ts';
import { isLast } from './keys.ts';
import type { ConsumerDeps, ConsumerOptions } from './options.ts';

interface Bounds {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly isolation?: Isolation;
}

export interface Assignment extends PartitionRef {
  readonly from: Position;
  readonly topicId: string;
  /** `from: { last }` applies, and is not resolved yet. */
  readonly wantsLast?: boolean;
  /** What `from: { last }` has resolved to, in which case `from` applies only if this offset is deleted. */
  readonly start?: number | undefined;
  /** With `from: { last }`, what an offset in `until` has resolved to. */
  readonly end?: number | undefined;
}

export interface Placed extends PartitionRef {
  readonly position: Position;
  /** The group's committed offset. It is absent or -1 if there is none. */
  readonly committed?: number;
}

/** Refreshes the topics' metadata, and returns the partitions to read. Throws TOPIC_NOT_FOUND. */
export async function resolveAssignment(
  metadata: Metadata,
  options: Pick<ConsumerOptions<never, never>, 'topic' | 'topics' | 'assignment' | 'from'>,
  bounds: Bounds,
): Promise<Assignment[]> {
  const { topic, topics = topic === undefined ? [] : [topic], assignment } = options;
  const fromOf = startsOf(options.from);
  const names = new Set(assignment?.map((entry) => entry.topic) ?? topics);
  const views = await Promise.all([...names].map((name) => metadata.refresh(name, bounds)));
  if (assignment !== undefined) {
    const topicIds = new Map(views.map(({ name, topicId }) => [name, topicId]));
    return assignment.map((entry) => ({
      topic: entry.topic,
      topicId: topicIds.get(entry.topic) as string,
      partition: entry.partition,
      from: entry.from ?? fromOf(entry.topic, topicIds.get(entry.topic) as string, entry.partition),
    }));
  }
  return views.flatMap(({ name, topicId, partitions }) =>
    partitions.map(({ partition }) => ({ topic: name, topicId, partition, from: fromOf(name, topicId, partition) })),
  );
}

/** The result throws TOPIC_NOT_FOUND for a cursor of another topic. */
function startsOf(
  from: ConsumerOptions<never, never>['from'],
): (topic: string, topicId: string, partition: number) => Position {
  if (!isHistoryCursor(from)) return () => (from === undefined || isLast(from) ? 'latest' : from);
  const position = decodeHistoryCursor(from);
  return (topic, topicId, partition) => {
    if (topicId === position.topicId) return position.offsets[partition] ?? 'earliest';
    throw new DomainError(
      'TOPIC_NOT_FOUND',
      `the cursor in "from" belongs to another topic than ${topic}, or to one that was deleted`,
    );
  };
}

/**
 * Resolves positions to offsets, in order. Numeric offsets are returned unchanged. With `movesIntoLog`, only committed
 * offsets are, and the others are clamped to their partition's range.
 */
export async function resolvePositions(
  deps: Pick<ConsumerDeps, 'metadata' | 'clientId'>,
  places: readonly Placed[],
  { movesIntoLog, ...bounds }: Bounds & { readonly movesIntoLog: boolean },
): Promise<Offset[]> {
  const isTaken = ({ position, committed }: Placed): boolean =>
    typeof position === 'number' && (!movesIntoLog || position === committed);
  const asked = places.filter((place) => !isTaken(place));
  const found = await findOffsets(deps.metadata, deps.clientId, asked, bounds);
  let next = 0;
  return places.map((place) => (isTaken(place) ? place.position : found[next++]) as Offset);
}

/** Returns the position if it names the start or the end of the log. */
export function originOf(position: Position): 'earliest' | 'latest' | undefined {
  return position === 'earliest' || position === 'latest' ? position : undefined;
}
