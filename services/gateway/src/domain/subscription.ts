/**
 * The state of one subscription: the reader's position in each partition, and the upstream that currently reads it. An
 * upstream is one Subscribe call to one leader. A partition has at most one owning upstream, and data from any other is
 * dropped, so records reach the reader once and in order however often leaders change.
 *
 * A partition ends when it fails permanently, because it does not exist or the offset is out of range. The reader is
 * notified once.
 *
 * Readers are indexed by owner, so the cost of a response depends on its results and not on the total number of
 * partitions. Only this class may therefore modify a reader that it holds.
 */
import { CursorEncoder, type CursorEntry } from '@fleetmq/metadata';
import { type Checksum, type ErrorName, isGone, type TopicId, type TopicPartitionName } from '@fleetmq/shared';
import { failureInBody, isStoreOutage, stepAfter } from './retry.ts';

/** Identifies an upstream. The state only compares these by identity. */
export type UpstreamId = object;

/** The read state of one partition in a subscription. */
export interface Reader extends TopicPartitionName {
  readonly topicId: TopicId;
  /** If this is undefined, the partition is read from its start position. */
  nextOffset: number | undefined;
  owner: UpstreamId | undefined;
  /** The number of consecutive failed attempts. */
  attempts: number;
  /** The partition is not requested again before this monotonic time. */
  retryAtMs: number;
  /**
   * The monotonic time at which to notify the caller that the partition is not being read. Undefined if it is being
   * read, or was until now.
   */
  tellAtMs: number | undefined;
  isOver: boolean;
}

/** A leader failover takes less time than this. */
const tellAfterMs = 10_000;

/** Creates a reader that has no upstream yet. */
export function readerAt(
  { topic, partition }: TopicPartitionName,
  topicId: TopicId,
  nextOffset: number | undefined,
): Reader {
  const reading = { owner: undefined, attempts: 0, retryAtMs: 0, tellAtMs: undefined, isOver: false };
  return { topic, partition, topicId, nextOffset, ...reading };
}

export interface Accepted {
  /** The results to forward to the caller. */
  readonly forwarded: readonly PartitionResult[];
  /** The partitions that the upstream has stopped serving, which need a new upstream. */
  readonly lost: readonly Reader[];
}

/** One partition of a Subscribe response. */
export interface PartitionResult extends TopicPartitionName {
  /** The encoded result with its tag and length, ready to be forwarded. */
  readonly field: Uint8Array;
  readonly code: ErrorName | 'OK';
  readonly message: string;
  /** 0 when the broker sent none. */
  readonly nextOffset: number;
  readonly highWatermark: number;
}

export class SubscriptionState {
  readonly #readers = new Map<string, Reader>();
  /** The readers that have not ended, by owner. No set is empty. */
  readonly #byOwner = new Map<UpstreamId | undefined, Set<Reader>>();
  readonly #cursor: CursorEncoder;

  constructor(readers: Iterable<Reader>, checksum: Checksum) {
    this.#cursor = new CursorEncoder([], checksum);
    this.add(readers);
  }

  add(readers: Iterable<Reader>): void {
    for (const reader of readers) {
      this.remove([reader]);
      this.#readers.set(keyOf(reader), reader);
      if (!reader.isOver) this.assign(reader, reader.owner);
      this.moveTo(reader, reader.nextOffset);
    }
  }

  /** Removes the partitions and returns the upstreams that were reading them. */
  remove(targets: Iterable<TopicPartitionName>): UpstreamId[] {
    const upstreams = new Set<UpstreamId>();
    for (const target of targets) {
      const reader = this.#readers.get(keyOf(target));
      if (reader === undefined) continue;
      if (reader.owner !== undefined) upstreams.add(reader.owner);
      this.#unindex(reader);
      this.#cursor.delete(reader);
      this.#readers.delete(keyOf(target));
    }
    return [...upstreams];
  }

  /** Yields the readers that have not ended. */
  *active(): Generator<Reader> {
    for (const reader of this.#readers.values()) if (!reader.isOver) yield reader;
  }

  /** Removes and returns the readers that have ended. */
  takeEnded(): Reader[] {
    const ended = [...this.#readers.values()].filter(({ isOver }) => isOver);
    this.remove(ended);
    return ended;
  }

  get isOver(): boolean {
    return this.#byOwner.size === 0;
  }

  /** Pass undefined to get the readers that need an upstream. */
  ownedBy(upstream: UpstreamId | undefined): Reader[] {
    return [...(this.#byOwner.get(upstream) ?? [])];
  }

  ownsAny(upstream: UpstreamId | undefined): boolean {
    return this.#byOwner.has(upstream);
  }

  assign(reader: Reader, owner: UpstreamId | undefined): void {
    this.#unindex(reader);
    reader.owner = owner;
    this.#byOwner.set(owner, (this.#byOwner.get(owner) ?? new Set()).add(reader));
  }

  /** Marks the partition as permanently failed. */
  end(reader: Reader): void {
    this.#unindex(reader);
    reader.isOver = true;
  }

  moveTo(reader: Reader, nextOffset: number | undefined): void {
    reader.nextOffset = nextOffset;
    if (nextOffset === undefined) this.#cursor.delete(reader);
    else this.#cursor.set(reader as CursorEntry);
  }

  /** Applies the partition results of one response from an upstream. */
  accept(results: readonly PartitionResult[], upstream: UpstreamId): Accepted {
    const forwarded: PartitionResult[] = [];
    const lost: Reader[] = [];
    for (const result of results) {
      const verdict = this.#acceptEntry(result, upstream);
      if (verdict === 'forward') forwarded.push(result);
      if (typeof verdict === 'string') continue;
      lost.push(verdict);
      // Only the leader's message names the cause, so it replaces the notice that the partition has no leader.
      if (isStoreOutage(result) && verdict.tellAtMs !== Number.POSITIVE_INFINITY) {
        verdict.tellAtMs = Number.POSITIVE_INFINITY;
        forwarded.push(result);
      }
    }
    return { forwarded, lost };
  }

  /** Records that the upstream is reading the partitions that it still owns. */
  noteRead(upstream: UpstreamId): void {
    for (const reader of this.ownedBy(upstream)) reader.tellAtMs = undefined;
  }

  /**
   * Returns the partitions that have not been read for a while, once per outage. Those with a newly opened upstream are
   * left out, because its response may already have arrived.
   */
  takeUnread(nowMs: number): Reader[] {
    const unread = this.ownedBy(undefined).filter(({ tellAtMs }) => tellAtMs !== undefined && tellAtMs <= nowMs);
    for (const reader of unread) reader.tellAtMs = Number.POSITIVE_INFINITY;
    return unread;
  }

  /** Detaches a partition from its upstream. It may be requested again at `retryAtMs`. */
  release(reader: Reader, retryAtMs: number): void {
    this.assign(reader, undefined);
    reader.attempts++;
    reader.retryAtMs = retryAtMs;
    reader.tellAtMs ??= retryAtMs + tellAfterMs;
  }

  cursor(): Uint8Array {
    return this.#cursor.encode();
  }

  #unindex(reader: Reader): void {
    const owned = this.#byOwner.get(reader.owner);
    if (owned?.delete(reader) === true && owned.size === 0) this.#byOwner.delete(reader.owner);
  }

  #acceptEntry(result: PartitionResult, upstream: UpstreamId): Reader | 'forward' | 'drop' {
    const reader = this.#readers.get(keyOf(result));
    if (reader === undefined || reader.isOver || reader.owner !== upstream) return 'drop';
    const { code, message, nextOffset } = result;
    if (code === 'OK') {
      if (nextOffset > (reader.nextOffset ?? -1)) this.moveTo(reader, nextOffset);
      reader.attempts = 0;
      return 'forward';
    }
    // A partition that the broker does not know is retried. Either the broker has not learned of it yet, or it learned
    // of its deletion first, and the gateway will see that in its own metadata.
    if (isPassing({ code, message }) || isGone({ code })) return reader;
    this.end(reader);
    // Resuming from a cursor with this offset would fail forever. Without the entry, the partition restarts from its
    // start position.
    if (code === 'OFFSET_OUT_OF_RANGE') this.moveTo(reader, undefined);
    return 'forward';
  }
}

/** Whether a retry, at this leader or the next, may succeed. */
export function isPassing(failure: { readonly code: ErrorName; readonly message: string }): boolean {
  return failure.code === 'STALE_EPOCH' || stepAfter(failureInBody(failure.code, failure.message), true) === 'retry';
}

function keyOf({ topic, partition }: TopicPartitionName): string {
  return `${topic}:${partition}`;
}
