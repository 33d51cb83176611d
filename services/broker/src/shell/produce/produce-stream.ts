/**
 * Serves one ProduceStream. Responses are sent in request order per partition, each with its request's correlation ID.
 * Those without an ID are also in order across partitions (`ResponseOrder`). The requests and bytes in flight are limited to a window. When it is full, the stream is not read, so flow control
 * blocks the caller.
 *
 * A response that is ready early waits in its partition's queue. A request that cannot be decoded ends the stream with
 * an error, and `StreamRefusals` decides whether a refused one does. Neither applies to a gateway's multiplexed stream,
 * whose requests come from different clients and must not affect each other.
 */

import type { RawMessage } from '@fleetmq/rpc';
import { StreamRefusals } from '@fleetmq/rpc';
import type { Rights } from '@fleetmq/security';
import {
  type BufferPool,
  BusyMap,
  DomainError,
  endOfStream,
  isDomainError,
  type PolledSource,
  PolledStream,
  ResponseOrder,
  Ring,
  whenAborted,
} from '@fleetmq/shared';
import type { StreamTrace } from '@fleetmq/telemetry';
import {
  decodeProduce,
  encodeProduceAnswer,
  type ProduceParams,
  readCorrelationId,
  withSummary,
} from '../../wire/produce.ts';
import { Wakeup } from '../wakeup.ts';
import type { AppendCommand, TellOutcome } from './append-command.ts';
import type { Producer } from './producer.ts';

export interface ProduceStreamOptions {
  readonly producer: Producer;
  /** The pool that holds large requests. */
  readonly buffers: BufferPool;
  readonly requestsMax: number;
  readonly bytesMax: number;
  readonly listener: AppendCommand['listener'];
  readonly rights: Rights;
  readonly trace?: StreamTrace | undefined;
  /** See `multiplexedHeader`. */
  readonly isMultiplexed: boolean;
  /** See `transcodedHeader`. */
  readonly isTranscoded?: boolean;
  /** Aborts when the caller disconnects or the server stops waiting for it. */
  readonly signal: AbortSignal;
  /**
   * Aborts when the server starts to close. Accepted requests get their responses, and the stream then ends with
   * SHUTTING_DOWN.
   */
  readonly draining: AbortSignal;
}

interface Slot {
  answer: RawMessage | undefined;
  readonly bytes: number;
}

/** Yields the responses to `requests` as soon as they may be sent. */
export function runProduceStream(
  requests: AsyncIterable<Uint8Array>,
  options: ProduceStreamOptions,
): AsyncIterable<RawMessage> {
  const window = new ProduceWindow(options);
  void window.readAll(requests);
  return window.responses;
}

class ProduceWindow implements PolledSource<RawMessage> {
  readonly responses = new PolledStream<RawMessage>(this);
  readonly #room = new Wakeup();
  readonly #options: ProduceStreamOptions;
  /** Each partition's unsent responses, in request order. */
  readonly #lanes = new BusyMap<string, Ring<Slot>>();
  readonly #order = new ResponseOrder<Slot>(({ answer, bytes }) => this.#respond(answer as RawMessage, bytes));
  readonly #ready: Ring<RawMessage>;
  readonly #refusals = new StreamRefusals();
  readonly #stops: readonly (() => void)[];
  #requests = 0;
  #bytes = 0;
  #isFinished = false;
  #isClosed = false;
  /** An error of the request stream. It is thrown once all earlier requests have their responses. */
  #failure: unknown;

  constructor(options: ProduceStreamOptions) {
    this.#options = options;
    this.#ready = new Ring(options.requestsMax + 1);
    this.#stops = [
      whenAborted(options.signal, () => void this.responses.return()),
      whenAborted(options.draining, () => this.#finish()),
    ];
  }

  /** Never rejects. */
  async readAll(requests: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      for await (const request of requests) {
        if (this.#isClosed || this.#refusals.endsStream) break;
        this.#submit(request);
        while (this.#isFull && !this.#isClosed) await this.#room.wait();
      }
    } catch (error) {
      this.#failure = error;
    }
    this.#finish();
  }

  /** Returns the next response that may be sent, and removes its request from the window. */
  take(): RawMessage | typeof endOfStream | undefined {
    for (let answer = this.#ready.shift(); answer !== undefined; answer = this.#ready.shift()) {
      this.#requests--;
      this.#room.set();
      // The response to a write that has succeeded comes with its summary.
      if (answer instanceof Uint8Array) this.#refusals.noteRefusal(answer);
      if (!this.#refusals.endsStream) return answer;
    }
    if (this.#requests > 0) return undefined;
    if (this.#refusals.endsStream) throw this.#refusals.error;
    if (!this.#isFinished) return undefined;
    if (this.#options.draining.aborted)
      throw new DomainError('SHUTTING_DOWN', 'the broker is shutting down; continue on another broker');
    const failure = this.#failure ?? this.#refusals.error;
    if (failure !== undefined) throw failure;
    return endOfStream;
  }

  close(): void {
    this.#isClosed = true;
    for (const stop of this.#stops) stop();
    this.#room.set();
  }

  get #isFull(): boolean {
    return this.#requests >= this.#options.requestsMax || this.#bytes >= this.#options.bytesMax;
  }

  #submit(request: Uint8Array): void {
    const ask = this.#decode(request);
    if (ask === undefined) return;
    if (this.#options.listener === 'client') this.#refusals.noteRequest(request, ask);
    const { topic, partition } = ask.target;
    const key = `${topic}\n${partition}`;
    const lane = this.#options.isMultiplexed ? undefined : this.#laneOf(key);
    const slot: Slot = { answer: undefined, bytes: request.length };
    lane?.push(slot);
    if (lane !== undefined) this.#order.add(slot, key, ask.correlationId);
    this.#requests++;
    this.#bytes += slot.bytes;
    const { producer, listener, rights, buffers, trace, isTranscoded } = this.#options;
    const lease = buffers.leaseOf(request);
    const tell: TellOutcome = (outcome) => {
      const response = encodeProduceAnswer(outcome, ask.correlationId);
      trace?.end(request, response);
      slot.answer = withSummary(response, outcome, ask.correlationId);
      if (lane === undefined) this.#respond(slot.answer, slot.bytes);
      else this.#release(key, lane);
    };
    producer.appendRecords(
      ask,
      { callMs: undefined, listener, rights, isTranscoded, span: trace?.start(request) },
      tell,
      lease,
    );
    // Unbatched records have been copied, and the log has retained the lease on a prebuilt batch.
    lease?.release();
  }

  #finish(): void {
    this.#isFinished = true;
    this.responses.wake();
  }

  /** Returns undefined if it has responded with the error. */
  #decode(request: Uint8Array): ProduceParams | undefined {
    try {
      return decodeProduce(request);
    } catch (error) {
      if (!this.#options.isMultiplexed || !isDomainError(error)) throw error;
      const response = encodeProduceAnswer(error, readCorrelationId(request));
      this.#requests++;
      this.#respond(response, 0);
      return undefined;
    }
  }

  #laneOf(key: string): Ring<Slot> {
    const lane = this.#lanes.get(key) ?? new Ring<Slot>(this.#options.requestsMax + 1);
    this.#lanes.set(key, lane);
    return lane;
  }

  #release(key: string, lane: Ring<Slot>): void {
    for (let head = lane.peek(); head?.answer !== undefined; head = lane.peek()) {
      lane.shift();
      this.#order.complete(head);
    }
    if (lane.size === 0) this.#lanes.delete(key);
  }

  #respond(answer: RawMessage, requestBytes: number): void {
    this.#bytes -= requestBytes;
    this.#ready.push(answer);
    this.responses.wake();
  }
}
