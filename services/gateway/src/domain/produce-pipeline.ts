/**
 * Pipelines one partition's ProduceStream requests to its leader and returns the responses in order. It decides what
 * may be sent, how a failure affects later requests, and which responses may be released.
 *
 * Request states: waiting -> sent -> answered, or sent -> failed -> waiting. After a failure, nothing is sent until all
 * in-flight requests have returned, and the failed ones are then resent in order. A failed request is not resent if a
 * later one was or may have been written, because that would reorder them. Its caller is told that it was not written,
 * or that the outcome is unknown. All in-flight requests are always on the same upstream.
 */

import type { ProduceSummary } from '@fleetmq/shared';
import { assert, type DomainError, type TopicPartitionName } from '@fleetmq/shared';
import { type Failure, isFinal, isOpen, type RetryStep, stepAtLeader, unansweredError, unknownError } from './retry.ts';

/** An encoded ProduceRequest, with the fields that the gateway needs to route and retry it. */
export interface ProduceHead extends TopicPartitionName {
  readonly request: Uint8Array;
  /** What was read of `request`, for a broker in the same process. */
  readonly summary?: ProduceSummary;
  readonly timeoutMs: number;
  readonly correlationId: bigint;
  readonly isSafe: boolean;
}

/** Identifies an upstream. The pipeline only compares these by identity. */
export type UpstreamId = object;

export interface PipelinedRequest {
  readonly head: ProduceHead;
  readonly takenAtMs: number;
  state: 'waiting' | 'sent' | 'failed' | 'answered';
  /**
   * The number of times the request was sent. A response to an abandoned attempt may still arrive, and says nothing
   * about later attempts.
   */
  attempt: number;
  /** The encoded response, set once the request is answered. */
  answer: Uint8Array | undefined;
  failure: Failure | undefined;
  /** Whether an attempt had an unknown outcome, so that the records may have been written. */
  isOpen: boolean;
  /** Whether the broker has confirmed that the records are in the log. */
  isWritten: boolean;
}

/** A leader's response to one attempt of a request. */
export interface PipelineResponse {
  readonly attempt: number;
  /** Undefined if the write succeeded. */
  readonly failure: Failure | undefined;
  readonly content: Uint8Array;
}

export interface ProducePipelineOptions {
  /** Encodes an error response that originates in the gateway. */
  readonly refuse: (head: ProduceHead, error: DomainError) => Uint8Array;
  /** How long a request may stay in flight after its timeout before its outcome counts as unknown. */
  readonly graceMs: number;
}

export class ProducePipeline implements TopicPartitionName {
  readonly topic: string;
  readonly partition: number;
  readonly #options: ProducePipelineOptions;
  /** The requests in arrival order. The first one is either unanswered or about to be returned by `answered`. */
  readonly #requests: PipelinedRequest[] = [];
  #upstream: UpstreamId | undefined;
  #sent = 0;
  #failed = 0;
  /** No request before this index is waiting. Every request from this index on is waiting or has expired. */
  #firstWaiting = 0;
  /** The number of consecutive failed rounds. */
  attempts = 0;
  /** Nothing is sent before this monotonic time. */
  retryAtMs = 0;

  constructor({ topic, partition }: TopicPartitionName, options: ProducePipelineOptions) {
    this.topic = topic;
    this.partition = partition;
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#requests.length === 0;
  }

  /** Whether any request is waiting to be sent. */
  get hasWaiting(): boolean {
    return this.#nextWaiting() !== undefined;
  }

  /** The upstream that has the in-flight requests, or undefined if none are in flight. */
  get upstream(): UpstreamId | undefined {
    return this.#sent === 0 ? undefined : this.#upstream;
  }

  add(head: ProduceHead, nowMs: number): PipelinedRequest {
    const request: PipelinedRequest = {
      head,
      takenAtMs: nowMs,
      state: 'waiting',
      attempt: 0,
      answer: undefined,
      failure: undefined,
      isOpen: false,
      isWritten: false,
    };
    this.#requests.push(request);
    return request;
  }

  /**
   * Returns the next request for this upstream and marks it as sent. Returns undefined if nothing may be sent there
   * now.
   */
  send(upstream: UpstreamId, nowMs: number): PipelinedRequest | undefined {
    if (this.#failed > 0 || nowMs < this.retryAtMs) return undefined;
    if (this.#sent > 0 && this.#upstream !== upstream) return undefined;
    const request = this.#nextWaiting();
    if (request === undefined) return undefined;
    assert(request.state === 'waiting', 'every request after the first waiting one must be waiting too');
    this.#upstream = upstream;
    request.state = 'sent';
    request.attempt++;
    this.#sent++;
    this.#firstWaiting++;
    return request;
  }

  /** Applies a leader's response. A response to an attempt that was abandoned is ignored. */
  take(request: PipelinedRequest, answer: PipelineResponse): void {
    if (request.state !== 'sent' || request.attempt !== answer.attempt) return;
    if (answer.failure === undefined) {
      request.isWritten = true;
      this.attempts = 0;
      this.#finish(request, answer.content);
    } else {
      this.#fail(request, answer.failure, answer.content);
    }
  }

  /** Fails every in-flight request with `failure`. */
  lose(failure: Failure): void {
    for (const request of this.#requests) if (request.state === 'sent') this.#fail(request, failure);
  }

  /** Whether every in-flight request can safely be abandoned and resent to another leader. */
  get isAllSafe(): boolean {
    return this.#requests.every((request) => request.state !== 'sent' || request.head.isSafe);
  }

  /**
   * Requeues the failed requests once nothing is in flight. Returns true if it requeued any, in which case the caller
   * should set `retryAtMs`.
   */
  recover(): boolean {
    if (this.#failed === 0 || this.#sent > 0) return false;
    const lastWritten = this.#requests.findLastIndex(mayBeInLog);
    let again = 0;
    for (const [index, request] of this.#requests.entries()) {
      if (request.state !== 'failed') continue;
      if (index < lastWritten) {
        this.#giveUp(request, 0);
      } else {
        request.state = 'waiting';
        again++;
      }
    }
    this.#failed = 0;
    this.#firstWaiting = this.#requests.findIndex((request) => request.state === 'waiting');
    if (this.#firstWaiting < 0) this.#firstWaiting = this.#requests.length;
    if (again > 0) this.attempts++;
    return again > 0;
  }

  /** Fails every waiting request with this error, for example because the partition does not exist. */
  refuseWaiting(error: DomainError): void {
    for (let request = this.#nextWaiting(); request !== undefined; request = this.#nextWaiting()) {
      if (request.isOpen && !isFinal(error.code)) this.#giveUp(request, 0);
      else this.#finish(request, this.#options.refuse(request.head, error));
    }
  }

  /**
   * Called when the stream ends. Fails every unanswered request with an error that says whether it may have been
   * written.
   */
  abandon(failure: Failure): void {
    for (const request of this.#requests) {
      if (request.state === 'answered') continue;
      request.failure = failure;
      if (request.state === 'sent') request.isOpen = true;
      this.#giveUp(request, 0);
    }
  }

  /** Fails the requests that have timed out, and returns the time at which the next one will. */
  expire(nowMs: number): number {
    let dueAtMs = Number.POSITIVE_INFINITY;
    for (const request of this.#requests) {
      if (request.state === 'answered') continue;
      const graceMs = request.state === 'sent' ? this.#options.graceMs : 0;
      const endAtMs = request.takenAtMs + request.head.timeoutMs + graceMs;
      if (nowMs < endAtMs) {
        dueAtMs = Math.min(dueAtMs, endAtMs);
        continue;
      }
      if (request.state === 'sent') request.isOpen = true;
      this.#giveUp(request, nowMs - request.takenAtMs);
    }
    return dueAtMs;
  }

  /** Removes and returns the requests whose responses may be sent now, in order. */
  answered(): PipelinedRequest[] {
    const end = this.#requests.findIndex((request) => request.state !== 'answered');
    const count = end < 0 ? this.#requests.length : end;
    this.#firstWaiting = Math.max(0, this.#firstWaiting - count);
    return this.#requests.splice(0, count);
  }

  #nextWaiting(): PipelinedRequest | undefined {
    while (this.#requests[this.#firstWaiting]?.state === 'answered') this.#firstWaiting++;
    return this.#requests[this.#firstWaiting];
  }

  #fail(request: PipelinedRequest, failure: Failure, content?: Uint8Array): void {
    const wasOpen = request.isOpen;
    const step = this.#stepAfter(request, failure);
    request.failure = failure;
    request.isOpen = wasOpen || isOpen(failure);
    if (step === 'retry') {
      request.state = 'failed';
      this.#sent--;
      this.#failed++;
    } else if (step === 'unknown' || content === undefined || (wasOpen && !isFinal(failure.code))) {
      this.#giveUp(request, 0);
    } else {
      this.#finish(request, content);
    }
  }

  /**
   * OUT_OF_ORDER_SEQUENCE is retried if an earlier request has failed, because that failure caused the sequence gap and
   * resending the request closes it. If that was the producer's first batch, the gap appears as UNKNOWN_PRODUCER.
   */
  #stepAfter(request: PipelinedRequest, failure: Failure): RetryStep {
    const isGap = this.#failed > 0 && (failure.code === 'OUT_OF_ORDER_SEQUENCE' || failure.code === 'UNKNOWN_PRODUCER');
    return isGap ? 'retry' : stepAtLeader(failure, request.head.isSafe);
  }

  #giveUp(request: PipelinedRequest, waitedMs: number): void {
    const last = request.failure?.message ?? 'it has no leader';
    const name = `partition ${this.partition} of ${this.topic}`;
    const error = request.isOpen ? unknownError(name, last) : unansweredError(name, waitedMs, last);
    this.#finish(request, this.#options.refuse(request.head, error));
  }

  #finish(request: PipelinedRequest, answer: Uint8Array): void {
    if (request.state === 'sent') this.#sent--;
    if (request.state === 'failed') this.#failed--;
    request.state = 'answered';
    request.answer = answer;
  }
}

/** Whether the request was written, or has completed with an unknown outcome. */
function mayBeInLog(request: PipelinedRequest): boolean {
  return request.isWritten || (request.state === 'answered' && request.isOpen);
}
