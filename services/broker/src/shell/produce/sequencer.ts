/**
 * Applies the rules of domain/sequencing.ts: it numbers the batches whose caller has not, and compares a batch with the stored one
 * that it may be a retry of. The stored batch is read from the log, so the comparison survives restarts and failovers, and a batch with
 * a new sequence number pays nothing for it.
 *
 * A batch waits only behind those of its own producer and partition, and keeps its order among them.
 */
import type { PartitionLog } from '@fleetmq/log';
import {
  batchOfFrame,
  type Codecs,
  hasSameRecords,
  openBatchInBackground,
  storedInflationLimits,
  type ValidatedBatch,
  withBaseSequence,
} from '@fleetmq/record';
import {
  type Checksum,
  DomainError,
  inSlices,
  isDomainError,
  type Lease,
  Semaphore,
  type Timers,
  toOffset,
} from '@fleetmq/shared';
import {
  firstOffsetOf,
  nextSequenceOf,
  reusedSequence,
  sequenceRuleOf,
  undecidableSequence,
  unnumberedCopy,
} from '../../domain/sequencing.ts';
import type { AppendRequest, Comparison } from './append-command.ts';
import { WaitingBatches } from './waiting-batches.ts';

export interface SequencerOptions {
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly timers: Timers;
}

export interface SequencedWrite {
  /** The partition's name. */
  readonly partition: string;
  readonly log: PartitionLog;
  readonly leaderEpoch: number;
  readonly ask: AppendRequest;
  readonly batch: ValidatedBatch;
  readonly lease: Lease | undefined;
  /** Called after a wait. It must append the batch again with the comparison, or refuse it with the error. */
  readonly proceed: (comparison: Comparison | DomainError) => void;
}

/** A comparison holds up to two decompressed batches in memory. */
const comparisonsMax = 2;
/** This exceeds the window of a ProduceStream. */
const waitingPerProducerMax = 4_096;

/** Both methods throw LIMIT_EXCEEDED if too much is waiting. */
export class Sequencer {
  readonly #options: SequencerOptions;
  readonly #waiting = new WaitingBatches('a comparison with earlier records', waitingPerProducerMax);
  readonly #turns = new Semaphore(comparisonsMax);

  constructor(options: SequencerOptions) {
    this.#options = options;
  }

  /**
   * Returns the batch with the sequence number that applies, which must be appended at once, or undefined if it has to wait.
   * Throws OUT_OF_ORDER_SEQUENCE if it could be either new or a retry.
   */
  number(write: SequencedWrite): ValidatedBatch | undefined {
    const { log, ask, batch } = write;
    const rule = sequenceRuleOf(ask, batch);
    if (rule === 'trusted' || rule === 'checked') return batch;
    const state = log.producerState(batch.producerId);
    const offset = rule === 'optional' ? firstOffsetOf(state, log.openTransactions(), batch) : undefined;
    const comparison = comparisonWith(offset, write);
    if (comparison === undefined && (offset !== undefined || this.#waiting.has(keyOf(write)))) {
      this.#wait(write, offset);
      return undefined;
    }
    if (comparison !== undefined && comparison.isSame === undefined) throw undecidableSequence(batch, state);
    if (comparison?.isSame && ask.isUnnumbered) throw unnumberedCopy(batch, state);
    const sequence = comparison?.isSame ? 0 : nextSequenceOf(state, batch);
    return sequence === batch.baseSequence ? batch : withBaseSequence(batch, sequence);
  }

  /**
   * Returns true if the batch is a retry of the one at `offset`, as the log has assumed, and false if it has to wait.
   * Throws OUT_OF_ORDER_SEQUENCE if it has other records.
   */
  confirmRetry(write: SequencedWrite, offset: number): boolean {
    const { log, ask, batch } = write;
    const rule = sequenceRuleOf(ask, batch);
    // The log compares the records of a batch that it recognizes by its idempotency key.
    if (batch.producerId === 0n || rule === 'trusted' || rule === 'assigned') return true;
    const comparison = comparisonWith(offset, write);
    // If the stored records are gone, only the sequence number is left, and that says that it is a retry.
    if (comparison?.isSame === false) throw reusedSequence(ask, batch, log.producerState(batch.producerId));
    if (comparison === undefined) this.#wait(write, offset);
    return comparison !== undefined;
  }

  /** Without an offset, the batch only waits for its turn. */
  #wait(write: SequencedWrite, offset: number | undefined): void {
    const { log, leaderEpoch, batch, lease, proceed } = write;
    this.#waiting.add<Comparison['isSame'] | DomainError>({
      key: keyOf(write),
      bytes: batch.bytes.length,
      lease,
      work: (owner) =>
        offset !== undefined && this.#turns.run(() => this.#compare(log, offset, batch), owner).catch(judgeFailure),
      proceed: (isSame) => proceed(isDomainError(isSame) ? isSame : { offset, leaderEpoch, isSame }),
    });
  }

  async #compare(log: PartitionLog, offset: number, batch: ValidatedBatch): Promise<Comparison['isSame']> {
    const { codecs, checksum, timers } = this.#options;
    const options = { codecs, limits: storedInflationLimits };
    const frame = await log.read({ from: toOffset(offset), upTo: log.endOffset, maxBytes: 1 });
    try {
      const stored = await openBatchInBackground(batchOfFrame(frame.bytes, checksum), options);
      // Compaction replaces batches that have lost all their records with a gap.
      if (stored.recordCount === 0) return undefined;
      const produced = await openBatchInBackground(batch.bytes, options);
      const isSame = await inSlices(timers, hasSameRecords(stored, produced));
      return isSame && stored.recordCount < produced.recordCount ? undefined : isSame;
    } finally {
      frame.lease?.release();
    }
  }
}

/** Returns undefined if the stored batch has been deleted or is corrupt. */
function judgeFailure(error: unknown): DomainError | undefined {
  if (!isDomainError(error)) throw error;
  if (['OFFSET_OUT_OF_RANGE', 'CORRUPT_LOG', 'CORRUPT_BATCH'].includes(error.code)) return undefined;
  const text = `the leader cannot read the records that this write may be a retry of: ${error.message}`;
  return new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100, cause: error });
}

/** Returns the write's comparison, unless the log may have another batch at that offset by now. */
function comparisonWith(
  offset: number | undefined,
  { ask: { comparison }, leaderEpoch }: SequencedWrite,
): Comparison | undefined {
  return comparison?.leaderEpoch === leaderEpoch && comparison.offset === offset ? comparison : undefined;
}

function keyOf({ partition, batch }: SequencedWrite): string {
  return `producer ${batch.producerId} of ${partition}`;
}
