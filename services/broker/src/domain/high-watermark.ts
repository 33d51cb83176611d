/**
 * Computes the high watermark, the offset after the last committed record (P7). It is the smallest durable end in the
 * maximal ISR, and it does not advance while the ISR is smaller than min.insync.replicas (P4). It never decreases, and
 * it never exceeds the leader's durable end, because the leader is in every ISR.
 *
 * A new leader knows only the watermark that its predecessor sent it, which may be lower than what clients have seen.
 * It may serve reads once its watermark is certainly at least as high as any served before (P9). That is the case when
 * the watermark reaches the log end at the time of the election, or when every ISR member has confirmed its end in this
 * epoch.
 */

/** Stands for the end of a replica that has not confirmed it in this leader epoch. */
export const unconfirmed: number = -1;

export interface WatermarkInput {
  readonly highWatermark: number;
  /** The durable ends of the maximal ISR, including the leader. An unknown end is `unconfirmed`. */
  readonly durableEnds: readonly number[];
  /** The size of the ISR that the controllers have committed. */
  readonly isrSize: number;
  readonly minInsyncReplicas: number;
}

/** Returns the new high watermark, which is unchanged if nothing more is committed. */
export function advanceHighWatermark(input: WatermarkInput): number {
  const { highWatermark, durableEnds, isrSize, minInsyncReplicas } = input;
  if (isrSize < minInsyncReplicas) return highWatermark;
  let committed = Number.POSITIVE_INFINITY;
  for (const end of durableEnds) committed = Math.min(committed, end);
  return Number.isFinite(committed) ? Math.max(highWatermark, committed) : highWatermark;
}

/** Whether readers may see a new leader's watermark. */
export function isWatermarkServable(input: WatermarkInput & { readonly epochStartOffset: number }): boolean {
  if (input.highWatermark >= input.epochStartOffset) return true;
  if (input.isrSize < input.minInsyncReplicas) return false;
  return input.durableEnds.every((end) => end !== unconfirmed);
}

/** Returns a follower's high watermark: the leader's, capped at the offset up to which the logs match (P7). */
export function followerHighWatermark(own: number, leaders: number, matchedEnd: number): number {
  return Math.max(own, Math.min(leaders, matchedEnd));
}
