/**
 * Sends batches to their leaders. It groups the batches that are due into requests, reports each response to the
 * partition's window, and settles the batches. The window alone decides what may be retried.
 *
 * A drain visits the queues that `schedule.ts` says are due, and never awaits, so it sees a consistent state. A batch
 * is settled exactly once: written, refused, expired, or split. A broker refuses a whole batch for one bad record, so
 * such a batch is split until that record fails alone (as KIP-126 does for batches that are too large).
 *
 * It limits the open requests per destination and the bytes per request. A request carries at most one batch of each
 * partition, because the server treats its entries as independent.
 */

import { DomainError, type ErrorName, formatTopicPartition, isGone } from '@fleetmq/shared';
import { isOutcomeUnknown } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { unroutable } from '../rpc/offsets.ts';
import { retryDelayMs } from '../rpc/retry.ts';
import type { Acks } from './acks.ts';
import type { BatchPosition, ProducerBatch } from './batch.ts';
import type { ProducerPorts } from './deps.ts';
import { type Destination, Destinations } from './destinations.ts';
import type { Identities } from './identity.ts';
import type { RetryReport } from './options.ts';
import type { PartitionQueue } from './partition-queue.ts';
import { type CarriedRequest, Part, RequestDispatcher } from './request-dispatcher.ts';
import { SendSchedule } from './schedule.ts';
import { finalError } from './window.ts';

export interface SenderOptions {
  readonly clientId: string;
  /** Undefined outside a transaction. */
  readonly transactionalId: string | undefined;
  readonly acks: Acks;
  readonly idempotent: boolean;
  readonly requestTimeoutMs: number;
  readonly requestBytes: number;
  readonly requestsMax: number;
  /** Whether batches skip their linger time when their server is idle, as in Nagle's algorithm, or `pace.ts` says so. */
  readonly sendsWhenIdle: boolean;
}

export interface SenderDeps {
  readonly ports: ProducerPorts;
  readonly metadata: Metadata;
  readonly identities: Identities;
  /** Whether callers are waiting for buffer space, in which case batches skip their linger time. */
  readonly isPressed: () => boolean;
  readonly onSettled: (batch: ProducerBatch, result: BatchPosition | DomainError) => void;
  readonly onRetry: ((report: RetryReport) => void) | undefined;
  /** Called on each visit. Returns true if the queue's partition is gone, so that its batches must not be sent. */
  readonly relocate: (queue: PartitionQueue) => boolean;
}

interface Request extends CarriedRequest {
  readonly destination: Destination;
  readonly parts: Part[];
  bytes: number;
  hasFailed: boolean;
}

/** The maximum number of batches in one request. */
const partsMax = 1000;
/**
 * A missing partition is retried for this long, and at least this many times. The broker may not know a new topic yet,
 * or the refreshed metadata may show that the records belong in other partitions.
 */
const goneGraceMs = 5000;
const goneAttemptsMin = 3;
/** The time that must remain to retry a rejected batch, capped at a tenth of the delivery timeout. */
const lastAttemptMs = 1000;

/** These errors trigger a metadata refresh, because the leader or the topic's batch size limit may have changed. */
const staleMetadataCodes: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'NOT_LEADER',
  'NOT_AVAILABLE',
  'STALE_EPOCH',
  'TOPIC_NOT_FOUND',
  'PARTITION_NOT_FOUND',
  'SHUTTING_DOWN',
  'STORAGE_FAILED',
  'TIMEOUT',
  'RECORD_TOO_LARGE',
]);

/** Refusals for size, which smaller batches may avoid altogether. */
const sizeCodes: ReadonlySet<ErrorName> = new Set<ErrorName>(['RECORD_TOO_LARGE', 'REQUEST_TOO_LARGE']);

export class Sender {
  readonly #options: SenderOptions;
  readonly #deps: SenderDeps;
  readonly #schedule: SendSchedule<PartitionQueue, Destination>;
  readonly #dispatcher: RequestDispatcher;
  readonly #destinations: Destinations;
  readonly #acquiring = new Set<PartitionQueue>();
  readonly #closing = new AbortController();
  /** Starts at the `requestBytes` option, and shrinks if a server refuses a request of several batches as too large. */
  #requestBytes: number;

  constructor(options: SenderOptions, deps: SenderDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#requestBytes = options.requestBytes;
    this.#destinations = new Destinations(deps.metadata, options.idempotent, (topic) => this.#refresh(topic));
    this.#schedule = new SendSchedule(deps.ports, (queues) => this.#drain(queues));
    this.#dispatcher = new RequestDispatcher({
      ...options,
      ports: deps.ports,
      closing: this.#closing.signal,
      onWritten: (part, place) => {
        this.#written(part, place);
        this.notify(part.queue);
      },
      onFailed: (part, error, request) => {
        (request as Request).hasFailed = true;
        if (error.code === 'REQUEST_TOO_LARGE' && request.parts.length > 1) this.#failedTogether(part, error, request);
        else this.#failed(part, error);
        this.notify(part.queue);
      },
      onEnd: (request) => this.#requestEnded(request as Request),
    });
  }

  /** Schedules a visit to the queue in a microtask. */
  notify(queue: PartitionQueue): void {
    this.#schedule.now(queue);
  }

  /** Schedules a visit to every queue in a microtask. */
  wake(): void {
    this.#schedule.allNow();
  }

  /** Aborts all requests. The producer is responsible for rejecting the batches that are left unsettled. */
  close(): void {
    this.#schedule.close();
    this.#closing.abort(new DomainError('CANCELLED', 'the producer was closed'));
    this.#destinations.close(this.#closing.signal.reason);
  }

  #drain(queues: Iterable<PartitionQueue>): void {
    const nowMs = this.#deps.ports.clock.monotonicMs();
    const requests: Request[] = [];
    for (const queue of queues) {
      const nextMs = Math.min(this.#drainQueue(queue, nowMs, requests), queue.watchOpen(nowMs));
      if (queue.isIdle) this.#schedule.forget(queue);
      else this.#schedule.at(queue, nextMs);
    }
    for (const request of requests) {
      this.#destinations.noteSent(request.destination, request, nowMs);
      this.#dispatcher.carry(request);
    }
  }

  /** Sends the queue's ready batches, and returns when to visit it again if no event comes first. */
  #drainQueue(queue: PartitionQueue, nowMs: number, requests: Request[]): number {
    this.#expire(queue, nowMs);
    if (this.#deps.relocate(queue)) return expiryMs(queue);
    if (queue.isIdle) return Number.POSITIVE_INFINITY;
    const { window } = queue;
    if (window.needsIdentity) {
      this.#acquireIdentity(queue);
      return expiryMs(queue);
    }
    if (queue.blockedUntilMs > nowMs) return queue.blockedUntilMs;
    const destination = this.#destinations.of(queue, nowMs);
    if (destination === undefined) {
      return this.#block(queue, nowMs, unroutable(this.#deps.metadata, queue.topic, queue.partition));
    }
    queue.blockedAttempts = 0;
    const { sendsWhenIdle } = this.#options;
    const pacedMs = sendsWhenIdle ? pacedAtMs(destination, queue.openedAtMs ?? nowMs) : Number.POSITIVE_INFINITY;
    const skipsLinger = this.#deps.isPressed() || pacedMs <= nowMs;
    for (let at = 0; ;) {
      const retry = window.dueRetry(nowMs);
      const batch = retry?.batch ?? (window.canTake() ? queue.peekReady(nowMs, skipsLinger) : undefined);
      if (batch === undefined) break;
      if (batch.failure !== undefined) {
        queue.shiftReady();
        this.#deps.onSettled(batch, batch.failure);
        continue;
      }
      const index = this.#reserve(requests, destination, at, batch.byteLength);
      if (index === undefined) {
        this.#schedule.afterResponse(queue, destination);
        return expiryMs(queue);
      }
      if (retry === undefined) queue.shiftReady();
      else window.resend(retry);
      const entry = retry ?? window.take(batch, batch.recordCount);
      (requests[index] as Request).parts.push(new Part(queue, entry));
      at = index + 1;
    }
    const openDueMs = queue.canTakeOpen ? queue.openDueMs : undefined;
    if (sendsWhenIdle && openDueMs !== undefined) this.#schedule.afterResponse(queue, destination);
    const dueMs = openDueMs === undefined ? Number.POSITIVE_INFINITY : Math.min(openDueMs, pacedMs);
    return Math.min(window.nextRetryMs ?? dueMs, dueMs, expiryMs(queue));
  }

  /** Returns the index of a request to this destination, at or after `from`, that can hold one more batch. */
  #reserve(requests: Request[], destination: Destination, from: number, bytes: number): number | undefined {
    for (let i = from; i < requests.length; i++) {
      const request = requests[i] as Request;
      if (request.destination !== destination || request.parts.length >= partsMax) continue;
      if (request.bytes + bytes > this.#requestBytes) continue;
      request.bytes += bytes;
      return i;
    }
    const planned = requests.filter((request) => request.destination === destination).length;
    if (destination.requests.size + planned >= this.#options.requestsMax) return undefined;
    requests.push({
      destination,
      channel: destination.channel,
      signal: destination.calls.signal,
      parts: [],
      bytes,
      hasFailed: false,
    });
    return requests.length - 1;
  }

  #requestEnded(request: Request): void {
    const { requests, pace } = request.destination;
    const roundTripMs = this.#deps.ports.clock.monotonicMs() - (requests.get(request) as number);
    if (!request.hasFailed) pace.onWritten(roundTripMs, request.parts.length);
    requests.delete(request);
    this.#schedule.onResponse(request.destination);
  }

  #written({ queue, entry }: Part, place: BatchPosition): void {
    queue.window.succeed(entry);
    if (entry.attempts === 1) entry.batch.giveBack();
    this.#deps.onSettled(entry.batch, place);
  }

  #failed({ queue, entry }: Part, error: DomainError): void {
    const { metadata, ports } = this.#deps;
    const nowMs = ports.clock.monotonicMs();
    const isInGrace = nowMs - entry.batch.createdAtMs < goneGraceMs || entry.attempts <= goneAttemptsMin;
    const judged =
      isGone(error) && isInGrace
        ? new DomainError(error.code, error.message, { retriable: true, cause: error })
        : error;
    const hintTaken = metadata.applyHint(queue.topic, queue.partition, error.leaderHint);
    if (!hintTaken && staleMetadataCodes.has(error.code)) this.#refresh(queue.topic);
    if (this.#isWorthSplitting(error) && queue.halve(entry, error)) {
      this.#tellRetry(queue, error);
      return;
    }
    // Two servers that each name the other as the leader must not make a tight loop.
    const isQuick = hintTaken && entry.attempts === 1;
    const retryAtMs = nowMs + (isQuick ? 0 : retryDelayMs(entry.attempts, error, ports.random));
    const isFinal = retryAtMs >= retriesEndMs(entry, error) || this.#closing.signal.aborted;
    if (queue.window.fail(entry, judged, { retryAtMs, isFinal })) this.#giveUp(entry);
    else this.#tellRetry(queue, error);
  }

  /** The request was too large, which need not be the fault of this batch: it is retried in a smaller one. */
  #failedTogether(part: Part, error: DomainError, request: CarriedRequest): void {
    this.#requestBytes = Math.min(this.#requestBytes, Math.floor(request.bytes / 2));
    const { code, message, outcomeUnknown } = error;
    this.#failed(part, new DomainError('LIMIT_EXCEEDED', `${code}: ${message}`, { outcomeUnknown, cause: error }));
  }

  #isWorthSplitting({ code, outcomeUnknown }: DomainError): boolean {
    if (outcomeUnknown || this.#closing.signal.aborted) return false;
    if (sizeCodes.has(code)) return true;
    // One record can also break a schema or, as an INVALID_REQUEST, a topic's timestamp limits. That aborts a
    // transaction anyway. CORRUPT_BATCH is never split, because that would give corrupt bytes a valid checksum.
    return (code === 'INVALID_REQUEST' || code === 'SCHEMA_VIOLATION') && this.#options.transactionalId === undefined;
  }

  #giveUp(entry: Part['entry']): void {
    this.#deps.onSettled(entry.batch, finalError(entry, entry.lastError as DomainError));
  }

  /** Defers `onRetry` so that it cannot interrupt the sender. If it throws, the exception is uncaught. */
  #tellRetry({ topic, partition }: PartitionQueue, error: DomainError): void {
    const { onRetry } = this.#deps;
    if (onRetry !== undefined) queueMicrotask(() => onRetry({ topic, partition, error }));
  }

  #expire(queue: PartitionQueue, nowMs: number): void {
    for (const entry of [...queue.window.entries]) {
      if (entry.state !== 'waiting' || entry.batch.deadlineMs > nowMs) continue;
      queue.window.expire(entry);
      this.#giveUp(entry);
    }
    for (let batch = queue.takeExpired(nowMs); batch !== undefined; batch = queue.takeExpired(nowMs)) {
      const name = formatTopicPartition(queue.topic, queue.partition);
      const cause = queue.window.entries[0]?.lastError ?? this.#deps.identities.lastError;
      const why = cause === undefined ? '' : `; last error: ${cause.message}`;
      const text = `records for ${name} were not sent before their deadline${why}`;
      this.#deps.onSettled(batch, batch.failure ?? new DomainError('NOT_AVAILABLE', text, { cause }));
    }
  }

  /** Handles a partition without a leader: refreshes the metadata, and returns when to retry. */
  #block(queue: PartitionQueue, nowMs: number, error: DomainError): number {
    if (!queue.hasUnsent && queue.window.nextRetryMs === undefined) return Number.POSITIVE_INFINITY;
    this.#refresh(queue.topic);
    this.#tellRetry(queue, error);
    queue.blockedAttempts++;
    queue.blockedUntilMs = nowMs + retryDelayMs(queue.blockedAttempts, error, this.#deps.ports.random);
    return queue.blockedUntilMs;
  }

  #refresh(topic: string): void {
    this.#deps.metadata.refresh(topic).then(
      () => this.wake(),
      () => undefined, // The batches have their own deadlines, and their errors say what is wrong.
    );
  }

  #acquireIdentity(queue: PartitionQueue): void {
    if (this.#acquiring.has(queue)) return;
    this.#acquiring.add(queue);
    this.#deps.identities
      .acquire(queue.window.brokenIdentity, this.#closing.signal)
      .then(
        (identity) => {
          for (const entry of queue.window.adopt(identity)) this.#giveUp(entry);
        },
        (error: DomainError) => this.#withoutIdentity(queue, error),
      )
      .finally(() => {
        this.#acquiring.delete(queue);
        this.notify(queue);
      });
  }

  /** After a retriable error the identity is requested again. A permanent error fails all waiting batches. */
  #withoutIdentity(queue: PartitionQueue, error: DomainError): void {
    if (error.retriable || this.#closing.signal.aborted) return;
    queue.abandon(error, this.#deps.onSettled);
  }
}

/** Returns when the default producer sends an open batch to this destination. */
function pacedAtMs({ requests, pace }: Destination, openedAtMs: number): number {
  return requests.size === 0 ? Number.NEGATIVE_INFINITY : pace.dueAtMs(openedAtMs);
}

/**
 * Returns when to stop retrying a batch that failed with `error`. If the batch was certainly not written, that is
 * before its deadline: a last-moment attempt would time out, and the caller would get an unknown outcome instead of the
 * real error.
 */
function retriesEndMs({ batch, outcomeUnknown }: Part['entry'], error: DomainError): number {
  const { createdAtMs, deadlineMs } = batch;
  if (outcomeUnknown || isOutcomeUnknown(error)) return deadlineMs;
  return deadlineMs - Math.min(lastAttemptMs, (deadlineMs - createdAtMs) / 10);
}

/** Returns when the oldest waiting batch expires. Batches in flight are limited by their request's deadline instead. */
function expiryMs(queue: PartitionQueue): number {
  let earliest = Number.POSITIVE_INFINITY;
  for (const { state, batch } of queue.window.entries) {
    if (state === 'waiting') earliest = Math.min(earliest, batch.deadlineMs);
  }
  for (const { deadlineMs } of queue.unsent()) return Math.min(earliest, deadlineMs);
  return earliest;
}
