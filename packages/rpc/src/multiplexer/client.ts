/**
 * Moves frequent small unary calls onto one CallService.StreamCalls stream. The stream is used only once the server has
 * said that it is ready, so calls stay unary behind a proxy that blocks or buffers it.
 *
 * A stream takes calls for two seconds and is then replaced. That ends an idle one, and lets calls follow a new
 * certificate or a load balancer as unary calls do. It stays open for as long as it has long polls, so that it can cancel them.
 */
import { DomainError, ForeignError, isDomainError, whenAborted } from '@fleetmq/shared';
import type { RawBidiCall } from '../lane/client-call.ts';
import { cancellation, timeout } from '../lane/client-errors.ts';
import { messageLength, type RawMessage } from '../lane/frames.ts';
import { timerMsMax } from '../lane/timeout.ts';
import {
  decodeResult,
  encodeCall,
  encodeCancellation,
  readTakesLongPolls,
  type StreamedCall,
  streamedCallBytesMax,
  streamedCallsMax,
} from './messages.ts';

/** Undefined means that the server has certainly not started the call. */
type Result = Uint8Array | DomainError | undefined;

interface OpenedStream {
  readonly call: RawBidiCall;
  /** The stream's own headers, which take precedence over a call's at the server. */
  readonly headers: Readonly<Record<string, string>>;
}

interface Stream extends OpenedStream {
  /** The calls without a response. One that its caller has abandoned still takes a slot at the server. */
  readonly waiters: Map<number, (result: Result) => void>;
  state: 'opening' | 'ready' | 'ending';
  /** False if the server has a short `limits.request-ms`. */
  takesLongPolls: boolean;
  /** The long polls whose callers are still waiting. */
  longPolls: number;
}

const lifetimeMs = 2_000;
/** A stream is opened after this many calls within its lifetime. */
const callsToOpen = 8;
/** After a stream was refused or never became ready, no other is tried for this long. */
const refusedMs = 60_000;
/** Long polls leave the other slots to calls that finish soon. */
const longPollsMax = streamedCallsMax / 2;

export class CallStreamClient {
  readonly #open: () => OpenedStream | undefined;
  #stream: Stream | undefined;
  #nextId = 1;
  #recentCalls = 0;
  #countedSinceMs = 0;
  #refusedUntilMs = 0;

  /** `open` returns undefined if the connection has no capacity for another stream. */
  constructor(open: () => OpenedStream | undefined) {
    this.#open = open;
  }

  /** Resolves with undefined if the caller must make the call on its own. Rejects as a unary call would. */
  async send(
    call: Omit<StreamedCall<RawMessage>, 'id'>,
    isLongPoll: boolean,
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array | undefined> {
    const stream = this.#readyStream();
    if (stream === undefined || signal?.aborted === true) return undefined;
    if (isLongPoll && (!stream.takesLongPolls || stream.longPolls === longPollsMax)) return undefined;
    const { path, timeoutMs, headers, message } = call;
    for (const name in stream.headers) if (headers[name] !== stream.headers[name]) return undefined;
    const id = this.#nextId++;
    const request = encodeCall({ id, path, timeoutMs, headers, message });
    if (messageLength(request) > streamedCallBytesMax || !trySend(stream.call, request)) return undefined;
    const { promise, resolve } = Promise.withResolvers<Result>();
    stream.waiters.set(id, resolve);
    if (isLongPoll) stream.longPolls++;
    const timer = setTimeout(() => resolve(timeout(path, timeoutMs)), Math.min(Math.max(0, timeoutMs), timerMsMax));
    const stopListening = signal && whenAborted(signal, () => resolve(cancellation(signal.reason)));
    const result = await promise;
    clearTimeout(timer);
    stopListening?.();
    if (stream.waiters.has(id)) trySend(stream.call, encodeCancellation(id));
    if (isLongPoll && --stream.longPolls === 0 && stream.state === 'ending') stream.call.end();
    if (isDomainError(result)) throw result;
    return result;
  }

  #readyStream(): Stream | undefined {
    const stream = this.#stream;
    if (stream !== undefined) {
      return stream.state === 'ready' && stream.waiters.size < streamedCallsMax ? stream : undefined;
    }
    const nowMs = performance.now();
    if (nowMs - this.#countedSinceMs > lifetimeMs) [this.#countedSinceMs, this.#recentCalls] = [nowMs, 0];
    const opened = ++this.#recentCalls >= callsToOpen && nowMs >= this.#refusedUntilMs ? this.#open() : undefined;
    if (opened !== undefined)
      void this.#run({ ...opened, waiters: new Map(), state: 'opening', takesLongPolls: false, longPolls: 0 });
    return undefined;
  }

  /** Rejects only if there is a bug. */
  async #run(stream: Stream): Promise<void> {
    const { call, waiters } = stream;
    const retire = (pauseMs: number): void => {
      if (stream.state === 'ending') return;
      if (stream.state === 'opening') this.#refusedUntilMs = performance.now() + pauseMs;
      if (stream.state === 'opening') call.close();
      else if (stream.longPolls === 0) call.end();
      stream.state = 'ending';
      this.#stream = undefined;
    };
    this.#stream = stream;
    const timer = setTimeout(retire, lifetimeMs, refusedMs);
    let result: Result;
    let isRefused = false;
    try {
      for await (const response of call.responses) {
        const decoded = decodeResult(response);
        if (stream.state === 'opening') {
          stream.state = 'ready';
          stream.takesLongPolls = readTakesLongPolls(response);
        }
        waiters.get(decoded.id)?.(decoded.result);
        waiters.delete(decoded.id);
      }
    } catch (cause) {
      // A server that is only restarting will soon serve the stream, whatever its proxy returns meanwhile.
      isRefused = !isDomainError(cause) || !(cause.retriable || cause instanceof ForeignError);
      const isCancelled = isDomainError(cause) && cause.code === 'CANCELLED';
      const options = { outcomeUnknown: true, cause };
      result = isCancelled ? cause : new DomainError('NOT_AVAILABLE', (cause as Error).message, options);
    }
    clearTimeout(timer);
    retire(isRefused ? refusedMs : lifetimeMs);
    for (const resolve of waiters.values()) resolve(result);
  }
}

/** Returns false if the stream has ended or its buffer is full, in which case nothing was sent. */
function trySend(call: RawBidiCall, request: RawMessage): boolean {
  try {
    call.send(request);
    return true;
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return false;
  }
}
