/**
 * Writes the objects of one broker in one round. Each full chunk is an object of its own, and the remaining frames
 * (stored record batches) of all partitions share one object, the tail. The number of requests therefore depends on the
 * bytes, and not on the partitions: if 1,000 partitions have one small record each, the round writes a single tail.
 *
 * A partition's position advances only after the object with its frames has been stored.
 */
import type { PartitionLog } from '@fleetmq/log';
import { readTrailer } from '@fleetmq/record';
import { assert, type Clock, type DomainError, isDomainError } from '@fleetmq/shared';
import { lastChecksumOf } from '../../../domain/backup/last-frame.ts';
import { formatChunk, formatStamp, type Stamp } from '../../../domain/backup/names.ts';
import {
  afterBaseChunk,
  afterChunk,
  afterTail,
  type ChunkLimits,
  type Position,
  type Uploaded,
} from '../../../domain/backup/position.ts';
import type { Replica } from '../../partitions/replica.ts';
import type { Archive } from '../../store/archive.ts';
import { addFingerprint, type Run, readRun } from '../../store/runs.ts';

export interface UploadResult {
  position: Position;
  problem: string;
  diverged: boolean;
  storeFailed: boolean;
}

/** Returns the result of an upload that has not stored anything. */
export function unchanged(position: Position, problem = ''): UploadResult {
  return { position, problem, diverged: false, storeFailed: false };
}

/**
 * The upload of one partition in this round. `result.position` covers only the frames that are already in the store.
 */
export interface Job {
  readonly replica: Replica;
  readonly log: PartitionLog;
  readonly leaderEpoch: number;
  readonly limits: ChunkLimits;
  /** The replica's `cleanTimeMs` at the moment when the position got its `startOffset`. */
  readonly cleanTimeMs: number | undefined;
  readonly result: UploadResult;
}

interface BatchOptions {
  readonly archive: Archive;
  readonly stamp: Stamp;
  readonly localId: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly objectBytes: number;
}

export class UploadBatch {
  readonly #options: BatchOptions;
  #tail: { readonly result: UploadResult; readonly run: Run }[] = [];
  #tailBytes = 0;
  #tails = 0;
  /**
   * The store's first failure. The remaining partitions fail with it at once, instead of each waiting for a timeout.
   */
  #storeFailure: DomainError | undefined;

  constructor(options: BatchOptions) {
    this.#options = options;
  }

  /**
   * Runs a step of a partition's upload. If the step fails, it records the error in the result instead of rejecting.
   */
  async attempt(result: UploadResult, step: () => Promise<void>): Promise<void> {
    try {
      if (this.#storeFailure !== undefined) throw this.#storeFailure;
      await step();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (error.code === 'BACKUP_STORE_FAILED' || this.#options.signal.aborted) this.#storeFailure = error;
      result.problem = error.message;
      result.storeFailed = error.code === 'BACKUP_STORE_FAILED';
    }
  }

  /**
   * Uploads the partition up to `targetOffset`, for as long as the round has time. It writes a chunk whenever the
   * frames since the last chunk reach the size or the age limit, and adds the rest to the tail.
   */
  async catchUp(job: Job, targetOffset: number, hasTime: () => boolean): Promise<void> {
    const { log, limits, result } = job;
    while (hasTime()) {
      const { series, endOffset, chunkEndOffset, tailBytes, tailTimeMs } = result.position;
      const isOld = tailBytes > 0 && Math.abs(this.#options.clock.wallMs() - tailTimeMs) >= limits.ageMs;
      if (endOffset >= targetOffset && !isOld) return;
      const room = Math.max(1, limits.bytes - tailBytes);
      // A topic with small segments has a lower chunk limit. A backlog is still read up to the full object size, so
      // that it does not cost one request per segment.
      const bytesMin = Math.max(room, this.#options.objectBytes - tailBytes);
      const run = await readRun(job, series, endOffset, targetOffset, bytesMin);
      if (run.bytes < room && !isOld && log.compactedOffset <= chunkEndOffset)
        return await this.#addToTail(result, run);
      // If records have been deleted since the round began, the chunk starts after them.
      const startOffset = Math.min(Math.max(result.position.startOffset, log.startOffset), endOffset);
      const earlier = await readRun(job, series, Math.max(chunkEndOffset, startOffset), endOffset);
      const uploaded = await this.#writeChunk(earlier, run);
      const { lastChecksum } = result.position;
      result.position = afterChunk(
        { ...result.position, startOffset },
        uploaded ?? { endOffset, bytes: 0, lastChecksum },
      );
    }
  }

  async writeBaseChunk(job: Job): Promise<void> {
    const { result } = job;
    const { nextBaseSeries, nextBaseOffset, nextBaseEndOffset, startOffset } = result.position;
    const from = Math.max(nextBaseOffset, startOffset);
    const run = await readRun(job, nextBaseSeries, from, nextBaseEndOffset, this.#options.objectBytes);
    const uploaded = await this.#writeChunk(run);
    result.position = afterBaseChunk(result.position, uploaded ?? { endOffset: nextBaseEndOffset, bytes: 0 });
  }

  async flushTail(): Promise<void> {
    const { archive, stamp, localId, clock, signal } = this.#options;
    const entries = this.#tail;
    this.#tail = [];
    this.#tailBytes = 0;
    if (entries.length === 0) return;
    const key = archive.keyOf('tails', formatStamp(stamp, localId, this.#tails++));
    const parts = entries.flatMap(({ run }) => run.parts);
    const written = this.#storeFailure === undefined ? archive.writeParts(() => key, parts, signal) : undefined;
    await Promise.all(
      entries.map(({ result, run }) =>
        this.attempt(result, async () => {
          await written;
          result.position = afterTail(result.position, release(run), stamp.round, Math.floor(clock.wallMs()));
        }),
      ),
    );
  }

  async #addToTail(result: UploadResult, run: Run): Promise<void> {
    this.#tail.push({ result, run });
    this.#tailBytes += run.bytes;
    if (this.#tailBytes >= this.#options.objectBytes) await this.flushTail();
  }

  /**
   * Writes the runs, which are consecutive frames read from the log, as one chunk. It writes nothing and returns
   * undefined if all their records have been deleted.
   */
  async #writeChunk(...runs: Run[]): Promise<Uploaded | undefined> {
    const { archive, stamp, signal } = this.#options;
    const parts = runs.flatMap((run) => run.parts);
    const [first, last] = [parts[0], parts.at(-1)];
    if (first === undefined || last === undefined) return undefined;
    const name = { ...first, ...stamp, endOffset: last.endOffset };
    const keyFor = (size: number): string => archive.keyOf('chunks', formatChunk({ ...name, size }));
    const fingerprint = parts.reduce((sum, { frames }) => addFingerprint(sum, frames), 0);
    await archive.writeParts(keyFor, parts, signal, fingerprint);
    return release({
      parts,
      leases: runs.flatMap((run) => run.leases),
      bytes: runs.reduce((sum, run) => sum + run.bytes, 0),
    });
  }
}

/**
 * Frees the memory of an uploaded run of frames, and returns its end offset, size and last checksum. The run must not
 * be empty.
 */
function release({ parts, leases, bytes }: Run): Uploaded {
  const last = parts.at(-1);
  assert(last !== undefined, 'the backup uploaded a run without frames');
  const { endOffset } = readTrailer(last.frames);
  const lastChecksum = lastChecksumOf(last.frames);
  for (const lease of leases) lease?.release();
  return { endOffset, bytes, lastChecksum };
}
