/**
 * Fills the cache of blocks by fetching whole ranges of a log. This serves readers of every key,
 * and many readers that are just behind the end. It also counts the newest records of any key. Readers that need
 * the same range share one fetch.
 */
import { DomainError, nextSlice, Semaphore, StepMeter } from '@fleetmq/shared';
import { type Block, blockBytesMax, OpenBlock } from '../../../domain/keys/block.ts';
import { type FetchedLog, type Log, nameOfLog, readLog } from '../../follow/log-reads.ts';
import type { Borrower, CachedBlocks } from '../cached-blocks.ts';
import { keyedRecordsIn } from '../keyed-records.ts';

/** A read of values gets at least one batch. */
const valueBytes = 8 * 1024;
const loadsPerBroker = 4;
const fullForMs = 60_000;
const noValue = new Uint8Array(0);

export class LogScans {
  loadedBytes = 0;
  readonly #blocks: CachedBlocks;
  readonly #loads = new Map<string, { readonly block: Promise<Block>; readonly borrowers: Borrower[] }>();
  readonly #permits = new Map<number | undefined, Semaphore>();
  #fullUntilMs = Number.NEGATIVE_INFINITY;

  constructor(blocks: CachedBlocks) {
    this.#blocks = blocks;
  }

  /** Returns a block that has `offset`, and caches what else it has fetched before `end`. */
  async load(log: Log, offset: number, end: number, borrower: Borrower): Promise<Block> {
    const { upstreams } = this.#blocks.deps;
    const debtMs = this.#isFull ? borrower.charge(0) : 0;
    if (debtMs > 0) await upstreams.pause(Math.min(debtMs, fullForMs), borrower.signal);
    const scan = async (): Promise<Block> =>
      this.#blocks.finderOf(log)(offset) ?? this.#scan(log, offset, end, borrower);
    return await this.#share(log, `scan ${offset}`, borrower, scan);
  }

  /** Reads a few records with their values, without caching them. The block is empty at the end of the log. */
  readValues(log: Log, offset: number, borrower: Borrower): Promise<Block> {
    return this.#share(log, `values ${offset}`, borrower, async () => {
      const { upstreams, stopped: signal } = this.#blocks.deps;
      const block = new OpenBlock(offset, upstreams.clock.monotonicMs());
      const fetched = await readLog(upstreams, log, { offset, maxBytes: valueBytes, waitMs: 0, signal });
      this.loadedBytes += fetched.dataBytes;
      for (const record of keyedRecordsIn(fetched)) {
        if (block.bytes >= blockBytesMax / 8) return block;
        block.add(record);
      }
      fetched.release();
      block.to = fetched.nextOffset;
      return block;
    });
  }

  /** Reads which offsets before `end` have a record now. The block has no markers, keys or values, and is not cached. */
  async readOffsets(log: Log, offset: number, end: number, borrower: Borrower): Promise<Block> {
    const { upstreams } = this.#blocks.deps;
    borrower.signal.throwIfAborted();
    return await this.#share(log, `offsets ${offset} ${end}`, borrower, async () => {
      const block = new OpenBlock(offset, upstreams.clock.monotonicMs());
      const fetched = await this.#fetch(log, offset);
      const meter = new StepMeter();
      borrower.charge(fetched.dataBytes);
      for (const record of keyedRecordsIn(fetched)) {
        if (record.offset >= end) break;
        if (record.erased === undefined) block.add({ ...record, key: '', encoded: noValue });
        if (meter.add()) await nextSlice(upstreams.timers);
      }
      fetched.release();
      block.to = Math.min(fetched.nextOffset, end);
      return block;
    });
  }

  get #isFull(): boolean {
    return this.#blocks.deps.upstreams.clock.monotonicMs() < this.#fullUntilMs;
  }

  #share(log: Log, what: string, borrower: Borrower, read: () => Promise<Block>): Promise<Block> {
    const { upstreams } = this.#blocks.deps;
    const key = `${nameOfLog(upstreams, log)} ${what}`;
    const known = this.#loads.get(key);
    known?.borrowers.push(borrower);
    if (known !== undefined) return known.block;
    const leaderId = upstreams.image.partition(log.topicId, log.partition)?.leaderId;
    const permits = this.#permits.getOrInsertComputed(leaderId, () => new Semaphore(loadsPerBroker));
    const borrowers = [borrower];
    const job = async (): Promise<Block> => {
      try {
        if (borrowers.every(({ signal }) => signal.aborted)) throw borrower.signal.reason;
        return await read();
      } finally {
        this.#loads.delete(key);
      }
    };
    const block = permits.run(job, upstreams.image.topicByName(log.topic));
    this.#loads.set(key, { block, borrowers });
    return block;
  }

  async #scan(log: Log, offset: number, wantedEnd: number, borrower: Borrower): Promise<Block> {
    const { upstreams } = this.#blocks.deps;
    const name = nameOfLog(upstreams, log);
    const first = new OpenBlock(offset, upstreams.clock.monotonicMs());
    const fetched = await this.#fetch(log, offset);
    // The first reader of a topic that fits fills the cache for everyone, so it does not pay for that.
    if (this.#isFull) this.#chargeScan(log, fetched.dataBytes, borrower);
    const end = Math.min(fetched.nextOffset, wantedEnd, this.#blocks.cache.nextFrom(name, offset));
    let block = first;
    for (const record of keyedRecordsIn(fetched)) {
      if (record.offset >= end) break;
      block.add(record);
      if (block.bytes < blockBytesMax) continue;
      this.#add(name, block);
      block = new OpenBlock(block.to, first.readAtMs);
      await nextSlice(upstreams.timers);
    }
    fetched.release();
    block.to = end;
    this.#add(name, block);
    return this.#blocks.finderOf(log)(offset) ?? first;
  }

  async #fetch(log: Log, offset: number): Promise<FetchedLog> {
    const { upstreams, stopped: signal } = this.#blocks.deps;
    const fetched = await readLog(upstreams, log, { offset, maxBytes: blockBytesMax, waitMs: 0, signal });
    if (fetched.nextOffset === offset) throw new DomainError('NOT_AVAILABLE', 'the new leader is still catching up');
    this.loadedBytes += fetched.dataBytes;
    return fetched;
  }

  #add(name: string, block: OpenBlock): void {
    const hasEvicted = this.#blocks.add(name, block);
    if (hasEvicted) this.#fullUntilMs = this.#blocks.deps.upstreams.clock.monotonicMs() + fullForMs;
  }

  #chargeScan({ topic }: Log, bytes: number, borrower: Borrower): void {
    borrower.charge(bytes);
    const text = 'the key cache is full, so readers of keys scan the topic (see keys.cache-bytes)';
    this.#blocks.deps.limitLog.warn(text, { topic });
  }
}
