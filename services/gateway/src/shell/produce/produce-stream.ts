/**
 * ProduceStream: forwards each request to its partition's leader over one upstream per leader, and returns the
 * responses in order per partition, and across partitions where `ResponseOrder` requires it. It stops reading the stream once a window of requests and bytes is waiting for
 * responses that the caller has not read. `domain/produce-pipeline.ts` handles leader changes and failures.
 *
 * The stream ends when the caller has finished and every request has a response. A malformed request ends it with that
 * request's error, and a gateway shutdown ends it with SHUTTING_DOWN. In both cases, the responses to all accepted
 * requests are sent first. `StreamRefusals` decides whether a refused request ends it.
 */

import type { RawContext } from '@fleetmq/rpc';
import { StreamRefusals } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import {
  type BackoffOptions,
  BusyMap,
  backoffMs,
  DomainError,
  endOfStream,
  type PolledSource,
  PolledStream,
  type Random,
  ResponseOrder,
  Ring,
  type Timer,
  type TopicPartitionName,
  whenAborted,
} from '@fleetmq/shared';
import { type StreamTrace, streamTraceOf } from '@fleetmq/telemetry';
import { deniedLocation, isKnown, type Leader } from '../../domain/locate.ts';
import { type PipelinedRequest, ProducePipeline } from '../../domain/produce-pipeline.ts';
import { type Failure, failureInBody, stepAfter } from '../../domain/retry.ts';
import { asRetry, type ProduceCall, produceError, readProduce, readProduceCode } from '../../wire/produce.ts';
import { forwardedHeaders, type RoutingPolicy, type Upstreams } from '../routing/upstreams.ts';
import { ProduceUpstream } from './produce-upstream.ts';

export interface StreamWindow {
  /** The maximum number of accepted requests whose responses the caller has not read. */
  readonly requestsMax: number;
  /** The maximum total size of those requests. A single request is always accepted, however large it is. */
  readonly bytesMax: number;
}

const retryBackoff: BackoffOptions = { baseMs: 10, maxMs: 250 };
/** A leader returns TIMEOUT itself when a request's timeout expires, so the gateway waits this much longer for it. */
const graceMs = 1_000;

/** `headers` are added to the streams to the leaders. */
export function produceStream(
  upstreams: Upstreams,
  requests: AsyncIterable<Uint8Array>,
  context: RawContext & RoutingPolicy,
  window: StreamWindow,
  random: Random,
  headers: Readonly<Record<string, string>> = {},
): AsyncIterable<Uint8Array> {
  const stream = new ProduceStream(upstreams, context, window, random, headers);
  void stream.readAll(requests);
  return stream.responses;
}

interface Attempt {
  readonly pipeline: ProducePipeline;
  readonly request: PipelinedRequest;
  readonly attempt: number;
}

class ProduceStream implements PolledSource<Uint8Array> {
  readonly responses = new PolledStream<Uint8Array>(this);
  readonly #upstreams: Upstreams;
  readonly #context: RawContext & RoutingPolicy;
  readonly #window: StreamWindow;
  readonly #random: Random;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #trace: StreamTrace | undefined;
  readonly #pipelines = new BusyMap<string, ProducePipeline>();
  readonly #leaders = new Map<string, ProduceUpstream<Attempt>>();
  readonly #answers: Ring<PipelinedRequest>;
  readonly #refusals = new StreamRefusals();
  readonly #order = new ResponseOrder<PipelinedRequest>((request) => this.#answers.push(request));
  /** Each removes one. */
  readonly #listeners: readonly (() => void)[];
  #taken = 0;
  #takenBytes = 0;
  #hasEnded = false;
  #isStopped = false;
  #failure: unknown;
  #timer: Timer | undefined;
  #timerAtMs = Number.POSITIVE_INFINITY;
  #wakeReader: (() => void) | undefined;

  constructor(
    upstreams: Upstreams,
    context: RawContext & RoutingPolicy,
    window: StreamWindow,
    random: Random,
    headers: Readonly<Record<string, string>>,
  ) {
    this.#upstreams = upstreams;
    this.#context = context;
    this.#window = window;
    this.#random = random;
    this.#headers = headers;
    this.#trace = streamTraceOf(context);
    this.#answers = new Ring(window.requestsMax);
    const signals = [context.signal, upstreams.stopped];
    this.#listeners = [
      upstreams.onChange(() => this.#followLeaders()),
      ...signals.map((signal) => whenAborted(signal, () => this.close())),
    ];
    if (signals.some(({ aborted }) => aborted)) this.close();
  }

  /**
   * Accepts requests while the window has capacity. It never rejects: `take` throws any error that ends the stream
   * early.
   */
  async readAll(requests: AsyncIterable<Uint8Array>): Promise<void> {
    const iterator = requests[Symbol.asyncIterator]();
    const { draining } = this.#context;
    const drain = (): void =>
      this.#endRequests(new DomainError('SHUTTING_DOWN', 'the gateway is shutting down: reconnect to another one'));
    const stopListening = whenAborted(draining, drain);
    if (draining.aborted) drain();
    try {
      while (!this.#isEnding()) {
        const next = await iterator.next();
        if (next.done === true || this.#isEnding()) break;
        while (this.#isFull(next.value.length) && !this.#isStopped) await this.#untilRead();
        const head = readProduce(this.#trace?.forward(next.value) ?? next.value);
        const mayBeNew = !isKnown(this.#upstreams.image, head);
        if (mayBeNew && rightsOf(this.#context).allows('WRITE', 'topic', head.topic, head.partition))
          await this.#upstreams.lookFor([head]);
        if (!this.#isEnding()) this.#accept(head);
      }
      this.#endRequests();
    } catch (error) {
      this.#endRequests(error);
    }
    stopListening();
  }

  #endRequests(failure?: unknown): void {
    this.#failure ??= failure;
    this.#hasEnded = true;
    this.responses.wake();
  }

  /** If an error has ended the stream, it is thrown after all responses have been returned. */
  take(): Uint8Array | typeof endOfStream | undefined {
    for (let request = this.#answers.shift(); request !== undefined; request = this.#answers.shift()) {
      this.#taken--;
      this.#takenBytes -= request.head.request.length;
      this.#wakeReader?.();
      this.#trace?.end(request.head.request, request.answer);
      this.#upstreams.countWrite(request.isWritten ? { code: 'OK' } : readProduceCode(request.answer as Uint8Array));
      if (!request.isWritten) this.#refusals.noteRefusal(request.answer as Uint8Array);
      if (!this.#refusals.endsStream) return request.answer;
    }
    const { endsStream } = this.#refusals;
    const isOver = this.#isStopped || ((this.#hasEnded || endsStream) && this.#taken === 0);
    if (!isOver) return undefined;
    const failure = endsStream ? this.#refusals.error : (this.#failure ?? this.#refusals.error);
    if (failure !== undefined) throw failure;
    return endOfStream;
  }

  /** Cancels the requests that are still in flight. */
  close(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    for (const remove of this.#listeners) remove();
    this.#timer?.cancel();
    for (const upstream of this.#leaders.values()) upstream.close();
    this.#wakeReader?.();
    this.responses.wake();
  }

  /** Whether the stream has stopped accepting requests. */
  #isEnding(): boolean {
    return this.#isStopped || this.#failure !== undefined || this.#refusals.endsStream;
  }

  #accept(head: ProduceCall): void {
    this.#refusals.noteRequest(head.request, head.summary);
    const key = keyOf(head);
    let pipeline = this.#pipelines.get(key);
    if (pipeline === undefined) {
      pipeline = new ProducePipeline(head, { refuse: produceError, graceMs });
      this.#pipelines.set(key, pipeline);
    }
    this.#taken++;
    this.#takenBytes += head.request.length;
    const nowMs = this.#nowMs();
    this.#order.add(pipeline.add(head, nowMs), key, head.correlationId);
    this.#wakeAt(nowMs + head.timeoutMs);
    this.#advance(pipeline, nowMs);
  }

  /** Requeues a pipeline's failed requests, sends the waiting ones and queues the responses that are ready. */
  #advance(pipeline: ProducePipeline, nowMs: number = this.#nowMs()): void {
    if (this.#isStopped) return;
    if (pipeline.recover()) {
      pipeline.retryAtMs = nowMs + backoffMs(pipeline.attempts, retryBackoff, this.#random);
      this.#wakeAt(pipeline.retryAtMs);
    }
    if (pipeline.hasWaiting && pipeline.retryAtMs <= nowMs) this.#send(pipeline, nowMs);
    for (const request of pipeline.answered()) this.#order.complete(request);
    // A late response may belong to a pipeline that was removed long ago, and its partition may have a new one by now.
    const key = pipeline.isEmpty ? keyOf(pipeline) : undefined;
    if (key !== undefined && this.#pipelines.get(key) === pipeline) this.#pipelines.delete(key);
    if (this.#answers.size > 0) this.responses.wake();
  }

  #send(pipeline: ProducePipeline, nowMs: number): void {
    const denial = rightsOf(this.#context).denial('WRITE', 'topic', pipeline.topic, pipeline.partition);
    const location = deniedLocation(denial) ?? this.#upstreams.locate(pipeline);
    if (location.kind === 'missing') {
      pipeline.refuseWaiting(location.error);
    } else if (location.kind === 'leader') {
      const upstream = this.#upstreamTo(location.leader);
      while (upstream.hasRoom) {
        const request = pipeline.send(upstream, nowMs);
        if (request === undefined) break;
        upstream.send(request.isOpen ? asRetry(request.head) : request.head, {
          pipeline,
          request,
          attempt: request.attempt,
        });
      }
    } else if (this.#context.failsFast) {
      const text = `partition ${pipeline.partition} of ${pipeline.topic} has no leader`;
      pipeline.refuseWaiting(new DomainError('NOT_AVAILABLE', text));
    }
  }

  #upstreamTo(leader: Leader): ProduceUpstream<Attempt> {
    const known = this.#leaders.get(leader.url);
    if (known !== undefined) return known;
    let wasAdmitted = false;
    const upstream: ProduceUpstream<Attempt> = new ProduceUpstream(leader, this.#upstreams.transportTo(leader), {
      headers: { ...forwardedHeaders(this.#context), ...this.#headers },
      onAnswer: ({ pipeline, request, attempt }, content, { code, message }) => {
        wasAdmitted = true;
        pipeline.take(request, { attempt, failure: code === 'OK' ? undefined : failureInBody(code, message), content });
        this.#advance(pipeline);
      },
      onRoom: () => this.#advanceAll(),
      onEnd: (error) => {
        // A leader that revokes a permission first responds to all that it has written. A new stream authorizes each of the rest.
        const isRevoked = wasAdmitted && error.code === 'UNAUTHORIZED';
        this.#lose(upstream, isRevoked ? new DomainError('NOT_AVAILABLE', error.message) : error);
      },
    });
    this.#leaders.set(leader.url, upstream);
    return upstream;
  }

  /**
   * Handles the end of an upstream. If the broker rejected the stream with an error that cannot be retried, typically
   * for a malformed request, the caller's stream ends too.
   */
  #lose(upstream: ProduceUpstream<Attempt>, error: DomainError): void {
    this.#leaders.delete(upstream.leader.url);
    const { code, message } = error;
    const isRefusal = stepAfter(error, true) === 'answer';
    if (isRefusal) this.#endRequests(error);
    const failure: Failure = isRefusal
      ? { code: 'CANCELLED', message, outcomeUnknown: true }
      : { code, message, outcomeUnknown: error.outcomeUnknown };
    for (const pipeline of [...this.#pipelines.values()]) {
      if (pipeline.upstream !== upstream) continue;
      pipeline.lose(failure);
      if (isRefusal) pipeline.abandon(failure);
      this.#advance(pipeline);
    }
    this.responses.wake();
  }

  /**
   * Handles a metadata change. Requests in flight to a former leader are abandoned and resent if they are all safe to
   * retry.
   */
  #followLeaders(): void {
    for (const upstream of this.#context.failsFast ? [...this.#leaders.values()] : []) {
      if (!this.#upstreams.isFenced(upstream.leader)) continue;
      upstream.close();
      this.#lose(upstream, new DomainError('NOT_AVAILABLE', 'its leader is not responding', { outcomeUnknown: true }));
    }
    for (const pipeline of [...this.#pipelines.values()]) {
      const { upstream } = pipeline;
      const location = this.#upstreams.locate(pipeline);
      const hasMoved =
        location.kind === 'leader' && upstream !== undefined && upstream !== this.#leaders.get(location.leader.url);
      if (hasMoved && pipeline.isAllSafe) {
        pipeline.lose({ code: 'NOT_AVAILABLE', message: 'its leader has changed', outcomeUnknown: true });
      }
      pipeline.retryAtMs = Math.min(pipeline.retryAtMs, this.#nowMs());
      this.#advance(pipeline);
    }
  }

  #advanceAll(): void {
    for (const pipeline of [...this.#pipelines.values()]) this.#advance(pipeline);
  }

  #onTime(): void {
    this.#timerAtMs = Number.POSITIVE_INFINITY;
    const nowMs = this.#nowMs();
    for (const pipeline of [...this.#pipelines.values()]) {
      this.#wakeAt(pipeline.expire(nowMs));
      if (pipeline.retryAtMs > nowMs) this.#wakeAt(pipeline.retryAtMs);
      this.#advance(pipeline);
    }
  }

  /** Schedules a check of all pipelines for no later than `atMs`. */
  #wakeAt(atMs: number): void {
    if (atMs >= this.#timerAtMs || this.#isStopped) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    this.#timer = this.#upstreams.timers.after(Math.max(1, atMs - this.#nowMs()), () => this.#onTime());
  }

  #nowMs(): number {
    return this.#upstreams.clock.monotonicMs();
  }

  /** Whether the window lacks the capacity for a request of this size. */
  #isFull(bytes: number): boolean {
    const { requestsMax, bytesMax } = this.#window;
    return this.#taken > 0 && (this.#taken >= requestsMax || this.#takenBytes + bytes > bytesMax);
  }

  /** Resolves when the caller has read a response, or the stream has stopped. */
  #untilRead(): Promise<void> {
    return new Promise((resolve) => {
      this.#wakeReader = resolve;
    });
  }
}

function keyOf({ topic, partition }: TopicPartitionName): string {
  return `${topic}:${partition}`;
}
