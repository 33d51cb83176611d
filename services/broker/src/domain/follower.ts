/**
 * Decides what a follower does with one message from its leader. As in Raft's AppendEntries, the message names the
 * offset at which its batches start and the epoch of the preceding batch, and two logs that share an (offset, epoch)
 * are identical up to that point. A follower changes its log only on evidence in the message itself, so a late or
 * duplicate message is harmless:
 *
 * - It skips batches that it already has (same offset and epoch).
 * - It truncates only where its batch and the leader's have different epochs at the same offset, or where the leader's
 *   log ends and its own continues with an older epoch (KIP-101, KIP-279). Everything before that point is known to
 *   match.
 * - It never truncates below its own high watermark. Committed records are the same everywhere, so such a message means
 *   that a replica has lost some, and the follower stops and reports it (P13).
 *
 * If the leader no longer has the records that the follower needs, it sends a reset, and the follower restarts its log
 * at the leader's first offset.
 */
import { FrameCursor } from '@fleetmq/record';

/** The part of the follower's log that the decision needs. */
export interface FollowerLog {
  readonly startOffset: number;
  readonly endOffset: number;
  /** Returns the epoch of the batch that contains `offset`, or 0 if the offset is outside the log. */
  epochAt(offset: number): number;
  /**
   * Returns the log's largest epoch that is not above `epoch`, and its end offset. If there is none, returns epoch 0
   * and the log start.
   */
  endOffsetForEpoch(epoch: number): { readonly epoch: number; readonly endOffset: number };
}

export interface LeaderMessage {
  readonly leaderEpoch: number;
  readonly baseOffset: number;
  /** The epoch of the batch before `baseOffset`, or 0 if there is none or the leader no longer has it. */
  readonly previousEpoch: number;
  /** Contains only complete frames. */
  readonly batches: Uint8Array;
  /** The leader's log end offset when it sent the message. */
  readonly leaderEndOffset: number;
  readonly reset: boolean;
}

export type FollowerStep =
  /**
   * The logs match up to `baseOffset`. The follower truncates to `truncateTo`, if given, and appends `batches`. The
   * logs then match up to `matchedEnd`.
   */
  | {
      readonly kind: 'append';
      readonly truncateTo: number | undefined;
      readonly batches: Uint8Array;
      readonly matchedEnd: number;
    }
  /** The follower discards its log, restarts it at `startOffset` and appends all batches. */
  | { readonly kind: 'reset'; readonly startOffset: number; readonly batches: Uint8Array; readonly matchedEnd: number }
  /** The follower changes nothing and reports where this epoch ends in its own log. */
  | { readonly kind: 'diverged'; readonly epoch: number; readonly endOffset: number }
  /** The follower changes nothing and stops, because following the leader would delete committed records. */
  | { readonly kind: 'halt'; readonly reason: string };

const nothing: Uint8Array = new Uint8Array(0);

/** Returns the step for a message from the current leader. `highWatermark` is the follower's own. */
export function followerStep(message: LeaderMessage, log: FollowerLog, highWatermark: number): FollowerStep {
  if (message.reset) return resetStep(message, log, highWatermark);
  const { baseOffset, previousEpoch } = message;
  if (baseOffset < log.startOffset) return ownEnd(message, log);
  if (baseOffset > log.endOffset || !matchesBefore(log, baseOffset, previousEpoch)) {
    const { epoch, endOffset } = log.endOffsetForEpoch(previousEpoch);
    return { kind: 'diverged', epoch, endOffset };
  }
  return appendStep(message, log, highWatermark);
}

/** Handles a base offset before the follower's log start. The search must continue from the follower's log end. */
function ownEnd(message: LeaderMessage, log: FollowerLog): FollowerStep {
  const { epoch, endOffset } = log.endOffsetForEpoch(message.leaderEpoch);
  return { kind: 'diverged', epoch, endOffset };
}

/** Everything before the log start is committed, so it matches the log of any leader. */
function matchesBefore(log: FollowerLog, baseOffset: number, previousEpoch: number): boolean {
  return baseOffset === log.startOffset || log.epochAt(baseOffset - 1) === previousEpoch;
}

function appendStep(message: LeaderMessage, log: FollowerLog, highWatermark: number): FollowerStep {
  const extent = compareBatches(message, log);
  const { conflictAt, newBatches, matchedEnd } = extent;
  if (conflictAt !== undefined && conflictAt < highWatermark) return halted(message, conflictAt, highWatermark);
  return { kind: 'append', truncateTo: conflictAt, batches: newBatches, matchedEnd };
}

function resetStep(message: LeaderMessage, log: FollowerLog, highWatermark: number): FollowerStep {
  const { baseOffset, batches } = message;
  if (baseOffset < log.startOffset) return ownEnd(message, log);
  if (baseOffset < log.endOffset) {
    // The follower has a batch at this offset. If it is the same batch, the reset is late or unnecessary. A different
    // batch proves that the logs diverge.
    const { conflictAt } = compareBatches(message, log);
    if (conflictAt !== baseOffset) return appendStep(message, log, highWatermark);
  }
  if (baseOffset < highWatermark) return halted(message, baseOffset, highWatermark);
  return { kind: 'reset', startOffset: baseOffset, batches, matchedEnd: endOfBatches(batches, baseOffset) };
}

interface Comparison {
  /** The first offset at which the two logs have different batches. */
  readonly conflictAt: number | undefined;
  readonly newBatches: Uint8Array;
  readonly matchedEnd: number;
}

function compareBatches(message: LeaderMessage, log: FollowerLog): Comparison {
  const { batches, baseOffset } = message;
  if (baseOffset === log.endOffset) {
    return { conflictAt: undefined, newBatches: batches, matchedEnd: endOfBatches(batches, baseOffset) };
  }
  if (batches.length === 0) return compareEnd(message, log);
  const cursor = new FrameCursor(batches);
  let matchedEnd = baseOffset;
  while (cursor.next() === 'frame') {
    const { baseOffset: offset, leaderEpoch, endOffset } = cursor.trailer;
    const frame = { offset, leaderEpoch, endOffset };
    const conflictAt = conflictWith(frame, log);
    // A compaction gap may extend past this log's end. The log then appends the remainder of the gap.
    if (conflictAt !== undefined || endOffset > log.endOffset) {
      const newBatches = batches.subarray(cursor.start);
      return { conflictAt, newBatches, matchedEnd: endOfBatches(newBatches, offset) };
    }
    matchedEnd = endOffset;
  }
  return { conflictAt: undefined, newBatches: nothing, matchedEnd };
}

/**
 * Returns the first offset within the leader's frame at which this log differs. Batches with the same offset and epoch
 * are identical, but a gap may replace several of the leader's batches, so the epoch must match up to its end.
 */
function conflictWith(
  frame: { readonly offset: number; readonly leaderEpoch: number; readonly endOffset: number },
  log: FollowerLog,
): number | undefined {
  const { offset, leaderEpoch, endOffset } = frame;
  if (offset >= log.endOffset) return undefined;
  if (log.epochAt(offset) !== leaderEpoch) return offset;
  const last = Math.min(endOffset, log.endOffset) - 1;
  return log.epochAt(last) === leaderEpoch ? undefined : log.endOffsetForEpoch(leaderEpoch).endOffset;
}

/**
 * Handles a message without batches. If the leader's log ends at `baseOffset`, then local records from that offset on
 * that have an older epoch are not in the leader's log.
 */
function compareEnd(message: LeaderMessage, log: FollowerLog): Comparison {
  const { baseOffset, leaderEndOffset, leaderEpoch } = message;
  const isForeignTail = leaderEndOffset === baseOffset && log.epochAt(baseOffset) < leaderEpoch;
  return { conflictAt: isForeignTail ? baseOffset : undefined, newBatches: nothing, matchedEnd: baseOffset };
}

/** Returns the end offset of the last batch, or `baseOffset` if there is none. */
function endOfBatches(batches: Uint8Array, baseOffset: number): number {
  let end = baseOffset;
  const cursor = new FrameCursor(batches);
  while (cursor.next() === 'frame') end = cursor.trailer.endOffset;
  return end;
}

function halted(message: LeaderMessage, at: number, highWatermark: number): FollowerStep {
  const reason =
    `the leader of epoch ${message.leaderEpoch} requires truncating the log at ${at}, below the high ` +
    `watermark ${highWatermark}: one of the two logs is missing committed records`;
  return { kind: 'halt', reason };
}
