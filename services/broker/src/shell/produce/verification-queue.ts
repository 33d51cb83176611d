/**
 * Verifies batches before they are appended, without changing the order of a partition's batches. Of a compressed batch
 * (`verifyCompressed`), frame headers are checked at once, and so are small batches, within an allowance per turn of the
 * event loop. The others go to a worker thread. A batch may also need a check of its records, such as against a schema.
 * While one batch is being verified, every later batch for its partition waits.
 *
 * Whatever is refused here has not been written.
 */

import {
  type Codecs,
  type CompressedRecords,
  inspectCompressed,
  type ValidatedBatch,
  verifyCompressed,
} from '@fleetmq/record';
import { DomainError, isDomainError, type Lease, type Logger, type Timers } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared/internal';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import { ByteBudget } from '../byte-budget.ts';
import type { BatchInflater } from '../fetch/inflater.ts';

export interface VerificationQueueOptions {
  readonly codecs: Codecs;
  readonly inflater: Pick<BatchInflater, 'verify'>;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Receives undefined if the batch may be appended now. */
type Proceed = (refusal: DomainError | undefined) => void;

/** The waiting batches of one partition. */
interface Lane {
  size: number;
  /** Resolves when the newest one has left. */
  last: Promise<void>;
}

/** What the event loop verifies itself, because a handoff would cost about as much as the work. */
const inlineBytesMax = { compressed: 4 * 1024, decompressed: 64 * 1024, decompressedPerTurn: 256 * 1024 };
const waitingBytesMax = (): number => scaleToMemory(32, 16) * 1024 * 1024;
const waitingPerPartitionMax = 1_000;

export class VerificationQueue {
  readonly #options: VerificationQueueOptions;
  readonly #lanes = new Map<string, Lane>();
  readonly #waiting = new ByteBudget('batches waiting for verification', waitingBytesMax());
  #inlineBytes = 0;

  constructor(options: VerificationQueueOptions) {
    this.#options = options;
  }

  /**
   * Returns true if the batch may be appended at once. Otherwise it retains `lease` and calls `proceed` later, in the
   * order of the calls for that partition. Throws the errors of `verifyCompressed` that it finds at once, and
   * LIMIT_EXCEEDED. `checkRecords` runs once the batch is known to be well formed, and rejects to refuse it.
   */
  admit(
    partition: string,
    batch: ValidatedBatch,
    lease: Lease | undefined,
    proceed: Proceed,
    checkRecords?: () => Promise<void>,
  ): boolean {
    const { compressed, bytes } = batch;
    const unverified = compressed === undefined || this.#verifyInline(compressed) ? undefined : compressed;
    const isVerified = unverified === undefined && checkRecords === undefined;
    if (isVerified && (this.#lanes.size === 0 || !this.#lanes.has(partition))) return true;

    const lane = this.#lanes.get(partition) ?? { size: 0, last: Promise.resolve() };
    if (lane.size >= waitingPerPartitionMax || !this.#waiting.fits(bytes.length)) {
      const text = `too many batches are waiting for verification (${this.#waiting.bytes} bytes; ${lane.size} batches for ${partition})`;
      throw new LimitExceeded(text, { retryAfterMs: 50 });
    }
    this.#lanes.set(partition, lane);
    lane.size++;
    this.#waiting.adjust(bytes.length);
    lease?.retain();
    const verdict = isVerified ? undefined : this.#verify(unverified, lane, checkRecords);
    lane.last = Promise.all([verdict, lane.last]).then(([refusal]) => {
      this.#waiting.release(bytes.length);
      proceed(refusal);
      lease?.release();
      if (--lane.size === 0) this.#lanes.delete(partition);
    });
    return false;
  }

  /** Returns false if the batch is left to the thread. */
  #verifyInline(records: CompressedRecords): boolean {
    const { codecs, timers } = this.#options;
    const bound = inspectCompressed(records, codecs);
    const isSmall = records.bytes.length <= inlineBytesMax.compressed && bound <= inlineBytesMax.decompressed;
    if (!isSmall || this.#inlineBytes >= inlineBytesMax.decompressedPerTurn) return false;
    if (this.#inlineBytes === 0) timers.after(0, this.#renewAllowance);
    // A batch that fails is charged its bound.
    let spent = bound;
    try {
      spent = verifyCompressed(records, codecs);
    } finally {
      this.#inlineBytes += Math.max(1, spent);
    }
    return true;
  }

  readonly #renewAllowance = (): void => {
    this.#inlineBytes = 0;
  };

  async #verify(
    records: CompressedRecords | undefined,
    lane: Lane,
    checkRecords: (() => Promise<void>) | undefined,
  ): Promise<DomainError | undefined> {
    try {
      if (records !== undefined) await this.#options.inflater.verify(records, lane);
      await checkRecords?.();
      return undefined;
    } catch (error) {
      if (isDomainError(error)) return error;
      this.#options.logger.error({ reason: String(error) }, 'batch verification failed unexpectedly');
      return new DomainError('NOT_AVAILABLE', 'the broker could not verify the batch', { retryAfterMs: 100 });
    }
  }
}
