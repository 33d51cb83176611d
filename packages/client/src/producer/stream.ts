/**
 * One ProduceStream to one server, for small batches. A separate call would cost both sides more than such a batch
 * does, in time and above all in objects that live until a full garbage collection. The first request opens the stream,
 * which is closed when idle and reopened after it breaks.
 *
 * A request is settled once: by its response, by the end of the stream, or at its deadline. The last two leave its
 * outcome unknown. The sender limits the number and size of requests. A server that enforces a quota reads the stream
 * slowly, so a request's timeout restarts whenever its turn comes closer.
 *
 * A server ends the stream when its token expires or it loses a permission. Requests without a response were then not
 * written. To avoid those retries, the stream stops taking requests well before its token expires, and is replaced once
 * the last of them has its response. Meanwhile requests go as separate calls.
 */

import { ProducerService } from '@fleetmq/gen/client/producer';
import { BusyMap, DomainError, type Timer } from '@fleetmq/shared';
import type { BidiCall, RawMessage, StreamingChannel } from '../rpc/channel.ts';
import { asRetriable, toClientError } from '../rpc/errors.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import { decodeProduceResponse, type StreamedResult } from './wire.ts';

/** How often the stream checks for expired requests and idleness. */
const lookEveryMs = 1000;
const idleMs = 30_000;

interface Waiter {
  deadlineMs: number;
  readonly timeoutMs: number;
  /** The deadline is never postponed past this. */
  readonly latestMs: number;
  readonly resolve: (answer: StreamedResult) => void;
  readonly reject: (error: DomainError) => void;
}

export class ProduceStream {
  readonly #channel: StreamingChannel;
  readonly #ports: Pick<ClientPorts, 'clock' | 'timers'>;
  readonly #signal: AbortSignal;
  readonly #breaking = new AbortController();
  readonly #waiters = new BusyMap<number, Waiter>();
  #call: BidiCall | undefined;
  #nextId = 1;
  /** The highest ID that has a response, now and at the last check. */
  #answeredId = 0;
  #checkedId = 0;
  #usedAtMs = 0;
  #timer: Timer | undefined;

  /** Aborting `signal` ends the stream, and rejects pending requests with its reason. */
  constructor(channel: StreamingChannel, ports: Pick<ClientPorts, 'clock' | 'timers'>, signal: AbortSignal) {
    this.#channel = channel;
    this.#ports = ports;
    this.#signal = signal;
    signal.addEventListener('abort', () => this.#close(), { once: true });
  }

  /** Returns whether a request can be sent now. It cannot while the stream drains, or if none can be opened. */
  prepare(): boolean {
    if (this.#call?.isExpiring?.() === true) {
      if (this.#waiters.size > 0) return false;
      this.#end();
    }
    return this.#call !== undefined || (this.#channel.hasRoomForBidi?.() ?? true);
  }

  /**
   * Resets the stream only if requests are pending. Each transaction has its own stream, and a server treats many
   * resets on one connection as a flood.
   */
  #close(): void {
    this.#timer?.cancel();
    if (this.#waiters.size > 0) this.#breaking.abort(this.#signal.reason);
    else this.#call?.end();
  }

  /**
   * Sends the message that `encode` builds for a correlation ID. It rejects if the stream ends or the request times
   * out, both of which leave the outcome unknown.
   */
  send(
    encode: (correlationId: number) => RawMessage,
    timeoutMs: number,
    timeoutMaxMs: number,
  ): Promise<StreamedResult> {
    const id = this.#nextId++;
    this.#usedAtMs = this.#ports.clock.monotonicMs();
    return new Promise((resolve, reject) => {
      try {
        this.#call ??= this.#open();
        this.#call.send(encode(id));
      } catch (thrown) {
        reject(toClientError(thrown));
        return;
      }
      const deadlineMs = this.#usedAtMs + timeoutMs;
      this.#waiters.set(id, { deadlineMs, timeoutMs, latestMs: this.#usedAtMs + timeoutMaxMs, resolve, reject });
      this.#timer ??= this.#lookLater();
    });
  }

  #open(): BidiCall {
    const call = this.#channel.rawBidi(ProducerService.method.produceStream, { signal: this.#breaking.signal });
    void this.#read(call);
    return call;
  }

  /** Reads responses until the stream ends. Never rejects. */
  async #read(call: BidiCall): Promise<void> {
    const ended = `${this.#channel.address} has ended the stream`;
    let reason = new DomainError('NOT_AVAILABLE', ended, { outcomeUnknown: true });
    let wasAdmitted = false;
    try {
      for await (const answer of call.responses) {
        wasAdmitted = true;
        this.#take(decodeProduceResponse(answer));
      }
    } catch (thrown) {
      reason = toClientError(thrown);
    }
    // The stream may have lost access to only one of its topics, so each request is retried and authorized separately.
    if (reason.code === 'UNAUTHORIZED' && wasAdmitted) reason = asRetriable(reason);
    if (this.#call !== call) return;
    this.#call = undefined;
    const waiters = [...this.#waiters.values()];
    this.#waiters.clear();
    for (const { reject } of waiters) reject(reason);
  }

  /** Resolves the matching request. A response to a request that has already timed out is ignored. */
  #take(answer: StreamedResult): void {
    const id = Number(answer.correlationId);
    this.#answeredId = Math.max(this.#answeredId, id);
    const waiter = this.#waiters.get(id);
    this.#waiters.delete(id);
    waiter?.resolve(answer);
  }

  #look(): void {
    this.#timer = undefined;
    if (this.#signal.aborted) return;
    const nowMs = this.#ports.clock.monotonicMs();
    const hasAdvanced = this.#answeredId > this.#checkedId;
    this.#checkedId = this.#answeredId;
    for (const [id, waiter] of this.#waiters) {
      if (hasAdvanced && id > this.#answeredId) waiter.deadlineMs = Math.min(waiter.latestMs, nowMs + waiter.timeoutMs);
      if (waiter.deadlineMs > nowMs) continue;
      this.#waiters.delete(id);
      waiter.reject(
        new DomainError('TIMEOUT', `${this.#channel.address} did not respond in time`, { outcomeUnknown: true }),
      );
    }
    if (this.#waiters.size === 0 && nowMs - this.#usedAtMs > idleMs) this.#end();
    if (this.#call !== undefined) this.#timer = this.#lookLater();
  }

  #end(): void {
    this.#call?.end();
    this.#call = undefined;
  }

  #lookLater(): Timer {
    return this.#ports.timers.after(lookEveryMs, () => this.#look());
  }
}
