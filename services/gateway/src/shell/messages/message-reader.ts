/**
 * Reads for all Pull calls of a gateway, from its cache or with one fetch. The brokers blank out
 * aborted records. A partition that has just failed is left out for a while, so that it does not delay the others.
 */

import { IsolationLevel } from '@fleetmq/gen/client/consumer';
import { type OpenBatch, openBatch } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { isScoped } from '@fleetmq/security';
import { rightsOf } from '@fleetmq/security/gate';
import {
  atOnce,
  DomainError,
  inSlices,
  isDomainError,
  type LimitLog,
  type MemoryBudget,
  type TopicId,
  whenAborted,
} from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import type { GatewayConfig } from '../../config.ts';
import { runExpiryMs } from '../../domain/cache-age.ts';
import { callsOf } from '../../domain/call-shares.ts';
import { inTurn, type KnownPosition, type PullCursor } from '../../domain/messages/cursor.ts';
import { type MessageRun, nextMessageOf, type Page } from '../../domain/messages/page.ts';
import { fetchBounds, fetchParamsOf, readFetchResult } from '../../wire/fetch.ts';
import { encodeRun } from '../../wire/messages/message-run.ts';
import { oversizedError } from '../../wire/oversized-result.ts';
import { fetchPartitions } from '../fetch/fetch-calls.ts';
import type { Arrival, Followers } from '../follow/followers.ts';
import { type Log, nameOfLog } from '../follow/log-reads.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { idle, leaderFailure, type MessageContext, within } from './calls.ts';
import { Crowd } from './crowd.ts';
import { RunCache } from './run-cache.ts';

export interface Read {
  /** Its positions move past the messages that are added to `page`. */
  readonly cursor: PullCursor;
  readonly page: Page;
  /** Receives the error of each partition that cannot be read. */
  readonly failures: Map<number, DomainError>;
  readonly asText: boolean;
  readonly clientId: string;
  readonly context: MessageContext;
}

interface ReaderDeps {
  readonly upstreams: Upstreams;
  readonly followers: Followers;
  readonly memoryBudget: MemoryBudget;
  readonly limitLog: LimitLog;
  readonly config: GatewayConfig;
}

/** A call's own poll covers all its partitions, which is cheaper while there are few calls. */
const ownPollsMax = 16;
/** An idle member's own polls cost about as many calls as following this many partitions. */
const followersPerPoll = 4;
/** How soon a waiting call looks again at a partition that has failed. */
const recheckMs = 500;
const restMs = 3_000;
const fetchMarginMs = 3_000;
/** Limits how much one fetch decompresses. The remaining partitions are fetched again. */
const openedBytesMax = 4 * 1024 * 1024;
const binaryGrpc = /^application\/grpc(\+proto)?$/;
const runBytesMin = 16 * 1024;

export class MessageReader {
  readonly #upstreams: Upstreams;
  readonly #limitLog: LimitLog;
  readonly #config: GatewayConfig;
  readonly #cache: RunCache;
  readonly #resting = new LRUCache<string, { readonly error: DomainError; readonly untilMs: number }>({ max: 10_000 });
  readonly #crowd: Crowd;
  #polls = 0;

  constructor({ upstreams, followers, memoryBudget, limitLog, config }: ReaderDeps) {
    this.#upstreams = upstreams;
    this.#limitLog = limitLog;
    this.#config = config;
    this.#cache = new RunCache(config.pull['cache-bytes'], upstreams.clock, memoryBudget);
    this.#crowd = new Crowd(followers, (log, arrival, asText) => this.#cacheArrival(log, arrival, asText));
  }

  /** Fills the page from the partitions in turn. It waits up to `waitMs` if none has anything. In a crowd, the cache is enough. */
  async read(read: Read, waitMs: number, isInCrowd = false): Promise<void> {
    const { page } = read;
    const positions = inTurn(read.cursor);
    let fetched: ReadonlyMap<KnownPosition, MessageRun> | undefined;
    for (const [index, position] of positions.entries()) {
      const key = this.#keyOf(read, position);
      while (!page.isFull) {
        const run = this.#cache.find(key, position.offset);
        if (run === undefined || !isStillAllowed(read, position)) break;
        if (!this.#take(read, run, position)) break;
      }
      if (page.isFull) return;
      if (isInCrowd && !page.isEmpty && fetched === undefined) continue;
      fetched ??= await this.#fetchMissing(read, positions.slice(index), page.isEmpty ? waitMs : 0);
      const run = fetched.get(position);
      if (run !== undefined && position.offset < run.to) this.#take(read, run, position);
    }
    if (positions.length === 0) await idle(this.#upstreams, waitMs, read.context);
  }

  /**
   * If many calls are waiting, this waits on the partitions' followers until there may be something to read. Otherwise it returns false at
   * once, and the caller waits in `read`.
   */
  async waitInCrowd(read: Read, waitMs: number): Promise<boolean> {
    return this.isCrowded && (await this.#waitOnFollowers(read, waitMs, Number.POSITIVE_INFINITY));
  }

  get isCrowded(): boolean {
    return this.#polls >= ownPollsMax;
  }

  /** Waits for an idle member, and takes no messages. Returns false if there is nothing to read, or if the signal aborts. */
  async wait(read: Read, waitMs: number): Promise<boolean> {
    const { signal } = read.context;
    const addedMax = this.isCrowded ? Number.POSITIVE_INFINITY : followersPerPoll * (this.#polls + 1);
    if (await this.#waitOnFollowers(read, waitMs, addedMax)) return !signal.aborted;
    const positions = inTurn(read.cursor);
    if (this.#isAnyCached(read, positions)) return true;
    const failures = new Map<number, DomainError>();
    try {
      const runs = await this.#fetchMissing({ ...read, failures }, positions, waitMs);
      return runs.size > 0 || failures.size > 0;
    } catch (error) {
      if (signal.aborted) return false;
      throw error;
    }
  }

  /** Returns false, and records why, if no response could carry the next message. Only gRPC has a limit that a record can reach. */
  #take({ cursor, page, failures, context }: Read, run: MessageRun, position: KnownPosition): boolean {
    const bytesMax = this.#config.limits['message-bytes'];
    if (run.bytes.length > bytesMax && binaryGrpc.test(context.header('content-type') ?? '')) {
      const { offset, bytes } = nextMessageOf(run, position.offset);
      if (bytes > bytesMax) {
        const name = { topic: cursor.topic, partition: position.partition };
        failures.set(position.partition, oversizedError(name, offset, offset + 1, bytes));
        return false;
      }
    }
    page.take(run, position);
    return true;
  }

  #isAnyCached(read: Read, positions: readonly KnownPosition[]): boolean {
    return positions.some((each) => this.#cache.find(this.#keyOf(read, each), each.offset) !== undefined);
  }

  /** Returns false at once if that is not possible, or would take more than `addedMax` new followers. */
  async #waitOnFollowers(read: Read, waitMs: number, addedMax: number): Promise<boolean> {
    if (waitMs <= 0 || read.context.draining.aborted) return false;
    const positions = inTurn(read.cursor).filter((position) => this.#knownFailure(read, position) === undefined);
    if (this.#isAnyCached(read, positions)) return true;
    const places = positions.map((position) => this.#crowd.placeOf(logOf(read, position), position.offset));
    if (places.includes('behind')) return true;
    const added = positions.filter((position) => !this.#crowd.has(logOf(read, position))).length;
    if (added > addedMax) return false;
    if (places.includes('unknown') || this.#polls + this.#crowd.size + added > this.#pollsMax(read)) return false;
    const limitMs = positions.length < read.cursor.positions.length ? Math.min(waitMs, recheckMs) : waitMs;
    await this.#upstreams.pause(limitMs, read.context.signal, (wake) => {
      const waiter = { asText: read.asText, wake };
      const stops = positions.map((position) => this.#crowd.join(logOf(read, position), position.offset, waiter));
      stops.push(whenAborted(read.context.draining, wake));
      return () => {
        for (const stop of stops) stop();
      };
    });
    return true;
  }

  /** `read` checks each caller before it takes anything from the cache. */
  #cacheArrival({ topic, partition }: Log, arrival: Arrival, asText: boolean): void {
    const { from, logName, sentAtMs } = arrival;
    const open = (bytes: Uint8Array): OpenBatch => openBatch(bytes, { codecs: nodeCodecs });
    try {
      const run = atOnce(encodeRun(arrival, { partition, from, asText, open, bytesMax: 2 * this.#runBytes(topic) }));
      this.#cache.add(`${logName} ${asText}`, run, this.#expiryOf(topic, sentAtMs));
    } catch (error) {
      // Each call then fetches the batch itself, and reports this error.
      if (!isDomainError(error)) throw error;
    }
  }

  #expiryOf(topic: string, sentAtMs: number): number {
    const { image, clock } = this.#upstreams;
    return runExpiryMs(image, topic, sentAtMs, clock.monotonicMs());
  }

  /** The runs of all partitions must fit in the cache together, because they take turns. */
  #runBytes(topic: string): number {
    const partitionCount = this.#upstreams.image.topicByName(topic)?.partitionCount ?? 1;
    const share = Math.floor(this.#config.pull['cache-bytes'] / 4 / partitionCount);
    return Math.max(runBytesMin, Math.min(share, fetchBounds.bytesDefault));
  }

  async #fetchMissing(
    read: Read,
    positions: readonly KnownPosition[],
    wantedMs: number,
  ): Promise<ReadonlyMap<KnownPosition, MessageRun>> {
    const missing = positions.filter((each) => this.#cache.find(this.#keyOf(read, each), each.offset) === undefined);
    const readable = missing.filter((position) => {
      const error = this.#knownFailure(read, position);
      if (error !== undefined) read.failures.set(position.partition, error);
      const isQuiet = wantedMs === 0 && this.#crowd.waitsAt(logOf(read, position), position.offset);
      return error === undefined && !isQuiet;
    });
    let waitMs = missing.length < positions.length ? 0 : wantedMs;
    if (readable.length < missing.length) waitMs = Math.min(waitMs, recheckMs);
    const isPoll = waitMs > 0 && readable.length > 0 && this.#admitPoll(read);
    try {
      const runs = readable.length === 0 ? new Map() : await this.#fetch(read, readable, isPoll ? waitMs : 0);
      if (!isPoll && runs.size === 0) await idle(this.#upstreams, waitMs, read.context);
      return runs;
    } finally {
      if (isPoll) this.#polls--;
    }
  }

  async #fetch(
    read: Read,
    positions: readonly KnownPosition[],
    waitMs: number,
  ): Promise<Map<KnownPosition, MessageRun>> {
    const { cursor, clientId, asText } = read;
    const { topic } = cursor;
    const keys = positions.map((position) => this.#keyOf(read, position));
    const partitionMaxBytes = this.#runBytes(topic);
    const params = fetchParamsOf({
      clientId,
      partitions: positions.map(({ partition, offset }) => ({ topic, partition, offset, maxBytes: partitionMaxBytes })),
      maxWaitMs: waitMs,
      isolationLevel: IsolationLevel.READ_COMMITTED,
      acceptedCodecs: [...nodeCodecs.keys()],
    });
    const context = within(read.context, waitMs + fetchMarginMs);
    const sentAtMs = this.#upstreams.clock.monotonicMs();
    const { results, release } = await fetchPartitions(this.#upstreams, params, context, 0);
    const expiresAtMs = this.#expiryOf(topic, sentAtMs);
    const location = this.#upstreams.locate({ topic, partition: 0 }, cursor.topicId);
    if (location.kind === 'missing') throw location.error;
    const runs = new Map<KnownPosition, MessageRun>();
    let openedBytes = 0;
    const open = (bytes: Uint8Array): OpenBatch => {
      const batch = openBatch(bytes, { codecs: nodeCodecs });
      openedBytes += batch.end - batch.start;
      return batch;
    };
    for (const [index, position] of positions.entries()) {
      const { partition, offset: from } = position;
      const key = keys[index] as string;
      try {
        const result = readFetchResult(results[index] as Uint8Array);
        if (result.code !== 'OK') throw new DomainError(result.code, result.message);
        if (result.nextOffset <= from || openedBytes >= openedBytesMax) continue;
        const steps = encodeRun(result, { partition, from, asText, open, bytesMax: 2 * partitionMaxBytes });
        const encoding = inSlices(this.#upstreams.timers, steps);
        const run = encoding instanceof Promise ? await encoding : encoding;
        this.#cache.add(key, run, expiresAtMs);
        runs.set(position, run);
      } catch (error) {
        if (!isDomainError(error)) throw error;
        read.failures.set(partition, error);
        const untilMs = this.#upstreams.clock.monotonicMs() + restMs;
        if (error.retriable) this.#resting.set(restKeyOf(key, cursor, from), { error, untilMs });
      }
    }
    release();
    return runs;
  }

  #keyOf(read: Read, position: KnownPosition): string {
    return `${nameOfLog(this.#upstreams, logOf(read, position))} ${read.asText}`;
  }

  #knownFailure(read: Read, position: KnownPosition): DomainError | undefined {
    const rest = this.#resting.get(restKeyOf(this.#keyOf(read, position), read.cursor, position.offset));
    if (rest !== undefined && rest.untilMs > this.#upstreams.clock.monotonicMs()) return rest.error;
    return leaderFailure(this.#upstreams, read.cursor.topic, position.partition);
  }

  /** Further calls wait without polling the brokers, whose connections other calls need too. */
  #pollsMax({ context }: Read): number {
    return callsOf('pullPolls', this.#config.limits, isScoped(rightsOf(context)));
  }

  #admitPoll(read: Read): boolean {
    if (this.#polls + this.#crowd.size < this.#pollsMax(read)) {
      this.#polls++;
      return true;
    }
    this.#limitLog.warn(
      'Pull has used its share of limits.calls-per-broker, so further calls see new messages only after their wait',
      { polls: this.#polls },
    );
    return false;
  }
}

/** No broker sees a read from the cache, and the caller may have lost its permission while it waited. Records any denial. */
function isStillAllowed({ cursor, context, failures }: Read, { partition }: KnownPosition): boolean {
  const denial = rightsOf(context).denial('READ', 'topic', cursor.topic, partition);
  if (denial !== undefined) failures.set(partition, denial);
  return denial === undefined;
}

function logOf({ cursor: { topic, topicId } }: Read, { partition }: KnownPosition): Log {
  return { topic, topicId: topicId as TopicId, partition };
}

/** A failure may come from the caller's own short deadline, so it holds back only that reader. */
function restKeyOf(key: string, { memberId }: PullCursor, offset: number): string {
  return `${key} ${memberId} ${offset}`;
}
