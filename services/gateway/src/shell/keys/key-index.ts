/**
 * The index that all readers of keys share: blocks of each log, loaded when somebody first needs them. It is only a cache, so
 * whatever does not fit is read again, and a reader never gets less than the log has.
 * The blocks of a compacted topic expire, for the reason that `cache-age.ts` gives.
 */

import { DomainError, type Logger, Semaphore, type TopicId } from '@fleetmq/shared';
import type { KeySelection, LimitLog } from '@fleetmq/shared/internal';
import { cacheAgeMaxMs } from '../../domain/cache-age.ts';
import { type Block, OpenBlock, SealedBlock } from '../../domain/keys/block.ts';
import { BlockCache } from '../../domain/keys/block-cache.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { type Log, readLog } from './log-reads.ts';

export interface KeyIndexDeps {
  readonly upstreams: Upstreams;
  readonly logger: Logger;
  readonly limitLog: LimitLog;
  readonly cacheBytes: number;
  /** Resolves after other calls have had a turn. */
  readonly nextTurn: () => Promise<void>;
  readonly stopped: AbortSignal;
}

/** The call that needs a block. */
export interface Borrower {
  readonly signal: AbortSignal;
  /** Adds to the caller's consume quota, and returns how long it must wait. */
  readonly charge: (bytes: number) => number;
}

export const blockBytesMax = 1024 * 1024;
/** A lookup gets at least one batch. */
const lookupBytes = 8 * 1024;
const loadsPerBroker = 4;
/** After this long, pages stop getting values that compaction has removed. */
const compactedAgeMaxMs = 3_600_000;
const fullForMs = 60_000;

export class KeyIndex {
  readonly deps: KeyIndexDeps;
  /** The bytes that were fetched for readers that are behind. */
  loadedBytes = 0;
  readonly #cache: BlockCache;
  readonly #loads = new Map<string, { readonly block: Promise<Block>; readonly borrowers: Borrower[] }>();
  readonly #permits = new Map<number | undefined, Semaphore>();
  #fullUntilMs = Number.NEGATIVE_INFINITY;

  constructor(deps: KeyIndexDeps) {
    this.deps = deps;
    this.#cache = new BlockCache(deps.cacheBytes);
  }

  get bytes(): number {
    return this.#cache.bytes;
  }

  /** The leader epoch is part of it, because an unclean election can give an offset another record. */
  nameOf({ topicId, partition }: Pick<Log, 'topicId' | 'partition'>): string {
    return `${topicId} ${partition} ${this.deps.upstreams.image.partition(topicId, partition)?.leaderEpoch}`;
  }

  /** The monotonic time before which this topic's blocks are too old. */
  oldestMs(topic: string): number {
    const { image, clock } = this.deps.upstreams;
    const ageMaxMs = cacheAgeMaxMs(image, topic);
    if (ageMaxMs === Number.POSITIVE_INFINITY) return Number.NEGATIVE_INFINITY;
    return clock.monotonicMs() - Math.min(compactedAgeMaxMs, ageMaxMs);
  }

  /** Returns a lookup of the log's cached blocks. It is valid until the next `await`. */
  finderOf(log: Log): (offset: number) => Block | undefined {
    const [name, oldestMs] = [this.nameOf(log), this.oldestMs(log.topic)];
    return (offset) => this.#cache.find(name, offset, oldestMs);
  }

  add(name: string, block: OpenBlock): void {
    if (block.to > block.from && this.#cache.add(name, new SealedBlock(block)))
      this.#fullUntilMs = this.deps.upstreams.clock.monotonicMs() + fullForMs;
  }

  /** Drops the blocks of deleted topics, of earlier leaders, and before the logs' known start offsets. */
  prune(startOf: (topicId: TopicId, partition: number) => number): void {
    this.#cache.prune((name, { to }) => {
      const [topicId, number] = name.split(' ') as [TopicId, string];
      const partition = Number(number);
      return name !== this.nameOf({ topicId, partition }) || to <= startOf(topicId, partition);
    });
  }

  /** Returns a block that has `offset`, and indexes what else it has fetched before `end`. */
  async load(log: Log, offset: number, end: number, borrower: Borrower): Promise<Block> {
    const { upstreams } = this.deps;
    const debtMs = this.#isFull ? borrower.charge(0) : 0;
    if (debtMs > 0) await upstreams.pause(Math.min(debtMs, fullForMs), borrower.signal);
    const scan = async (): Promise<Block> => this.finderOf(log)(offset) ?? this.#scan(log, offset, end, borrower);
    return await this.#share(log, `scan ${offset}`, borrower, scan);
  }

  /** Reads a few records with their values, without indexing them. The block is empty at the end of the log. */
  lookUp(log: Log, offset: number, borrower: Borrower): Promise<Block> {
    return this.#share(log, `lookup ${offset}`, borrower, async () => {
      const { upstreams, stopped: signal } = this.deps;
      const block = new OpenBlock(offset, upstreams.clock.monotonicMs());
      const fetched = await readLog(upstreams, log, { offset, maxBytes: lookupBytes, waitMs: 0, signal });
      this.loadedBytes += fetched.dataBytes;
      for (const record of fetched.records) {
        if (block.bytes >= blockBytesMax / 8) return block;
        block.add(record);
      }
      block.to = fetched.nextOffset;
      return block;
    });
  }

  get #isFull(): boolean {
    return this.deps.upstreams.clock.monotonicMs() < this.#fullUntilMs;
  }

  #share(log: Log, what: string, borrower: Borrower, read: () => Promise<Block>): Promise<Block> {
    const key = `${this.nameOf(log)} ${what}`;
    const known = this.#loads.get(key);
    known?.borrowers.push(borrower);
    if (known !== undefined) return known.block;
    const { image } = this.deps.upstreams;
    const leaderId = image.partition(log.topicId, log.partition)?.leaderId;
    const permits = this.#permits.get(leaderId) ?? new Semaphore(loadsPerBroker);
    this.#permits.set(leaderId, permits);
    const borrowers = [borrower];
    const job = async (): Promise<Block> => {
      try {
        if (borrowers.every(({ signal }) => signal.aborted)) throw borrower.signal.reason;
        return await read();
      } finally {
        this.#loads.delete(key);
      }
    };
    const block = permits.run(job, image.topicByName(log.topic));
    this.#loads.set(key, { block, borrowers });
    return block;
  }

  async #scan(log: Log, offset: number, wantedEnd: number, borrower: Borrower): Promise<Block> {
    const { upstreams, nextTurn, stopped: signal } = this.deps;
    const name = this.nameOf(log);
    const first = new OpenBlock(offset, upstreams.clock.monotonicMs());
    const fetched = await readLog(upstreams, log, { offset, maxBytes: blockBytesMax, waitMs: 0, signal });
    if (fetched.nextOffset === offset) throw new DomainError('NOT_AVAILABLE', 'the new leader is still catching up');
    this.loadedBytes += fetched.dataBytes;
    // The first reader of a topic that fits builds the index for everyone, so it does not pay for that.
    if (this.#isFull) this.#chargeScan(log, fetched.dataBytes, borrower);
    const end = Math.min(fetched.nextOffset, wantedEnd, this.#cache.nextFrom(name, offset));
    let block = first;
    for (const record of fetched.records) {
      if (record.offset >= end) break;
      block.add(record);
      if (block.bytes < blockBytesMax) continue;
      this.add(name, block);
      block = new OpenBlock(block.to, first.readAtMs);
      await nextTurn();
    }
    block.to = end;
    this.add(name, block);
    return this.finderOf(log)(offset) ?? first;
  }

  #chargeScan({ topic }: Log, bytes: number, borrower: Borrower): void {
    borrower.charge(bytes);
    this.deps.limitLog.warn('the key index is full, so readers of keys scan the topic (see keys.cache-bytes)', {
      topic,
    });
  }
}

/** How many blocks a call may search before others get a turn, which takes about a millisecond. */
export function blocksPerTurn({ keys, prefixes }: KeySelection): number {
  return Math.ceil(1_000 / (3 + keys.size + prefixes.length));
}
