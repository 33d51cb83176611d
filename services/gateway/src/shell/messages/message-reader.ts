/**
 * Reads for all Pull calls of a gateway, from its cache or with one fetch. The brokers blank out
 * aborted records. A partition that has just failed is left out for a while, so that it does not delay the others.
 */
import { create, toBinary } from '@bufbuild/protobuf';
import { FetchRequestSchema, IsolationLevel } from '@fleetmq/gen/client/consumer';
import type { CompressionType } from '@fleetmq/gen/common/types';
import { durationToProto } from '@fleetmq/metadata/wire';
import { type OpenBatch, openBatch } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { DomainError, isDomainError, type Logger, type TopicId, topicReplaced } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import { inTurn, type KnownPosition, type PullCursor } from '../../domain/messages/cursor.ts';
import type { MessageRun, Page } from '../../domain/messages/page.ts';
import { fetchBounds, readFetch, readFetchResult } from '../../wire/fetch.ts';
import { encodeRun } from '../../wire/messages/message-run.ts';
import { fetchPartitions } from '../fetch/fetch-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { idle, leaderFailure, type MessageContext, within } from './calls.ts';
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

interface ReaderLimits {
  readonly cacheBytes: number;
  /** Further calls wait without polling the brokers, whose connections other calls need too. */
  readonly pollsMax: number;
}

const restMs = 3_000;
const fetchMarginMs = 3_000;
const warningEveryMs = 60_000;
/** Limits the time that one fetch decompresses on the event loop. The remaining partitions are fetched again. */
const openedBytesMax = 4 * 1024 * 1024;
const runBytesMin = 16 * 1024;

export class MessageReader {
  readonly #upstreams: Upstreams;
  readonly #logger: Logger;
  readonly #limits: ReaderLimits;
  readonly #cache: RunCache;
  readonly #resting = new LRUCache<string, { readonly error: DomainError; readonly untilMs: number }>({ max: 10_000 });
  #polls = 0;
  #nextWarningMs = Number.NEGATIVE_INFINITY;

  constructor(upstreams: Upstreams, logger: Logger, limits: ReaderLimits) {
    this.#upstreams = upstreams;
    this.#logger = logger;
    this.#limits = limits;
    this.#cache = new RunCache(limits.cacheBytes, upstreams.clock);
  }

  /** Fills the page from the partitions in turn. It waits up to `waitMs` if none has anything. */
  async read(read: Read, waitMs: number): Promise<void> {
    const { page } = read;
    const positions = inTurn(read.cursor);
    let fetched: ReadonlyMap<KnownPosition, MessageRun> | undefined;
    for (const [index, position] of positions.entries()) {
      const key = this.#keyOf(read, position);
      while (!page.isFull) {
        const run = this.#cache.find(key, position.offset);
        if (run === undefined) break;
        page.take(run, position);
      }
      if (page.isFull) return;
      fetched ??= await this.#fetchMissing(read, positions.slice(index), page.isEmpty ? waitMs : 0);
      const run = fetched.get(position);
      if (run !== undefined && position.offset < run.to) page.take(run, position);
    }
    if (positions.length === 0) await idle(this.#upstreams, waitMs, read.context);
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
      return error === undefined;
    });
    let waitMs = missing.length < positions.length ? 0 : wantedMs;
    // A failed partition may recover meanwhile.
    if (readable.length < missing.length) waitMs = Math.min(waitMs, 500);
    const isPoll = waitMs > 0 && readable.length > 0 && this.#admitPoll();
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
    // The runs of all partitions must fit in the cache together, because they take turns.
    const partitionCount = this.#upstreams.image.topicByName(topic)?.partitionCount ?? 1;
    const share = Math.floor(this.#limits.cacheBytes / 4 / partitionCount);
    const partitionMaxBytes = Math.max(runBytesMin, Math.min(share, fetchBounds.bytesDefault));
    const request = create(FetchRequestSchema, {
      clientId,
      partitions: positions.map(({ partition, offset }) => ({
        topicPartition: { topic, partition },
        fetchOffset: BigInt(offset),
        partitionMaxBytes,
      })),
      maxWait: durationToProto(Math.ceil(waitMs)),
      isolationLevel: IsolationLevel.READ_COMMITTED,
      acceptedCodecs: [...nodeCodecs.keys()] as CompressionType[],
    });
    const params = readFetch(toBinary(FetchRequestSchema, request), {
      ...fetchBounds,
      partitionsMax: positions.length,
    });
    const context = within(read.context, waitMs + fetchMarginMs);
    const { results, release } = await fetchPartitions(this.#upstreams, params, context, 0);
    if (this.#upstreams.image.topicByName(topic)?.topicId !== cursor.topicId) throw topicReplaced(topic);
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
        const run = encodeRun(result, { partition, from, asText, open, bytesMax: 2 * partitionMaxBytes });
        this.#cache.add(key, run);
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

  /** The leader epoch is part of it, because an unclean election can give an offset another record. */
  #keyOf({ cursor: { topicId }, asText }: Read, { partition }: KnownPosition): string {
    return `${topicId} ${partition} ${this.#upstreams.image.partition(topicId as TopicId, partition)?.leaderEpoch} ${asText}`;
  }

  #knownFailure(read: Read, position: KnownPosition): DomainError | undefined {
    const rest = this.#resting.get(restKeyOf(this.#keyOf(read, position), read.cursor, position.offset));
    if (rest !== undefined && rest.untilMs > this.#upstreams.clock.monotonicMs()) return rest.error;
    return leaderFailure(this.#upstreams, read.cursor.topic, position.partition);
  }

  #admitPoll(): boolean {
    if (this.#polls < this.#limits.pollsMax) {
      this.#polls++;
      return true;
    }
    const nowMs = this.#upstreams.clock.monotonicMs();
    if (nowMs >= this.#nextWarningMs) {
      this.#nextWarningMs = nowMs + warningEveryMs;
      this.#logger.warn(
        { polls: this.#polls },
        'half of limits.calls-per-broker is in use, so further Pull calls see new messages only after their wait',
      );
    }
    return false;
  }
}

/** A failure may come from the caller's own short deadline, so it holds back only that reader. */
function restKeyOf(key: string, { memberId }: PullCursor, offset: number): string {
  return `${key} ${memberId} ${offset}`;
}
