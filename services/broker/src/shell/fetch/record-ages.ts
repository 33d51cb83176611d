/**
 * Finds how long ago the first record at or after an offset was appended, which is the lag in time of a group that has
 * committed that offset. It uses the leader's append time, so producers' clocks and event times do not matter.
 *
 * Transaction markers, aborted batches and compaction gaps are skipped: a consumer that has only those left has no lag.
 */
import { FrameCursor } from '@fleetmq/record';
import { type Checksum, type Clock, isDomainError, type Offset, Semaphore } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import { hideAborted } from '../../domain/committed.ts';
import type { Replica } from '../partitions/replica.ts';
import type { RemoteReader } from '../tiering/remote-reader.ts';
import { isRemote, readWhole } from './whole-log.ts';

/** Lookups must leave the disk to the consumers. */
const concurrentLookupsMax = 4;
/** A longer run of skipped batches ends the search, with the time of the last one. */
const skippedBytesMax = 4 * 1_048_576;
const readBytes = 256 * 1_024;
const cachedMax = 50_000;
/** The ages of other partitions wait for the same response. The read continues, so the next lookup finds its result. */
const storeWaitMs = 500;

export class RecordAges {
  readonly #wall: BoundedWall;
  readonly #checksum: Checksum;
  readonly #clock: Clock;
  readonly #remote: RemoteReader;
  readonly #lookups = new Semaphore(concurrentLookupsMax);
  /**
   * A group that has stopped is looked up at the same offsets again and again, and its records are rarely in memory.
   */
  readonly #appendTimes = new LRUCache<string, number>({
    // With `max`, the cache would allocate all its entries at once.
    maxSize: cachedMax,
    sizeCalculation: () => 1,
  });

  constructor(clock: Clock, checksum: Checksum, remote: RemoteReader) {
    this.#clock = clock;
    this.#remote = remote;
    this.#wall = new BoundedWall(clock);
    this.#checksum = checksum;
  }

  /**
   * Returns 0 if there is no committed record from `offset` on, and undefined if tiered storage does not return it
   * in time. Rejects with the log's errors or the signal's reason.
   */
  async ageMs(replica: Replica, offset: number, signal: AbortSignal): Promise<number | undefined> {
    if (offset >= replica.state.highWatermark) return 0;
    const key = keyOf(replica, offset);
    let appendTimeMs = this.#appendTimes.get(key);
    try {
      appendTimeMs ??= await this.#lookUp(replica, offset, signal);
    } catch (error) {
      if (isDomainError(error) && !signal.aborted && isRemote(replica, offset)) return undefined;
      throw error;
    }
    if (appendTimeMs === undefined) return 0;
    this.#appendTimes.set(key, appendTimeMs);
    return this.#since(appendTimeMs);
  }

  /** Like `ageMs`, but returns undefined instead of reading the log. */
  cachedAgeMs(replica: Replica, offset: number): number | undefined {
    const appendTimeMs = this.#appendTimes.get(keyOf(replica, offset));
    return appendTimeMs === undefined ? undefined : this.#since(appendTimeMs);
  }

  #since(appendTimeMs: number): number {
    return Math.max(0, this.#wall.latestMs() - appendTimeMs);
  }

  #lookUp(replica: Replica, offset: number, signal: AbortSignal): Promise<number | undefined> {
    const deadlineMs = this.#clock.monotonicMs() + storeWaitMs;
    return this.#lookups.run(async () => {
      signal.throwIfAborted();
      return this.#firstAppendTime(replica, offset, deadlineMs, signal);
    }, signal);
  }

  async #firstAppendTime(
    replica: Replica,
    offset: number,
    deadlineMs: number,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const call = { isCommittedOnly: true };
    const upTo = replica.state.highWatermark as Offset;
    let from = Math.max(offset, replica.startOffset) as Offset;
    for (let skippedBytes = 0; from < upTo;) {
      // The first batch is usually the one, and a read returns at least one.
      const request = { from, upTo, maxBytes: skippedBytes === 0 ? 1 : readBytes };
      let read = await readWhole(this.#remote, replica, request, call);
      if (read.error !== undefined) throw read.error;
      if (read.loading !== undefined) {
        const fromStore = () => this.#remote.wait(() => this.#remote.read(replica, request, call), deadlineMs);
        read = await this.#lookups.lend(fromStore, signal);
      }
      const cursor = new FrameCursor(hideAborted(read.bytes, read.aborted, this.#checksum));
      let isFound = false;
      while (!isFound && cursor.next() === 'frame') isFound = cursor.trailer.recordCount > 0;
      read.lease?.release();
      skippedBytes += read.bytes.length;
      if (isFound || skippedBytes > skippedBytesMax) return cursor.trailer.appendTimeMs;
      if (read.nextOffset <= from) break;
      from = read.nextOffset;
    }
    return undefined;
  }
}

/** Includes the log start, because deleting records changes which one comes first. */
function keyOf({ topicId, partition, state, startOffset }: Replica, offset: number): string {
  return `${topicId} ${partition} ${state.leaderEpoch} ${Math.max(offset, startOffset)}`;
}
