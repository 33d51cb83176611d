/**
 * Decompresses batches on worker threads. A few kilobytes can become 4 MiB with two million fields to check, which
 * would stall every other client if it ran on the event loop.
 *
 * One thread verifies produced batches. Another, at low priority, serves readers that lack a batch's codec, so that
 * readers cannot delay writes. Each thread starts with its first job. If it dies, its jobs fail with NOT_AVAILABLE and
 * the next job starts a new one.
 */

import type { Worker } from 'node:worker_threads';
import { type CompressedRecords, type InflationLimits, UnreadableFrameError } from '@fleetmq/record';
import {
  CountedLease,
  DomainError,
  type ErrorName,
  type Lease,
  LimitExceeded,
  type Logger,
  Semaphore,
} from '@fleetmq/shared';
import { startThread } from '@fleetmq/shared/node';

export type InflationJob =
  | ({ readonly kind: 'verify' } & CompressedRecords)
  | {
      readonly kind: 'inflate';
      readonly bytes: Uint8Array;
      /** The IDs of the codecs that the reader accepts. */
      readonly accepted: readonly number[];
      readonly limits: InflationLimits;
      readonly answerBytesMax: number;
    };

export type InflationResult =
  | { readonly kind: 'done'; readonly inflated?: Inflated }
  | { readonly kind: 'refused'; readonly code: ErrorName; readonly message: string }
  | { readonly kind: 'unreadable'; readonly code: ErrorName; readonly message: string; readonly resumeOffset: number }
  | { readonly kind: 'failed'; readonly message: string };

export interface ThreadOptions {
  readonly isLowPriority: boolean;
}

/** The result of `inflateFrames`. */
export interface Inflated {
  readonly bytes: Uint8Array;
  readonly frames: number;
  /** Releasing it frees `bytes`. */
  readonly lease?: Lease | undefined;
}

/**
 * The input of a method must not change until its promise settles. Both reject with NOT_AVAILABLE if the job is lost.
 */
export interface BatchInflater {
  /** The number of `inflate` calls that are waiting or running. */
  readonly size: number;
  /** Runs `inflateFrames`. Also rejects with LIMIT_EXCEEDED if too many calls are waiting. */
  inflate(bytes: Uint8Array, accepted: Iterable<number>, answerBytesMax: number): Promise<Inflated>;
  /** Runs `verifyCompressed`. Waiting calls of different owners take turns, and the caller limits their number. */
  verify(records: CompressedRecords, owner: object): Promise<void>;
}

export interface InflaterOptions {
  readonly limits: InflationLimits;
  /** The number of `inflate` calls that may wait. */
  readonly waitingMax: number;
  readonly logger: Logger;
}

/**
 * Enough to keep the thread busy while the event loop is. A newcomer waits for at most this many jobs, plus one per
 * owner.
 */
const verificationsInFlight = 16;

export class Inflater implements BatchInflater, AsyncDisposable {
  readonly #options: InflaterOptions;
  readonly #reading: InflationThread;
  readonly #verifying: InflationThread;
  #size = 0;

  constructor(options: InflaterOptions) {
    this.#options = options;
    this.#reading = new InflationThread({ isLowPriority: true }, 1, options.logger);
    this.#verifying = new InflationThread({ isLowPriority: false }, verificationsInFlight, options.logger);
  }

  get size(): number {
    return this.#size;
  }

  async inflate(bytes: Uint8Array, accepted: Iterable<number>, answerBytesMax: number): Promise<Inflated> {
    const { waitingMax, limits } = this.#options;
    if (this.#size > waitingMax) {
      const text = `${waitingMax} reads are waiting for decompression (see limits.inflations-waiting); retry, or list the batches' codec in accepted_codecs`;
      throw new LimitExceeded(text, { retryAfterMs: 100, setting: 'limits.inflations-waiting' });
    }
    this.#size++;
    try {
      const job = { kind: 'inflate', bytes, accepted: [...accepted], limits, answerBytesMax } as const;
      const inflated = (await this.#reading.run(job, this)) as Inflated;
      // Frees the memory on release instead of at the next garbage collection.
      const free = (): void => void (inflated.bytes.buffer as ArrayBuffer).transfer(0);
      return { ...inflated, lease: new CountedLease(inflated.bytes, free) };
    } finally {
      this.#size--;
    }
  }

  async verify(records: CompressedRecords, owner: object): Promise<void> {
    await this.#verifying.run({ kind: 'verify', ...records }, owner);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#reading.close(), this.#verifying.close()]);
  }
}

/** Limits the thread's heap. Decompressed bytes are allocated outside it. */
const resourceLimits = { maxOldGenerationSizeMb: 128, maxYoungGenerationSizeMb: 4 };

class InflationThread {
  readonly #options: ThreadOptions;
  readonly #turns: Semaphore;
  readonly #logger: Logger;
  /** The jobs that the worker has received, in order. */
  readonly #inFlight: PromiseWithResolvers<Inflated | undefined>[] = [];
  #worker: Worker | undefined;
  #isClosed = false;

  constructor(options: ThreadOptions, inFlightMax: number, logger: Logger) {
    this.#options = options;
    this.#turns = new Semaphore(inFlightMax);
    this.#logger = logger;
  }

  run(job: InflationJob, owner: object): Promise<Inflated | undefined> {
    return this.#turns.run(() => this.#post(job), owner);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const worker = this.#worker;
    this.#lose(shuttingDown());
    await worker?.terminate();
  }

  #post(job: InflationJob): Promise<Inflated | undefined> {
    if (this.#isClosed) throw shuttingDown();
    this.#worker ??= this.#start();
    // The input is borrowed, so it cannot be transferred, and cloning a view would copy its whole buffer.
    const bytes = new Uint8Array(job.bytes);
    this.#worker.postMessage({ ...job, bytes }, [bytes.buffer]);
    const pending = Promise.withResolvers<Inflated | undefined>();
    this.#inFlight.push(pending);
    return pending.promise;
  }

  #start(): Worker {
    const url = new URL('./inflation-thread.ts', import.meta.url);
    const worker = startThread(url, { resourceLimits, workerData: this.#options });
    worker.unref();
    worker.on('message', (result: InflationResult) => {
      // A late result of a dead worker must not settle a job of its successor.
      if (this.#worker === worker) this.#settle(result);
    });
    const onEnd = (reason: unknown): void => {
      if (this.#worker !== worker) return;
      this.#logger.error({ reason: String(reason) }, 'decompression thread exited');
      this.#lose(new DomainError('NOT_AVAILABLE', "the broker's decompression thread exited", { retryAfterMs: 100 }));
    };
    worker.on('error', onEnd);
    worker.on('exit', onEnd);
    return worker;
  }

  #settle(result: InflationResult): void {
    const pending = this.#inFlight.shift();
    if (result.kind === 'done') pending?.resolve(result.inflated);
    else if (result.kind === 'refused') pending?.reject(new DomainError(result.code, result.message));
    else if (result.kind === 'failed') pending?.reject(new Error(result.message));
    else pending?.reject(new UnreadableFrameError(result.code, result.message, result.resumeOffset));
  }

  #lose(error: DomainError): void {
    this.#worker = undefined;
    for (const { reject } of this.#inFlight.splice(0)) reject(error);
  }
}

function shuttingDown(): DomainError {
  return new DomainError('SHUTTING_DOWN', 'the broker is stopping');
}
