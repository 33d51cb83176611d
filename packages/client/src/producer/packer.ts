/**
 * Compresses and checksums closed batches: immediately, or on another thread if the codec supports that and the batch
 * is large enough. Batches can therefore become ready in any order, but their queue still sends them in the order they
 * were closed.
 *
 * A batch that is settled meanwhile (expired, or its producer closed) is skipped, and the result of its job is
 * discarded. A codec failure fails only its own batch, with UNKNOWN_ERROR or the codec's DomainError.
 *
 * At most `jobsMax` jobs run at once across all partitions. The rest wait in order, limited by the producer's budget. A
 * job that outlives its batch holds memory beyond that budget.
 */
import {
  type BuildOptions,
  type ClosedRecords,
  codecsOf,
  halveBatch,
  openBatch,
  type RecordView,
  viewRecords,
} from '@fleetmq/record';
import { type Checksum, DomainError, isDomainError, Ring } from '@fleetmq/shared';
import { describeThrown } from '../values/thrown.ts';
import type { Halves, PackedHalf, ProducerBatch } from './batch.ts';
import { recordBytesMax } from './record.ts';

export interface PackerOptions {
  readonly build: BuildOptions;
  readonly checksum: Checksum;
  /** Default 2. The thread pool is small and shared, and on two cores a third job would take CPU from the caller. */
  readonly jobsMax?: number;
}

interface Job {
  readonly batch: ProducerBatch;
  readonly onPacked: () => void;
}

export class Packer {
  readonly #options: PackerOptions;
  readonly #jobsMax: number;
  readonly #waiting: Ring<Job> = new Ring(2 ** 31);
  #running = 0;

  constructor(options: PackerOptions) {
    this.#options = options;
    this.#jobsMax = options.jobsMax ?? 2;
  }

  /** Packs a closed batch, and never throws. `onPacked` is called only if packing finishes asynchronously. */
  pack(batch: ProducerBatch, onPacked: () => void): void {
    const { checksum } = this.#options;
    const records = batch.records as ClosedRecords;
    const build = records.byteLength > recordBytesMax ? withoutCodec(this.#options.build) : this.#options.build;
    if (records.isWorthBackground(build)) {
      this.#waiting.push({ batch, onPacked });
      this.#startNext();
      return;
    }
    try {
      batch.packed(records.build(build, checksum));
    } catch (error) {
      batch.packed(this.#asFailure(error, records));
    }
  }

  /**
   * Splits a packed batch into two packed halves. Splits are rare, so this is synchronous. It returns undefined and
   * leaves the batch unchanged if it has a single record or the codec fails.
   */
  halve(batch: ProducerBatch): Halves | undefined {
    const { build, checksum } = this.#options;
    const pack = (records: ClosedRecords): PackedHalf => {
      return { built: records.build(build, checksum), recordCount: records.recordCount };
    };
    try {
      const halves = halveBatch(batch.bytes, build.codec && codecsOf(build.codec));
      return halves && batch.halve(pack(halves[0]), pack(halves[1]));
    } catch {
      return undefined;
    }
  }

  /** The records of a packed batch, or undefined if packing it failed or the codec fails now. */
  unpack(batch: ProducerBatch): RecordView[] | undefined {
    const { codec } = this.#options.build;
    try {
      return [...viewRecords(openBatch(batch.bytes, { codecs: codec ? codecsOf(codec) : codecsOf() }))];
    } catch {
      return undefined;
    }
  }

  #startNext(): void {
    while (this.#running < this.#jobsMax) {
      const job = this.#waiting.shift();
      if (job === undefined) return;
      const { records } = job.batch;
      if (records !== undefined) void this.#run(job, records);
    }
  }

  async #run({ batch, onPacked }: Job, records: ClosedRecords): Promise<void> {
    const { build, checksum } = this.#options;
    this.#running++;
    try {
      batch.packed(await records.buildInBackground(build, checksum));
    } catch (error) {
      batch.packed(this.#asFailure(error, records));
    }
    this.#running--;
    this.#startNext();
    onPacked();
  }

  #asFailure(error: unknown, records: ClosedRecords): DomainError {
    if (isDomainError(error)) return error;
    const codec = this.#options.build.codec?.name ?? 'no codec';
    const text = `${codec} could not compress a batch of ${records.byteLength} bytes: ${describeThrown(error)}`;
    return new DomainError('UNKNOWN_ERROR', text, { cause: error });
  }
}

/** A large record is stored uncompressed. */
function withoutCodec({ codec: _, ...plain }: BuildOptions): BuildOptions {
  return plain;
}
