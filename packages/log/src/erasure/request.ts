/** The request and the result of `PartitionLog.applyErasures`. */
import type { Codecs } from '@fleetmq/record';
import type { Timers } from '@fleetmq/shared';

export interface ErasureRequest {
  /** In milliseconds since 1970-01-01 UTC. */
  readonly nowMs: number;
  /** How long a marker waits for others after its append. */
  readonly delayMs: number;
  /** Returns the current high watermark. */
  readonly highWatermark: () => number;
  /** The markers from this offset on must wait, because the backup still needs their records. Default: none do. */
  readonly removableEnd?: number;
  readonly codecs?: Codecs;
  /** See `CompactionRequest.pace`. */
  readonly pace?: (bytes: number) => Promise<void>;
  /** With these, the pass runs in slices. */
  readonly timers?: Timers;
  /** Removes the copies of the records outside the log. The markers count as applied only once it has resolved. */
  readonly removeCopies?: () => Promise<void>;
}

export interface ErasureReport {
  /** Whether more markers were due than one pass takes. If so, run another pass immediately. */
  readonly hasMore: boolean;
  readonly readBytes: number;
  readonly removedRecords: number;
  readonly removedBytes: number;
  /** The append time of the oldest marker that is still waiting, if the pass has found one. */
  readonly pendingSinceMs: number | undefined;
  /** The first offsets of up to 100 batches that could not be thinned. Every pass reports them until a retry succeeds. */
  readonly intactOffsets: readonly number[];
}
