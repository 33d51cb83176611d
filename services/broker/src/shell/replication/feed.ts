/**
 * A feed replicates one partition to one follower. It holds the replica and the follower's position
 * (domain/progress.ts), and decides what to send next and whether that is still valid. The link (follower-link.ts) does
 * the reading, sending and receiving. A feed lasts for one leader epoch, and only while the follower remains a replica;
 * its successor starts from scratch.
 */
import type { PartitionLog, ReadAnswer, ReadRequest } from '@fleetmq/log';
import { FrameCursor } from '@fleetmq/record';
import type { Offset } from '@fleetmq/shared';
import { copiedBytes } from '../../domain/copied-bytes.ts';
import { unconfirmed } from '../../domain/high-watermark.ts';
import { Progress, type ProgressLimits } from '../../domain/progress.ts';
import { leaderView } from '../partitions/log-view.ts';
import type { Replica } from '../partitions/replica.ts';

/** Describes a feed's next message. */
export interface NextPart {
  /** The offset at which the message starts. */
  readonly from: Offset;
  /** Whether the follower must restart its log with this message. */
  readonly reset: boolean;
  /** The read for its batches, or undefined if it carries none. */
  readonly request: ReadRequest | undefined;
}

/** The content of a message, apart from the partition's identifiers. */
export interface FeedPart extends Pick<ReadAnswer, 'bytes' | 'baseOffset' | 'nextOffset'> {
  readonly reset: boolean;
  /** The producer state for the preceding records if the message is a reset, and otherwise empty. */
  readonly producerState: Uint8Array;
}

export class Feed {
  readonly replica: Replica;
  readonly progress: Progress;
  readonly leaderEpoch: number;
  /** See `LeaderState.sinceEpochOf`. */
  readonly sinceEpoch: number;
  readonly #followerId: number;
  readonly #isDemoted: () => boolean;
  /**
   * The bytes that the follower had when it first matched, less those already acknowledged by then. It is undefined
   * until the follower has matched.
   */
  #bytesBefore: number | undefined;
  /** Whether a message has reported that the partition is read by key. */
  #hasSentReadByKey = false;
  /** Whether the feed is waiting for its turn on the link. */
  isReady = false;
  /** Whether the feed is in the catch-up lane (send-turns.ts). */
  isCatchUp = false;
  /** The feed's bytes that its lane counts as in flight. */
  laneBytes = 0;
  isRemoved = false;
  /** Until this time, a newer high watermark waits for batches to accompany it. */
  watermarkDueAtMs = 0;

  constructor(
    replica: Replica,
    place: {
      followerId: number;
      leaderEpoch: number;
      sinceEpoch: number;
      endOffset: number;
      isDemoted?: () => boolean;
    },
    limits: ProgressLimits,
  ) {
    this.replica = replica;
    this.progress = new Progress(place.endOffset, limits);
    this.leaderEpoch = place.leaderEpoch;
    this.sinceEpoch = place.sinceEpoch;
    this.#followerId = place.followerId;
    this.#isDemoted = place.isDemoted ?? (() => false);
  }

  get isCurrent(): boolean {
    return !this.isRemoved && this.replica.state.leader?.leaderEpoch === this.leaderEpoch;
  }

  /** Whether the high watermark waits for the follower, or soon will. */
  get isInSync(): boolean {
    return this.replica.state.leader?.isr.maximal.includes(this.#followerId) === true;
  }

  /** A demoted follower has priority too, because it must stay close enough to stand in. */
  get hasPriority(): boolean {
    return this.isInSync || this.#isDemoted();
  }

  /** The bytes of the log that the follower has. Its initial share is estimated, and the rest is counted. */
  get copiedBytes(): number {
    const { log, state } = this.replica;
    const end = state.leader?.durableEndOf(this.#followerId) ?? unconfirmed;
    if (log === undefined || end === unconfirmed) return 0;
    if (end >= log.endOffset) return log.sizeBytes;
    return Math.min(log.sizeBytes, Math.max(0, (this.#bytesBefore ?? 0) + this.progress.answeredBytes));
  }

  /** Records that the follower is durable up to `end`. */
  onMatched(log: PartitionLog, end: number): void {
    this.#bytesBefore ??= copiedBytes(log, end) - this.progress.answeredBytes;
  }

  /** Records that the follower's log has failed and will be replaced. */
  onFailed(nextCorrelationId: number, retryAtMs: number): void {
    this.#bytesBefore = undefined;
    this.progress.onFailed(this.likelyPlace, nextCorrelationId, retryAtMs);
  }

  /** The first offset to probe: the follower's confirmed end, or else the leader's log end. */
  get likelyPlace(): number {
    const { state, log } = this.replica;
    const confirmed = state.leader?.durableEndOf(this.#followerId) ?? unconfirmed;
    return confirmed === unconfirmed ? (log?.endOffset ?? 0) : confirmed;
  }

  hasWork(nowMs: number): boolean {
    const { progress, replica } = this;
    if (!progress.maySend(nowMs)) return false;
    if (replica.isReadByKey && !this.#hasSentReadByKey) return true;
    const startOffset = replica.log?.startOffset ?? 0;
    const highWatermark = nowMs < this.watermarkDueAtMs ? unconfirmed : replica.state.highWatermark;
    return progress.wantsToSend({ sendableEnd: replica.sendableEnd, highWatermark, startOffset });
  }

  next(log: PartitionLog, messageBytes: number): NextPart {
    const { progress, replica } = this;
    const reset = progress.needsReset;
    const from = (reset ? log.startOffset : progress.nextOffset) as Offset;
    const upTo = Math.max(from, replica.sendableEnd) as Offset;
    const maxBytes = Math.min(progress.roomBytes, messageBytes);
    return { from, reset, request: maxBytes > 0 && from < upTo ? { from, upTo, maxBytes } : undefined };
  }

  /** Whether the next message would still start at this position, which can change during the disk read. */
  isStillAt({ from, reset }: NextPart): boolean {
    const { progress } = this;
    return this.isCurrent && reset === progress.needsReset && (reset || progress.nextOffset === from);
  }

  /** Returns the epoch before the part, for the follower to check. It is 0 for a reset. */
  previousEpoch(log: PartitionLog, { reset }: FeedPart): number {
    return reset ? 0 : this.progress.previousEpoch(leaderView(log, this.replica.sendableEnd));
  }

  sent(log: PartitionLog, { bytes, nextOffset, reset, producerState }: FeedPart, correlationId: number): void {
    // A reset discards everything that the follower had copied.
    if (reset) this.#bytesBefore = undefined;
    this.#hasSentReadByKey = this.replica.isReadByKey;
    this.progress.onSent({
      correlationId,
      bytes: bytes.length + producerState.length,
      endOffset: nextOffset,
      highWatermark: this.replica.state.highWatermark,
      startOffset: log.startOffset,
      lastEpoch: lastEpochOf(bytes),
    });
  }
}

function lastEpochOf(batches: Uint8Array): number {
  const cursor = new FrameCursor(batches);
  let epoch = 0;
  while (cursor.next() === 'frame') epoch = cursor.trailer.leaderEpoch;
  return epoch;
}
