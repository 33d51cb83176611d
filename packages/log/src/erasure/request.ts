/** The requests and the results of `PartitionLog.applyErasures` and `removeTrimmed`. */
import type { Codecs } from '@fleetmq/record';
import type { Timers } from '@fleetmq/shared';

export interface ThinningRequest {
  /** Returns the current high watermark. */
  readonly highWatermark: () => number;
  readonly codecs?: Codecs;
  /** See `CompactionRequest.pace`. */
  readonly pace?: (bytes: number) => Promise<void>;
  /** With these, the pass runs in slices. */
  readonly timers?: Timers;
}

export interface ThinningReport {
  /** Whether there was more to remove than one pass could. */
  readonly hasMore: boolean;
  readonly readBytes: number;
  readonly removedRecords: number;
  readonly removedBytes: number;
  /** The first offsets of up to 100 batches that could not be thinned. */
  readonly intactOffsets: readonly number[];
}

export interface ErasureRequest extends ThinningRequest {
  /** In milliseconds since 1970-01-01 UTC. */
  readonly nowMs: number;
  /** How long a marker waits for others after its append. */
  readonly delayMs: number;
  /** The markers from this offset on must wait, because the backup still needs their records. Default: none do. */
  readonly removableEnd?: number;
  /** Removes the copies of the records outside the log. The markers count as applied only once it has resolved. */
  readonly removeCopies?: () => Promise<void>;
}

/** With `hasMore`, run another pass immediately. Every pass reports the intact batches until a retry succeeds. */
export interface ErasureReport extends ThinningReport {
  /** The append time of the oldest marker that is still waiting, if the pass has found one. */
  readonly pendingSinceMs: number | undefined;
}
