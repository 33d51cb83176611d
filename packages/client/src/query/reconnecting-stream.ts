/**
 * The connection of one query or event feed. It reopens its server stream, at the next gateway if there are several,
 * whenever the stream is cut, goes silent or outlives its token. Its owner builds each request, and so decides where to
 * resume. It reads only when its owner asks for a message, so a slow loop slows the gateway down through flow control.
 */

import type { DescMethodServerStreaming } from '@bufbuild/protobuf';
import { DomainError } from '@fleetmq/shared';
import { toClientError } from '../rpc/errors.ts';
import { outageLeftMs, waitsToOpen } from '../rpc/outages.ts';
import { retryDelayMs, sleep } from '../rpc/retry.ts';
import type { StreamDeps, StreamLifetime } from './stream-lifetime.ts';

export interface StreamCall<Message> {
  readonly method: DescMethodServerStreaming;
  /** Runs before each attempt. If it throws, the stream fails. */
  nextRequest(isNextTurn: boolean): Uint8Array;
  /** Whether the current attempt may end for a moment, so that other tabs can use its connection. */
  canResume?(): boolean;
  /** What it throws counts as a failure of the attempt, and is retried if it is retriable. */
  decode(bytes: Uint8Array): Message;
  /** True if the first message is all that is needed, so that a browser need not reserve a connection for it. */
  readonly isShort?: boolean;
}

/** A gateway sends something at least every 5 s. */
const silence = { checkMs: 4000, checksMax: 4 };
const backoff = { baseMs: 20, maxMs: 1000 };

export class ReconnectingStream {
  readonly #lifetime: StreamLifetime;
  readonly #deps: StreamDeps;
  #isNextTurn = false;
  #hasConnected = false;

  constructor(lifetime: StreamLifetime) {
    this.#lifetime = lifetime;
    this.#deps = lifetime.deps;
  }

  /** Yields the messages of one attempt after another. It ends only when the stream is closed. */
  async *messages<Message>(call: StreamCall<Message>): AsyncGenerator<Message, void> {
    const { clock, timers, random, network } = this.#deps.ports;
    const { signal } = this.#lifetime;
    let failingSinceMs = clock.monotonicMs();
    for (let failures = 1; !signal.aborted; failures++) {
      const { error, hasResponded } = yield* this.#attempt(call);
      if (signal.aborted) return;
      if (hasResponded) [failures, failingSinceMs] = [1, clock.monotonicMs()];
      if (this.#isNextTurn) continue;
      const delayMs = retryDelayMs(failures, error, random, backoff);
      const leftMs = this.#leftMs(failingSinceMs) - delayMs;
      if (!this.#isPassing(error) || leftMs <= 0) throw error;
      this.#lifetime.options.onRetry?.(error);
      await sleep(delayMs, timers, signal).catch(() => undefined);
      await network?.nextTry(leftMs, signal);
    }
  }

  async *#attempt<Message>(
    call: StreamCall<Message>,
  ): AsyncGenerator<Message, { error: DomainError; hasResponded: boolean }> {
    const request = call.nextRequest(this.#isNextTurn);
    this.#isNextTurn = false;
    const channel = this.#deps.metadata.anyChannel();
    const { address } = channel;
    const attempt = new AbortController();
    // A consumer's watchdog would set a timer for each message, and here every result is a message.
    let silentChecks = 0;
    const watchdog = this.#deps.ports.timers.every(silence.checkMs, () => {
      if (++silentChecks < silence.checksMax) return;
      attempt.abort(new DomainError('NOT_AVAILABLE', `the stream from ${address} has gone silent`));
    });
    const onData = (): void => {
      silentChecks = Math.min(0, silentChecks);
    };
    const end = (): void => {
      watchdog.cancel();
      attempt.abort();
    };
    this.#lifetime.signal.addEventListener('abort', end);
    let hasResponded = false;
    try {
      let isTurnOver = false;
      const offerTurnEnd = (): boolean => {
        isTurnOver = !hasResponded || call.canResume?.() === true;
        return isTurnOver;
      };
      const options = { signal: attempt.signal, onData, offerTurnEnd, keepsSlot: call.isShort !== true };
      for await (const bytes of channel.rawServerStream(call.method, request, options)) {
        if (attempt.signal.aborted) break;
        const message = call.decode(bytes);
        hasResponded = this.#hasConnected = true;
        // Nothing is read while the owner is busy, so that time does not count as silence.
        silentChecks = Number.NEGATIVE_INFINITY;
        yield message;
        silentChecks = 0;
      }
      this.#isNextTurn = isTurnOver;
      return { error: new DomainError('NOT_AVAILABLE', `${address} ended the stream early`), hasResponded };
    } catch (thrown) {
      return { error: toClientError(attempt.signal.aborted ? attempt.signal.reason : thrown), hasResponded };
    } finally {
      this.#lifetime.signal.removeEventListener('abort', end);
      end();
    }
  }

  #leftMs(failingSinceMs: number): number {
    const { ports, timeoutMs } = this.#deps;
    if (this.#hasConnected || waitsToOpen(ports, failingSinceMs, this.#lifetime.unavailableMs))
      return outageLeftMs(ports, failingSinceMs, this.#lifetime.unavailableMs);
    return outageLeftMs(ports, failingSinceMs, timeoutMs);
  }

  /** Reads are safe to retry, so a connection that broke without a status from the gateway is retried too. */
  #isPassing(error: DomainError): boolean {
    if (this.#hasConnected) return error.retriable || error.outcomeUnknown;
    // A busy gateway says when to try again. Any other limit would refuse a new query again.
    const isRefused = error.code === 'LIMIT_EXCEEDED' && error.retryAfterMs === undefined;
    return error.retriable && !isRefused;
  }
}
