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
import type { BatchInflater } from '../fetch/inflater.ts';
import { WaitingBatches } from './waiting-batches.ts';

export interface VerificationQueueOptions {
  readonly codecs: Codecs;
  readonly inflater: Pick<BatchInflater, 'verify'>;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Receives undefined if the batch may be appended now. */
type Proceed = (refusal: DomainError | undefined) => void;

/** What the event loop verifies itself, because a handoff would cost about as much as the work. */
const inlineBytesMax = { compressed: 4 * 1024, decompressed: 64 * 1024, decompressedPerTurn: 256 * 1024 };
const waitingPerPartitionMax = 1_000;

export class VerificationQueue {
  readonly #options: VerificationQueueOptions;
  readonly #waiting = new WaitingBatches('verification', waitingPerPartitionMax);
  #inlineBytes = 0;

  constructor(options: VerificationQueueOptions) {
    this.#options = options;
  }

  /** Whether a batch needs `admit` even without a check of its records. */
  concerns(partition: string, { compressed }: ValidatedBatch): boolean {
    return compressed !== undefined || this.#waiting.has(partition);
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
    if (isVerified && !this.#waiting.has(partition)) return true;
    const work = (owner: object): Promise<DomainError | undefined> | undefined =>
      isVerified ? undefined : this.#verify(unverified, owner, checkRecords);
    this.#waiting.add({ key: partition, bytes: bytes.length, lease, work, proceed });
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
    owner: object,
    checkRecords: (() => Promise<void>) | undefined,
  ): Promise<DomainError | undefined> {
    try {
      if (records !== undefined) await this.#options.inflater.verify(records, owner);
      await checkRecords?.();
      return undefined;
    } catch (error) {
      if (isDomainError(error)) return error;
      this.#options.logger.error({ reason: String(error) }, 'batch verification failed unexpectedly');
      return new DomainError('NOT_AVAILABLE', 'the broker could not verify the batch', { retryAfterMs: 100 });
    }
  }
}
