/**
 * Takes one partition's new records from its follower, for all subscribers of its keys. It adds each record to its open block, and
 * tells only that key's subscribers, which then read it from there. So nothing is queued per subscriber, and a slow one delays no other.
 */
import {
  assert,
  type DomainError,
  encodeTopicPartition,
  type KeySelection,
  nextSlice,
  StepMeter,
} from '@fleetmq/shared';
import { isErasable, valueAgeMaxMs } from '../../domain/cache-age.ts';
import { blockBytesMax, type KeyedRecord, OpenBlock } from '../../domain/keys/block.ts';
import type { SubscriberMap } from '../../domain/keys/subscriber-map.ts';
import type { Arrival, Follower, FollowerListener, Followers } from '../follow/followers.ts';
import { type Log, type LogRange, nameOfLog } from '../follow/log-reads.ts';
import type { KeyBlocks } from './key-blocks.ts';
import { keyedRecordsIn } from './keyed-records.ts';

export interface Subscriber {
  readonly selection: KeySelection;
  /** Present for an end user with a subject, whose keys are limited. */
  readonly owner?: string | undefined;
  /** The feed has added one of its records. */
  onRecord(partition: number, record: KeyedRecord): void;
  /** The feed is about to start at the end of the log, without reporting the records before that. */
  onRestart?(partition: number): void;
  /** The topic has grown, or is gone with this error. */
  onTopicChange?(error: DomainError | undefined): void;
}

interface FeedDeps {
  readonly blocks: KeyBlocks;
  readonly followers: Followers;
  readonly subscribers: SubscriberMap<Subscriber>;
  /** This feed's share of the memory for open blocks. */
  readonly tailBytesMax: () => number;
}

/** Other calls are served after this many records, or this many calls of subscribers. */
const perStep = { records: 256, visits: 16_384 };

export class KeyFeed implements FollowerListener {
  readonly log: Log;
  /** The encoded TopicPartition. */
  readonly place: Uint8Array;
  /** These are called once, after the next fetch or restart. */
  readonly waiters = new Set<() => void>();
  /** The newest records. Undefined until the leader has responded. */
  tail: OpenBlock | undefined;
  start = 0;
  /** Cached records before this offset may have been erased. */
  erasedBefore = 0;
  readonly #deps: FeedDeps;
  readonly #follower: Follower;
  /** The name of the log that `tail` was read from. */
  #logName = '';

  constructor(log: Log, deps: FeedDeps) {
    this.log = log;
    this.place = Uint8Array.from(encodeTopicPartition(log));
    this.#deps = deps;
    this.#follower = deps.followers.listen(log, this);
  }

  /** Why the last fetch failed. */
  get failure(): DomainError | undefined {
    return this.#follower.failure;
  }

  stop(): void {
    this.#follower.leave(this);
    if (this.tail !== undefined) this.#deps.blocks.add(this.#logName, this.tail);
  }

  onRestart({ start, end }: LogRange): void {
    const { upstreams } = this.#deps.blocks.deps;
    for (const subscriber of this.#deps.subscribers.all) subscriber.onRestart?.(this.log.partition);
    this.start = start;
    if (isErasable(upstreams.image, this.log.topic)) this.erasedBefore = end;
    this.#openBlock(end, nameOfLog(upstreams, this.log), upstreams.clock.monotonicMs());
    this.#wake();
  }

  async onArrival(arrival: Arrival): Promise<void> {
    const { blocks, subscribers, tailBytesMax } = this.#deps;
    const { logName, sentAtMs } = arrival;
    let { tail } = this;
    assert(tail?.to === arrival.from, 'a fetch continues the tail');
    // A long poll lasts up to the other half, so that a new subscriber can always use the values of the tail.
    const ageMaxMs = valueAgeMaxMs(blocks.deps.upstreams.image, this.log.topic) / 2;
    const isOld = logName !== this.#logName || tail.readAtMs < sentAtMs - ageMaxMs;
    if (isOld) tail = this.#openBlock(tail.to, logName, sentAtMs);
    this.start = arrival.logStartOffset;
    const meter = new StepMeter(perStep.records, perStep.visits);
    for (const record of keyedRecordsIn(arrival)) {
      if (tail.bytes >= Math.min(blockBytesMax, tailBytesMax())) {
        await nextSlice(blocks.deps.upstreams.timers);
        tail = this.#openBlock(tail.to, logName, sentAtMs);
      }
      tail.add(record);
      this.erasedBefore = Math.max(this.erasedBefore, record.erased?.toOffset ?? 0);
      let visits = 0;
      subscribers.forEachOf(record.key, (subscriber) => {
        subscriber.onRecord(this.log.partition, record);
        visits++;
      });
      if (meter.add(visits)) await nextSlice(blocks.deps.upstreams.timers);
    }
    tail.to = arrival.nextOffset;
    this.#wake();
  }

  #wake(): void {
    const waiters = [...this.waiters];
    this.waiters.clear();
    for (const wake of waiters) wake();
  }

  #openBlock(from: number, logName: string, readAtMs: number): OpenBlock {
    if (this.tail !== undefined) this.#deps.blocks.add(this.#logName, this.tail);
    this.#logName = logName;
    this.tail = new OpenBlock(from, readAtMs);
    return this.tail;
  }
}
