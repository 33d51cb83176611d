/**
 * One subscription's position in one partition. A reader that is behind searches the blocks from its position on. One that has
 * caught up is *live*: its position is the feed's end, and costs nothing to move, until the feed reports one of its records.
 *
 * It never sends a cached value that was already too old when its subscription began, or that may have been erased since. It
 * reads such a record again from the leader, which no longer returns it if it has left the log.
 */

import { assert, DomainError, isDomainError } from '@fleetmq/shared';
import { type Block, type Match, OpenBlock } from '../../domain/keys/block.ts';
import type { LoadWindow } from '../../domain/keys/load-window.ts';
import { isTransient } from '../follow/log-reads.ts';
import type { Borrower } from './cached-blocks.ts';
import type { KeyBlocks } from './key-blocks.ts';
import type { KeyFeed } from './key-feed.ts';
import { bytesOf } from './loaded-blocks.ts';

export interface ReaderOwner extends Borrower {
  readonly blocks: KeyBlocks;
  readonly loads: LoadWindow<KeyReader>;
  /** Whether the block's values are recent enough for this subscription. */
  mayUse(block: Block): boolean;
  /** Makes the subscription call `read` again. */
  schedule(reader: KeyReader): void;
}

/** What is left for one response. */
export interface Allowance {
  bytes: number;
  blocks: number;
}

const retryMs = 1_000;
const arrivalsMax = 256;

export class KeyReader {
  readonly feed: KeyFeed;
  /** The position that the caller was last sent. */
  reported: number;
  /** Why the last load failed. Unless that is transient, the reader has ended. */
  failure: DomainError | undefined;
  readonly #owner: ReaderOwner;
  readonly #awaited: number;
  #next: number;
  #state: 'behind' | 'deferred' | 'loading' | 'live' = 'behind';
  /** Whether the log is known to reach the start offset. */
  #isInLog = false;
  /** The offsets of all its records since it was last live, unless there are too many. */
  #arrivals: number[] | undefined;
  #isClosed = false;
  #waiter: (() => void) | undefined;

  constructor(owner: ReaderOwner, feed: KeyFeed, offset: number, awaited: number) {
    this.#owner = owner;
    this.feed = feed;
    this.#next = offset;
    this.reported = offset;
    this.#awaited = awaited;
  }

  /** Every selected record before this offset has been read. */
  get position(): number {
    return this.#state === 'live' ? Math.max(this.#next, this.feed.tail?.to ?? 0) : this.#next;
  }

  get hasEnded(): boolean {
    return this.failure !== undefined && !isTransient(this.failure);
  }

  /** Whether the caller is waiting to learn of this position. */
  get isAwaited(): boolean {
    return this.reported < this.#awaited && this.position >= this.#awaited;
  }

  /** The feed has added one of its records. */
  onRecord(offset: number): void {
    const arrivals = this.#arrivals;
    // A record is reported once for each key and prefix that it matches.
    const isNew = arrivals !== undefined && offset >= this.#next && offset !== arrivals.at(-1);
    if (isNew && arrivals.push(offset) > arrivalsMax) this.#arrivals = undefined;
    this.#holdAt(offset);
  }

  /** The feed is about to skip records. */
  onRestart(): void {
    this.#arrivals = undefined;
    this.#holdAt(this.position);
  }

  /** Returns the next encoded records. It schedules itself when it may have more. */
  read(allowance: Allowance): Uint8Array[] {
    const records: Uint8Array[] = [];
    const { tail } = this.feed;
    if (this.#state === 'behind' && tail !== undefined && !this.hasEnded) this.#catchUp(tail, allowance, records);
    if (this.#state === 'live' && this.position < this.#awaited) {
      this.#waiter ??= () => this.#owner.schedule(this);
      this.feed.waiters.add(this.#waiter);
    }
    return records;
  }

  /** The owner's window may have capacity for its load now. */
  resume(): void {
    assert(this.#state === 'deferred', 'only a deferred reader of keys is resumed');
    this.#state = 'behind';
    this.#owner.schedule(this);
  }

  close(): void {
    this.#isClosed = true;
    this.#owner.blocks.loaded.delete(this);
    if (this.#waiter !== undefined) this.feed.waiters.delete(this.#waiter);
  }

  /** Stops following the feed's end at this offset, if it does. */
  #holdAt(offset: number): void {
    if (this.#state === 'live' && offset >= this.#next) {
      this.#next = offset;
      this.#state = 'behind';
    }
    this.#owner.schedule(this);
  }

  #catchUp(tail: OpenBlock, allowance: Allowance, records: Uint8Array[]): void {
    const owner = this.#owner;
    const { log, start } = this.feed;
    this.#isInLog ||= this.#next <= tail.to;
    const { loaded } = owner.blocks;
    // The leader decides whether an offset is out of range, because the feed may be behind.
    if (loaded.get(this) === undefined && (!this.#isInLog || this.#next < start)) {
      this.#load(() => owner.blocks.reload(log, this.#next, owner));
      return;
    }
    const find = this.#next < tail.from ? owner.blocks.finderOf(log) : undefined;
    while (this.#state === 'behind' && this.#next < tail.to && allowance.bytes > 0 && allowance.blocks-- > 0) {
      const block = loaded.get(this) ?? (this.#next >= tail.from ? tail : find?.(this.#next));
      if (block === undefined) this.#load(() => owner.blocks.load(log, this.#next, tail.from, owner));
      else this.#take(block, allowance, records);
    }
    if (this.#state !== 'behind') return;
    if (this.#next < tail.to) owner.schedule(this);
    else this.#goLive();
  }

  #goLive(): void {
    this.#state = 'live';
    this.#arrivals = [];
    this.#owner.blocks.loaded.delete(this);
  }

  #take(block: Block, allowance: Allowance, records: Uint8Array[]): void {
    const owner = this.#owner;
    assert(block.from <= this.#next, 'a reader of keys would skip the offsets before a block');
    const { loaded } = owner.blocks;
    const isLoaded = block === loaded.get(this);
    const isRecent = owner.mayUse(block);
    loaded.delete(this);
    for (const { offset, encoded } of this.#matchesIn(block)) {
      this.#next = offset;
      if (encoded === undefined || !isRecent || (!isLoaded && offset < this.feed.erasedBefore)) {
        this.#load(() => owner.blocks.reload(this.feed.log, offset, owner));
        return;
      }
      if (allowance.bytes <= 0) {
        // Only sealed blocks can be found again in the cache.
        if (isLoaded && block instanceof OpenBlock) loaded.set(this, block);
        return;
      }
      records.push(encoded);
      allowance.bytes -= encoded.length;
    }
    this.#next = block.to;
  }

  #matchesIn(block: Block): Match[] {
    const { tail } = this.feed;
    const arrivals = this.#arrivals;
    if (block !== tail || arrivals === undefined) return block.select(this.#owner.selection, this.#next);
    return tail.pick(arrivals.filter((offset) => offset >= this.#next));
  }

  /** A reader whose last load has failed is outside the window, so that it delays the others only once. */
  #load(load: () => Promise<Block>): void {
    if (this.failure !== undefined || this.#owner.loads.begin(this)) void this.#await(load());
    else this.#state = 'deferred';
  }

  async #await(load: Promise<Block>): Promise<void> {
    const { blocks, loads, signal } = this.#owner;
    const { upstreams, logger } = blocks.deps;
    assert(this.#state === 'behind', 'a reader of keys loads one block at a time, and only while it is behind');
    this.#state = 'loading';
    try {
      const block = await load;
      loads.end(this, bytesOf(block));
      if (!this.#isClosed) blocks.loaded.set(this, block);
      this.failure = undefined;
      // A new leader returns nothing until it has caught up.
      if (this.#isInLog && block.to === this.#next) await upstreams.pause(retryMs, signal);
      this.#isInLog = true;
    } catch (error) {
      loads.end(this, 0);
      if (!isDomainError(error)) logger.error({ err: error, ...this.feed.log }, 'reading keys failed');
      const cause = isDomainError(error) ? error : new DomainError('UNKNOWN_ERROR', 'internal error');
      this.failure = isTransient(cause) ? new DomainError('NOT_AVAILABLE', cause.message) : cause;
      if (isTransient(cause)) await upstreams.pause(retryMs, signal);
    }
    this.#state = 'behind';
    this.#owner.schedule(this);
  }
}
