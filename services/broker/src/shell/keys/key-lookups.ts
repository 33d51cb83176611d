/**
 * Serves lookups by key on the leader, with the checks and errors of a READ_COMMITTED fetch. The ranges of a call are
 * searched in order, until its response is full or its time is over.
 */
import { type LookupResult, lookUp } from '@fleetmq/log';
import type { MetadataImage } from '@fleetmq/metadata';
import { UnreadableFrameError } from '@fleetmq/record';
import {
  type Clock,
  DomainError,
  isDomainError,
  type LimitLog,
  nextSlice,
  Semaphore,
  type Timers,
  type TopicId,
} from '@fleetmq/shared';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import { assertServable, BehindEnd, readableFrom } from '../../domain/fetch.ts';
import type { Continuation, KeyLookup, RangeRequest, RangeResult } from '../../wire/keys.ts';
import { EndCheck, type EndCheckOptions } from '../fetch/end-check.ts';
import { extentOf, mayFindLarge } from '../fetch/whole-log.ts';
import type { BrokerMetrics } from '../metrics.ts';
import type { Partitions } from '../partitions/partitions.ts';
import { CallBudget } from './call-budget.ts';
import type { KeyIndexes } from './key-indexes.ts';

export interface KeyLookupsOptions extends EndCheckOptions {
  readonly partitions: Partitions;
  readonly keyIndexes: KeyIndexes;
  readonly image: MetadataImage;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly limitLog: LimitLog;
  readonly metrics: Pick<BrokerMetrics, 'keyLookups'>;
  readonly assertServing: () => void;
}

const runningMax = 16;
const callsMax = 10_000;

export class KeyLookups {
  readonly #options: KeyLookupsOptions;
  readonly #calls = new Semaphore(runningMax);
  /** The size of a record is unknown until it has been read, so few calls at a time may find a large one. */
  readonly #largeCalls = new Semaphore(scaleToMemory(8, 1));
  #callCount = 0;

  constructor(options: KeyLookupsOptions) {
    this.#options = options;
  }

  /** Returns a result for each of the first ranges. Rejects with LIMIT_EXCEEDED if too many calls are waiting. */
  async lookUp(lookup: KeyLookup, signal?: AbortSignal): Promise<RangeResult[]> {
    if (this.#callCount >= callsMax) {
      throw this.#options.limitLog.refusal(`${callsMax} lookups by key are waiting`, { retryAfterMs: 100 }, {});
    }
    this.#callCount++;
    try {
      const run = (): Promise<RangeResult[]> => this.#calls.run(() => this.#lookUpRanges(lookup, signal), this, signal);
      const results = await (this.#mayFindLarge(lookup) ? this.#largeCalls.run(run, this, signal) : run());
      return await this.#withEndsChecked(lookup.topicId, results);
    } finally {
      this.#callCount--;
    }
  }

  #mayFindLarge({ topicId, ranges: [first] }: KeyLookup): boolean {
    const { image, partitions } = this.#options;
    const replica = partitions.byName(image.topicById(topicId as TopicId)?.name ?? '', first?.partition ?? 0);
    return mayFindLarge(replica);
  }

  async #lookUpRanges(lookup: KeyLookup, signal: AbortSignal | undefined): Promise<RangeResult[]> {
    const { clock, timers, metrics } = this.#options;
    const { maxBytes, omitsFrames } = lookup;
    const budget = new CallBudget({ clock, timers, calls: this.#calls, maxBytes, omitsFrames, signal });
    const results: RangeResult[] = [];
    for (const range of lookup.ranges) {
      if (results.length > 0) await nextSlice(timers);
      metrics.keyLookups.add();
      try {
        results.push(await this.#lookUpRange(lookup, range, budget));
      } catch (error) {
        if (!isDomainError(error)) throw error;
        const offsets = { reachedOffset: 0, logStartOffset: 0, endOffset: 0 };
        results.push({ partition: range.partition, error, records: [], continuation: undefined, ...offsets });
      }
      if (budget.isFull || budget.isLate()) break;
    }
    return results;
  }

  async #lookUpRange(lookup: KeyLookup, range: RangeRequest, budget: CallBudget): Promise<RangeResult> {
    const { partitions, keyIndexes, assertServing } = this.#options;
    const { keys, order, limit } = lookup;
    const { partition, continuation: position } = range;
    assertServing();
    const replica = partitions.leading(this.#nameOf(lookup.topicId), partition, 'internal');
    const { leader } = replica.state;
    if (leader === undefined)
      throw new DomainError('NOT_AVAILABLE', `a leader change is in progress for ${replica.name}`);
    assertServable(leader);
    const index = keyIndexes.of(replica);
    const isAscending = order === 'oldest-first';
    // A descending lookup keeps the end that it began with.
    const firstEnd = isAscending ? range.to : (position?.endOffset ?? range.to);
    const to = Math.min(range.to, firstEnd, index.source.stableEnd());
    const from = isAscending
      ? readableFrom(Math.max(range.from, position?.offset ?? 0), extentOf(replica), leader)
      : range.from;
    const mayHaveMarkers = replica.config.isErasable === true;
    const result = await lookUp(index, { keys, order, limit, from, to, mayHaveMarkers, position }, budget);
    return {
      partition,
      error: result.error,
      records: result.records,
      continuation: continuationOf(result, to),
      reachedOffset: order === 'newest-per-key' ? 0 : result.position.offset,
      logStartOffset: replica.startOffset,
      endOffset: to,
    };
  }

  #nameOf(topicId: string): string {
    const topic = this.#options.image.topicById(topicId as TopicId);
    if (topic !== undefined) return topic.name;
    throw new DomainError('TOPIC_NOT_FOUND', `this broker knows no topic with the ID ${topicId}`);
  }

  /** This runs outside the semaphore, because the controllers may be slow to respond. */
  async #withEndsChecked(topicId: string, results: RangeResult[]): Promise<RangeResult[]> {
    const check = new EndCheck(this.#options);
    const topic = this.#options.image.topicById(topicId as TopicId)?.name ?? '';
    for (const [index, result] of results.entries()) {
      const { partition, error } = result;
      if (!(error instanceof BehindEnd)) continue;
      results[index] = { ...result, error: (await check.doubt({ topic, partition }, error.leaderEpoch)) ?? error };
    }
    return results;
  }
}

function continuationOf({ position, isFinished, error }: LookupResult, endOffset: number): Continuation | undefined {
  const mayContinue = error === undefined ? !isFinished : error instanceof UnreadableFrameError;
  return mayContinue ? { ...position, endOffset } : undefined;
}
