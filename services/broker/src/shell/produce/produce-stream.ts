/**
 * Serves one ProduceStream. Responses are sent in request order per partition, each with its request's correlation ID.
 * The requests and bytes in flight are limited to a window. When it is full, the stream is not read, so flow control
 * blocks the caller.
 *
 * A response that is ready early waits in its partition's queue. A request that cannot be decoded ends the stream with
 * an error, whereas a refused request gets an ordinary response. Neither applies to a gateway's multiplexed stream,
 * whose requests come from different clients and must not affect each other.
 */

import type { Rights } from '@fleetmq/security';
import { type BufferPool, DomainError, isDomainError, Ring } from '@fleetmq/shared';
import { BusyMap } from '@fleetmq/shared/internal';
import type { StreamTrace } from '@fleetmq/telemetry';
import { decodeProduce, encodeProduceAnswer, type ProduceParams, readCorrelationId } from '../../wire/produce.ts';
import { Wakeup } from '../wakeup.ts';
import type { AppendCommand, Producer, TellOutcome } from './producer.ts';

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
  answer: Uint8Array | undefined;
  readonly bytes: number;
}

/** Yields the responses to `requests` as soon as they may be sent. */
export async function* runProduceStream(
  requests: AsyncIterable<Uint8Array>,
  options: ProduceStreamOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const window = new ProduceWindow(options);
  const reading = readRequests(requests, window, options.signal);
  // An error in the request stream is thrown below, once all earlier requests have their responses.
  reading.catch(() => undefined);
  const onAbort = (): void => window.close();
  const onDrain = (): void => window.finish();
  options.signal.addEventListener('abort', onAbort, { once: true });
  options.draining.addEventListener('abort', onDrain, { once: true });
  try {
    for (;;) {
      const answer = window.take();
      if (answer !== undefined) yield answer;
      else if (window.isDone) break;
      else await window.changed.wait();
    }
    if (options.draining.aborted)
      throw new DomainError('SHUTTING_DOWN', 'the broker is shutting down; continue on another broker');
    await reading;
  } finally {
    options.signal.removeEventListener('abort', onAbort);
    options.draining.removeEventListener('abort', onDrain);
    window.close();
  }
}

async function readRequests(
  requests: AsyncIterable<Uint8Array>,
  window: ProduceWindow,
  signal: AbortSignal,
): Promise<void> {
  try {
    for await (const request of requests) {
      window.submit(request);
      while (window.isFull && !signal.aborted) await window.room.wait();
      if (signal.aborted) return;
    }
  } finally {
    window.finish();
  }
}

class ProduceWindow {
  readonly changed = new Wakeup();
  readonly room = new Wakeup();
  readonly #options: ProduceStreamOptions;
  /** Each partition's unsent responses, in request order. */
  readonly #lanes = new BusyMap<string, Ring<Slot>>();
  readonly #ready: Ring<Uint8Array>;
  #requests = 0;
  #bytes = 0;
  #finished = false;
  #closed = false;

  constructor(options: ProduceStreamOptions) {
    this.#options = options;
    this.#ready = new Ring(options.requestsMax + 1);
  }

  get isFull(): boolean {
    return this.#requests >= this.#options.requestsMax || this.#bytes >= this.#options.bytesMax;
  }

  /** Whether the window is closed, or all requests have their responses and no more will arrive. */
  get isDone(): boolean {
    return this.#closed || (this.#finished && this.#requests === 0);
  }

  submit(request: Uint8Array): void {
    const ask = this.#decode(request);
    if (ask === undefined) return;
    const { topic, partition } = ask.target;
    const key = `${topic}\n${partition}`;
    const lane = this.#options.isMultiplexed ? undefined : this.#laneOf(key);
    const slot: Slot = { answer: undefined, bytes: request.length };
    lane?.push(slot);
    this.#requests++;
    this.#bytes += slot.bytes;
    const { producer, listener, rights, buffers, trace, isTranscoded } = this.#options;
    const lease = buffers.leaseOf(request);
    const tell: TellOutcome = (outcome) => {
      slot.answer = encodeProduceAnswer(outcome, ask.correlationId);
      trace?.end(request, slot.answer);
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

  /** Returns the next response that may be sent, and removes its request from the window. */
  take(): Uint8Array | undefined {
    const answer = this.#ready.shift();
    if (answer === undefined) return undefined;
    this.#requests--;
    if (!this.isFull) this.room.set();
    return answer;
  }

  finish(): void {
    this.#finished = true;
    this.changed.set();
  }

  close(): void {
    this.#closed = true;
    this.room.set();
    this.changed.set();
  }

  /** Returns undefined if it has responded with the error. */
  #decode(request: Uint8Array): ProduceParams | undefined {
    try {
      return decodeProduce(request);
    } catch (error) {
      if (!this.#options.isMultiplexed || !isDomainError(error)) throw error;
      this.#respond(encodeProduceAnswer(error, readCorrelationId(request)), 0);
      this.#requests++;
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
      this.#respond(head.answer, head.bytes);
    }
    if (lane.size === 0) this.#lanes.delete(key);
  }

  #respond(answer: Uint8Array, requestBytes: number): void {
    this.#bytes -= requestBytes;
    this.#ready.push(answer);
    this.changed.set();
  }
}
