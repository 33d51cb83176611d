/**
 * Implements FetchBatch and Subscribe on top of the fetcher, and resolves where each partition of a call starts, from
 * its cursor or its start position.
 */

import { type CursorEntry, decodeCursor, encodeCursor, type ListenerName, type MetadataImage } from '@fleetmq/metadata';
import type { RawContext, RawMessage } from '@fleetmq/rpc';
import type { Rights } from '@fleetmq/security';
import { isThrottled, rightsOf } from '@fleetmq/security/gate';
import type { Claim } from '@fleetmq/shared';
import {
  assertSameTopic,
  type Checksum,
  type Clock,
  DomainError,
  isDomainError,
  type Relay,
  relaying,
  type Timers,
  type TopicId,
  type TopicPartitionName,
} from '@fleetmq/shared';
import { readsCommitted } from '../../domain/committed.ts';
import { assertPartitionCount, boundFetch, type FetchBounds } from '../../domain/fetch.ts';
import { locateTopic } from '../../domain/topics.ts';
import {
  type FetchBatchRequest,
  fetchMessage,
  type PartitionAnswer,
  type Position,
  type SubscribePartitionParams,
  type SubscribeRequest,
} from '../../wire/fetch.ts';
import type { EndCheck } from './end-check.ts';
import { type Fetcher, failedAnswer, isNews } from './fetcher.ts';
import type { ReaderAdmission } from './reader-admission.ts';
import {
  askOf,
  cursorEntry,
  runSubscription,
  type SubscriptionOptions,
  type SubscriptionStart,
} from './subscription.ts';

export interface ReadingOptions {
  readonly fetcher: Fetcher;
  readonly readerAdmission: ReaderAdmission;
  readonly image: MetadataImage;
  readonly listener: ListenerName;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly later: SubscriptionOptions['later'];
  readonly bounds: FetchBounds;
  /** Throws NOT_AVAILABLE before this broker has caught up with the metadata. */
  readonly assertServing: () => void;
  readonly onSent: (answers: readonly PartitionAnswer[]) => void;
  /** Returns the holder that a call's responses are accounted to (see MessageBudget). */
  readonly holderOf: (call: Pick<RawContext, 'connection'>) => object;
}

const heartbeatBounds = { defaultMs: 5_000, minMs: 100, maxMs: 30_000 } as const;
const maxAgeMaxMs = 30 * 60_000;

interface StartOptions {
  readonly rights: Rights;
  readonly isCommittedOnly: boolean;
  /** Whether an offset outside the log is clamped to the log's range. */
  readonly movesIntoLog: boolean;
}

/** The parts of a call's context that a read needs. */
export type ReadingCall = Pick<RawContext, 'connection' | 'deadlineMs' | 'draining' | 'adopt' | 'signal' | 'values'>;

export class Reading {
  readonly #options: ReadingOptions;

  constructor(options: ReadingOptions) {
    this.#options = options;
  }

  /** Serves FetchBatch, which reads all partitions of the topics from the cursor or the start position. */
  async fetchTopics(request: FetchBatchRequest, call: ReadingCall): Promise<RawMessage> {
    const { fetcher, listener, checksum, bounds, holderOf } = this.#options;
    const failed: PartitionAnswer[] = [];
    const rights = rightsOf(call);
    const targets = [...new Set(request.topics)].flatMap((topic) => this.#partitionsOf(topic, rights, failed));
    if (targets.length > 0) assertPartitionCount(targets.length, bounds.partitionsMax);
    const known = this.#knownPlaces(request.cursor);
    const isCommittedOnly = readsCommitted(request.isolationLevel);
    const starts = await this.#startsOf(
      targets.map((target) => ({ target, start: request.start, topicId: '' })),
      known,
      // One start position applies to many partitions, and some of them may not reach it.
      { rights, isCommittedOnly, movesIntoLog: true },
      failed,
    );
    const asks = starts.map(askOf);
    const want = boundFetch(request, call.deadlineMs, bounds);
    // Errors are reported without waiting.
    const waiting = failed.length > 0 ? { ...want, maxWaitMs: 0 } : want;
    const { acceptedCodecs } = request;
    const context = { listener, rights, isCommittedOnly, acceptedCodecs, holder: holderOf(call), signal: call.signal };
    const pass = await fetcher.fetch(asks, waiting, context, [call.signal, call.draining]);
    const news = pass.answers.filter(isNews);
    for (const [index, { nextOffset, error }] of pass.answers.entries()) {
      const entry = cursorEntry({ ...(starts[index] as SubscriptionStart), nextOffset });
      // Drop an offset that no longer exists, or the reader would be stuck on it. It restarts at the start position.
      if (error?.code === 'OFFSET_OUT_OF_RANGE') known.delete(placeOf(entry));
      else known.set(placeOf(entry), entry);
    }
    this.#options.onSent(news);
    call.adopt(pass.claim);
    return fetchMessage([...failed, ...news], encodeCursor(known.values(), checksum));
  }

  /** Serves a Subscribe call for explicitly listed partitions. */
  subscribe(request: SubscribeRequest, call: ReadingCall): AsyncIterableIterator<RawMessage> {
    return relaying((relay) => this.#subscribe(request, call, relay));
  }

  async *#subscribe(request: SubscribeRequest, call: ReadingCall, relay: Relay<RawMessage>): AsyncGenerator<undefined> {
    const { fetcher, readerAdmission, listener, checksum, clock, timers, later, bounds, onSent, holderOf } =
      this.#options;
    const failed: PartitionAnswer[] = [];
    const isCommittedOnly = readsCommitted(request.isolationLevel);
    const known = this.#knownPlaces(request.cursor);
    const rights = rightsOf(call);
    const how = { rights, isCommittedOnly, movesIntoLog: false };
    const starts = await this.#startsOf(request.partitions, known, how, failed);
    const { maxBytes } = boundFetch({ maxBytes: request.maxBytes, minBytes: 1, maxWaitMs: 0 }, undefined, bounds);
    const { defaultMs, minMs, maxMs } = heartbeatBounds;
    const heartbeatMs = Math.min(maxMs, Math.max(minMs, request.heartbeatMs || defaultMs));
    const maxAgeMs = Math.min(maxAgeMaxMs, request.maxAgeMs || maxAgeMaxMs);
    const { acceptedCodecs } = request;
    const context = { listener, rights, isCommittedOnly, acceptedCodecs, holder: holderOf(call) };
    const signals = [call.signal, call.draining];
    const adopt = (claim: Claim): void => call.adopt(claim);
    const rest = { fetcher, readerAdmission, checksum, clock, timers, later, signals, onSent, context, adopt };
    const options = { ...rest, starts, failed, maxBytes, heartbeatMs, maxAgeMs, isThrottled: () => isThrottled(call) };
    yield* relay(runSubscription(options));
  }

  #partitionsOf(topic: string, rights: Rights, failed: PartitionAnswer[]): TopicPartitionName[] {
    try {
      return this.#options.image
        .partitions(this.#topicIdOf(topic, rights))
        .map(({ partition }) => ({ topic, partition }));
    } catch (error) {
      if (!isDomainError(error)) throw error;
      failed.push(failedAnswer({ target: { topic, partition: 0 }, fetchOffset: 0 }, error));
      return [];
    }
  }

  #topicIdOf(topic: string, rights: Rights, partition?: number): TopicId {
    rights.require('READ', 'topic', topic, partition);
    this.#options.assertServing();
    return locateTopic(this.#options.image, topic).topicId;
  }

  #knownPlaces(cursor: Uint8Array): Map<string, CursorEntry> {
    const entries = cursor.length === 0 ? [] : decodeCursor(cursor, this.#options.checksum);
    return new Map(entries.map((entry) => [placeOf(entry), entry]));
  }

  /** Resolves each partition's start offset. Partitions that cannot be resolved are added to `failed`. */
  async #startsOf(
    wanted: readonly SubscribePartitionParams[],
    known: ReadonlyMap<string, CursorEntry>,
    how: StartOptions,
    failed: PartitionAnswer[],
  ): Promise<SubscriptionStart[]> {
    const seen = new Set<string>();
    for (const { target } of wanted) {
      const key = keyOf(target);
      if (seen.has(key)) throw new DomainError('INVALID_REQUEST', `${target.topic}-${target.partition} is named twice`);
      seen.add(key);
    }
    const check = this.#options.fetcher.newEndCheck();
    // The lookups run together, because one by time may wait for tiered storage.
    const lookups = wanted.map(async ({ target, start, topicId: knownId }) => {
      try {
        const topicId = this.#topicIdOf(target.topic, how.rights, target.partition);
        assertSameTopic(target.topic, knownId, topicId);
        const place = known.get(placeOf({ topicId, partition: target.partition }));
        return { target, topicId, nextOffset: place?.nextOffset ?? (await this.#offsetOf(target, start, how, check)) };
      } catch (error) {
        if (!isDomainError(error)) throw error;
        return failedAnswer({ target, fetchOffset: 0 }, error);
      }
    });
    const starts: SubscriptionStart[] = [];
    for (const result of await Promise.all(lookups)) {
      if ('error' in result) failed.push(result);
      else starts.push(result);
    }
    return starts;
  }

  async #offsetOf(
    target: TopicPartitionName,
    start: Position,
    { isCommittedOnly, movesIntoLog }: StartOptions,
    check: EndCheck,
  ): Promise<number> {
    if (start.kind === 'offset' && !movesIntoLog) return start.offset;
    const { fetcher, listener } = this.#options;
    return (await fetcher.locate(target, start, { listener, isCommittedOnly }, check)).offset;
  }
}

function keyOf({ topic, partition }: TopicPartitionName): string {
  return `${topic}\n${partition}`;
}

/** Uses the topic ID, because a topic that is recreated under the same name is a different topic. */
function placeOf({ topicId, partition }: Omit<CursorEntry, 'nextOffset'>): string {
  return `${topicId}:${partition}`;
}
