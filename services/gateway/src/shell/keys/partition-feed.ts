/**
 * Follows the end of one partition for all subscribers of its keys. It adds each record to its open block, and tells only that
 * key's subscribers, which then read it from there. So nothing is queued per subscriber, and a slow one delays no other.
 */
import { DomainError, encodeTopicPartition, isDomainError } from '@fleetmq/shared';
import type { KeySelection } from '@fleetmq/shared/internal';
import { OpenBlock } from '../../domain/keys/block.ts';
import type { SubscriberMap } from '../../domain/keys/subscriber-map.ts';
import { blockBytesMax, type KeyIndex } from './key-index.ts';
import { findRanges, isTransient, type Log, readLog } from './log-reads.ts';

export interface Subscriber {
  readonly selection: KeySelection;
  /** The feed has added one of its records. */
  onRecord(partition: number, offset: number): void;
  /** The feed is about to start at the end of the log, without reporting the records before that. */
  onRestart(partition: number): void;
  /** The topic has grown, or is gone with this error. */
  onTopicChange(error: DomainError | undefined): void;
}

interface FeedDeps {
  readonly index: KeyIndex;
  readonly subscribers: SubscriberMap<Subscriber>;
  /** This feed's share of the memory for open blocks. */
  readonly tailBytesMax: () => number;
}

/** Also how long a feed may take to learn that records were deleted. */
const pollMs = 10_000;

export class PartitionFeed {
  readonly log: Log;
  /** The encoded TopicPartition. */
  readonly place: Uint8Array;
  /** These are called once, after the next fetch. */
  readonly waiters = new Set<() => void>();
  /** The newest records. Undefined until the leader has responded. */
  tail: OpenBlock | undefined;
  start = 0;
  /** Why the last fetch failed. */
  failure: DomainError | undefined;
  readonly #deps: FeedDeps;
  /** The name in the index of the log that `tail` was read from. */
  #name: string;
  #polling = new AbortController();
  #isStopped = false;

  constructor(log: Log, deps: FeedDeps) {
    this.log = log;
    this.place = Uint8Array.from(encodeTopicPartition(log));
    this.#deps = deps;
    this.#name = deps.index.nameOf(log);
    void this.#follow();
  }

  /** Ends a poll at a former leader, which may never respond. */
  checkLeader(): void {
    if (this.#name !== this.#deps.index.nameOf(this.log)) this.#interrupt();
  }

  stop(): void {
    this.#isStopped = true;
    this.#interrupt();
  }

  #interrupt(): void {
    this.#polling.abort(new DomainError('NOT_AVAILABLE', 'the partition is changing its leader'));
  }

  async #follow(): Promise<void> {
    const { upstreams, logger } = this.#deps.index.deps;
    let mustRestart = true;
    for (let failures = 0; !this.#isStopped; ) {
      if (this.#polling.signal.aborted) this.#polling = new AbortController();
      try {
        if (mustRestart) await this.#restart();
        mustRestart = false;
        await this.#poll();
        this.failure = undefined;
        failures = 0;
      } catch (error) {
        if (!isDomainError(error)) logger.error({ err: error, ...this.log }, 'following a partition failed');
        this.failure = new DomainError('NOT_AVAILABLE', isDomainError(error) ? error.message : 'internal error');
        // Subscribers that need the skipped offsets read them themselves, and get this error.
        mustRestart ||= !isDomainError(error) || !isTransient(error);
        await upstreams.beforeRetry(++failures, pollMs, this.#polling.signal);
      }
    }
    if (this.tail !== undefined) this.#deps.index.add(this.#name, this.tail);
  }

  async #restart(): Promise<void> {
    const { index, subscribers } = this.#deps;
    for (const { start, end } of await findRanges(index.deps.upstreams, [this.log], this.#polling.signal)) {
      for (const subscriber of subscribers.all) subscriber.onRestart(this.log.partition);
      this.start = start;
      this.#openBlock(end);
    }
  }

  async #poll(): Promise<void> {
    const { index, subscribers, tailBytesMax } = this.#deps;
    const { log } = this;
    let tail = this.tail as OpenBlock;
    if (this.#name !== index.nameOf(log) || tail.readAtMs < index.oldestMs(log.topic)) tail = this.#openBlock(tail.to);
    const waitMs = this.failure === undefined ? pollMs : 0;
    const read = { offset: tail.to, maxBytes: blockBytesMax, waitMs, signal: this.#polling.signal };
    const { records, nextOffset, logStartOffset } = await readLog(index.deps.upstreams, log, read);
    this.start = logStartOffset;
    for (const record of records) {
      if (tail.bytes >= Math.min(blockBytesMax, tailBytesMax())) {
        await index.deps.nextTurn();
        tail = this.#openBlock(tail.to, this.#name);
      }
      tail.add(record);
      subscribers.forEachOf(record.key, (subscriber) => subscriber.onRecord(log.partition, record.offset));
    }
    tail.to = nextOffset;
    for (const wake of this.waiters) wake();
    this.waiters.clear();
  }

  #openBlock(from: number, name: string = this.#deps.index.nameOf(this.log)): OpenBlock {
    const { index } = this.#deps;
    if (this.tail !== undefined) index.add(this.#name, this.tail);
    this.#name = name;
    this.tail = new OpenBlock(from, index.deps.upstreams.clock.monotonicMs());
    return this.tail;
  }
}
