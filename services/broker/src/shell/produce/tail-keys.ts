/**
 * Indexes the keys at the end of a leader's log, uncommitted records included, for appends with `unchanged_keys`. Only those
 * appends read the log, and they share what they have read. Other writes never wait for it.
 *
 * A window lasts for one leader epoch, in which an offset that has been read never gets another record (P6).
 */
import {
  attribute,
  type Codecs,
  erasureOf,
  FrameCursor,
  isGap,
  nextValidFrame,
  type OpenBatch,
  openBatch,
  viewRecords,
} from '@fleetmq/record';
import {
  type Checksum,
  type Clock,
  DomainError,
  LimitExceeded,
  type Logger,
  lruUser,
  type MemoryBudget,
  nextSlice,
  type Offset,
  Semaphore,
  type Timers,
  toLatin1,
} from '@fleetmq/shared';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import { LRUCache } from 'lru-cache';
import { KeyWindow } from '../../domain/key-window.ts';
import type { Replica } from '../partitions/replica.ts';

interface TailKeysOptions {
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly memoryBudget: MemoryBudget;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

interface Tail {
  readonly window: KeyWindow;
  readonly turns: Semaphore;
}

/** The decompressed bytes that one append has read, in all and in its current step. */
interface Work {
  bytes: number;
  turnBytes: number;
}

const mebibyte = 1_048_576;
const searchMax = { offsets: 500_000, bytes: 64 * mebibyte };
/** What a waiting append or an empty window costs. */
const overheadBytes = 2_048;
const warnEveryMs = 60_000;

export class TailKeys {
  readonly #options: TailKeysOptions;
  readonly #cacheBytes = scaleToMemory(64, 16) * mebibyte;
  readonly #waitingBytesMax = this.#cacheBytes / 2;
  readonly #windowBytesMax = this.#cacheBytes / 4;
  readonly #tails = new LRUCache<string, Tail>({
    maxSize: this.#cacheBytes,
    sizeCalculation: ({ window }) => overheadBytes + window.bytes,
  });
  #waitingBytes = 0;
  #nextWarningMs = Number.NEGATIVE_INFINITY;

  constructor(options: TailKeysOptions) {
    this.#options = options;
    options.memoryBudget.join('append-cache', lruUser(this.#tails));
  }

  /** Returns a window from `offset` to the log's end, or undefined until `extend` has read that. Throws OFFSET_OUT_OF_RANGE. */
  windowFrom(replica: Replica, offset: number): KeyWindow | undefined {
    const { startOffset, endOffset } = replica.openLog();
    if (offset === endOffset) return new KeyWindow(offset);
    const window = this.#tails.get(nameOf(replica))?.window;
    if (offset < Math.max(startOffset, endOffset - searchMax.offsets, window?.floor ?? 0)) {
      const text = `offset ${offset} is too far back to search for keys: read to the end of the partition, and try again`;
      throw this.#logged(replica, new DomainError('OFFSET_OUT_OF_RANGE', text));
    }
    return window !== undefined && window.from <= offset && window.to === endOffset ? window : undefined;
  }

  /** Reads what `windowFrom` lacks, and calls `retry` before the event loop can add more. `heldBytes` is the request's size. */
  async extend(replica: Replica, offset: number, heldBytes: number, retry: () => void): Promise<void> {
    if (this.#waitingBytes > this.#waitingBytesMax) {
      const text = 'too many appends are waiting for a search of their keys';
      throw this.#logged(replica, new LimitExceeded(text, { retryAfterMs: 50 }));
    }
    const name = nameOf(replica);
    const tail = this.#tails.get(name) ?? { window: new KeyWindow(offset), turns: new Semaphore(1) };
    this.#tails.set(name, tail);
    this.#waitingBytes += overheadBytes + heldBytes;
    try {
      await tail.turns.run(async () => {
        await this.#fill(replica, tail.window, offset);
        // The cache measures only a new value.
        this.#tails.set(name, { ...tail });
        retry();
      });
    } finally {
      this.#waitingBytes -= overheadBytes + heldBytes;
    }
  }

  async #fill(replica: Replica, window: KeyWindow, offset: number): Promise<void> {
    const log = replica.openLog();
    const work = { bytes: 0, turnBytes: 0 };
    // After a pause in such appends, most of what was written since is of no use.
    if (window.to < Math.max(log.startOffset, log.endOffset - searchMax.offsets)) window.raiseFloor(offset);
    for (let next = offset; offset >= window.floor && next < window.from;)
      next = await this.#read(replica, window, next, work);
    if (offset >= window.floor) window.from = Math.min(window.from, offset);
    while (offset >= window.floor && window.to < log.endOffset) {
      const next = await this.#read(replica, window, window.to, work);
      window.to = Math.max(window.to, next);
    }
  }

  /** Adds the next frames, and returns the offset after them. */
  async #read(replica: Replica, window: KeyWindow, from: number, work: Work): Promise<number> {
    const { codecs, checksum, timers } = this.#options;
    const log = replica.openLog();
    const stop = from < window.from ? window.from : log.endOffset;
    const { bytes, lease } = await log.read({ from: from as Offset, upTo: log.endOffset, maxBytes: mebibyte });
    let next = from;
    for (
      const cursor = new FrameCursor(bytes);
      next < stop && window.floor <= next && nextValidFrame(cursor, checksum);
    ) {
      const { baseOffset, endOffset } = cursor.trailer;
      const batch = isGap(cursor) ? undefined : openBatch(bytes.subarray(cursor.batchStart, cursor.end), { codecs });
      // Compaction may have removed a tombstone that the caller has not seen.
      if (batch === undefined || baseOffset > next || !addKeys(window, batch)) window.raiseFloor(endOffset);
      next = endOffset;
      work.bytes += batch?.bytes.length ?? 0;
      work.turnBytes += batch?.bytes.length ?? 0;
      if (work.bytes > searchMax.bytes) window.raiseFloor(log.endOffset);
      window.shrink(this.#windowBytesMax);
      if (work.turnBytes < mebibyte || next === log.endOffset) continue;
      work.turnBytes = 0;
      await nextSlice(timers);
    }
    lease?.release();
    if (next > from) return next;
    throw new DomainError('NOT_AVAILABLE', `offset ${from} of ${replica.name} cannot be read`);
  }

  #logged({ topic }: Replica, error: DomainError): DomainError {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs < this.#nextWarningMs) return error;
    this.#nextWarningMs = nowMs + warnEveryMs;
    this.#options.logger.info({ topic, reason: error.message }, 'an append with unchanged_keys has to be repeated');
    return error;
  }
}

/** Returns whether the batch still has all of its records. */
function addKeys(window: KeyWindow, batch: OpenBatch): boolean {
  // An update that is based on an erased value must conflict with the marker.
  const erasure = erasureOf(batch.header);
  if (erasure !== undefined) window.add(toLatin1(erasure.key), batch.baseOffset);
  if ((batch.header.attributes & attribute.control) !== 0) return true;
  for (const { key, offset } of viewRecords(batch)) if (key !== undefined) window.add(toLatin1(key), offset);
  return batch.recordCount === batch.endOffset - batch.baseOffset;
}

function nameOf({ topicId, name, state }: Replica): string {
  return `${topicId} ${name} ${state.leaderEpoch}`;
}
