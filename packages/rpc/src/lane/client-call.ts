/**
 * One call on the lane's client, from the request headers to the status. The response goes to a receiver: the message
 * of a unary call, or the queue of a stream.
 *
 * A call waits for a session (holding outgoing messages, within the same limit), is open, and then is over. It ends
 * once, through the peer's status, the local deadline, the caller's signal, a broken connection or `fail`. After that
 * nothing is sent, and the receiver has had exactly one `finish` or `fail`. Errors are DomainErrors. A timeout or a
 * lost connection never means that the peer did not act; only `unprocessed` does (RFC 9113, sections 6.8 and 8.7), and
 * then the call may be retried.
 */

import { type ClientHttp2Stream, constants, type IncomingHttpHeaders } from 'node:http2';
import { addAbortSignal } from 'node:stream';
import type { DescMethod } from '@bufbuild/protobuf';
import { ConnectionError, DomainError, isDomainError, withoutStack } from '@fleetmq/shared';
import { methodPath } from '../call/routes.ts';
import { AnswerStatus, errorOfAnswer, errorOfReset } from './answer-status.ts';
import { cancellation, timeout } from './client-errors.ts';
import { letGoOfStream } from './closed-stream.ts';
import { endWithFrame, messageLength, type RawMessage, writeFrame } from './frames.ts';
import { timerMsMax } from './timeout.ts';

/** Receives the peer's response. `push` and `finish` may throw DomainErrors for invalid gRPC. */
export interface Receiver {
  attach?(stream: ClientHttp2Stream): void;
  push(chunk: Uint8Array): void;
  finish(): void;
  fail(error: DomainError): void;
}

/** A call whose request is a stream. */
export interface RawBidiCall {
  /**
   * Returns false above the high-water mark, and the caller should then await `drained()`. Throws the call's error if it
   * has ended, and LIMIT_EXCEEDED if the buffer is full.
   */
  send(message: RawMessage): boolean;
  /** Resolves when `send` has capacity again. Rejects with the call's error if the call ends. */
  drained(): Promise<void>;
  /** Ends the request stream. Responses can still arrive. */
  end(): void;
  /** Supports one consumer. Leaving the loop early cancels the call. */
  readonly responses: AsyncIterableIterator<Uint8Array>;
  /** Cancels the call unless it has already ended. */
  close(): void;
}

export interface ClientCallOptions {
  readonly method: DescMethod;
  readonly receiver: Receiver;
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal | undefined;
  readonly onData: (() => void) | undefined;
  readonly writeMaxBytes: number;
  /** Above this many unsent bytes, `send` returns false. Above twice as many, it throws. */
  readonly sendBufferBytes: number;
  /** The host and port, for error messages. */
  readonly peer: string;
  /** Returns the error message for a connection that is lost during the call. */
  readonly failureText: (stream: ClientHttp2Stream) => string;
  /** The error for headers above the peer's limit, for which it resets the stream as it does for a flood. */
  readonly headerError: (stream: ClientHttp2Stream) => DomainError | undefined;
  /** Called once, when the call ends. */
  readonly onOver: (call: ClientCall) => void;
}

interface Waiter {
  resolve(): void;
  reject(error: DomainError): void;
}

export class ClientCall {
  readonly #options: ClientCallOptions;
  readonly #responded = Promise.withResolvers<IncomingHttpHeaders>();
  #onSent: (() => void) | undefined;
  #stream: ClientHttp2Stream | undefined;
  #held: RawMessage[] = [];
  #heldBytes = 0;
  #hasEnded = false;
  readonly #status = new AnswerStatus();
  #timer: NodeJS.Timeout | undefined;
  #over = false;
  #error: DomainError | undefined;
  #streamError: Error | undefined;
  #waiters: Waiter[] = [];
  /** The response headers, once they have arrived. */
  headers: IncomingHttpHeaders = {};
  /** The response trailers, once they have arrived. */
  trailers: IncomingHttpHeaders = {};
  /** True if the peer has certainly not started to process this call. */
  unprocessed = false;

  constructor(options: ClientCallOptions) {
    this.#options = options;
    this.#responded.promise.catch(() => undefined); // Only some callers ask for the headers.
    const { timeoutMs, signal } = options;
    if (timeoutMs !== undefined) {
      // Node fires a timer after 1 ms if its delay exceeds 2^31-1, so a very long deadline would expire at once.
      this.#timer = setTimeout(() => this.#late(timeoutMs), Math.min(timeoutMs, timerMsMax));
    }
    signal?.addEventListener('abort', this.#onAbort, { once: true });
    if (signal?.aborted === true) this.#onAbort();
  }

  get isOver(): boolean {
    return this.#over;
  }

  /** Resolves with the response headers, or rejects if the call ends without any. */
  get responded(): Promise<IncomingHttpHeaders> {
    return this.#responded.promise;
  }

  /** Attaches the call's stream once the session is open, and sends the buffered messages. */
  start(stream: ClientHttp2Stream): void {
    stream.on('error', (error) => {
      this.#streamError = error;
    });
    if (this.#over) {
      cancel(stream);
      return;
    }
    this.#stream = stream;
    this.#options.receiver.attach?.(stream);
    stream.on('response', (headers) => this.#guard(() => this.#onResponse(headers)));
    stream.on('trailers', (headers) => this.#onTrailers(headers));
    stream.on('data', (chunk: Buffer) =>
      this.#guard(() => {
        this.#status.takeData();
        this.#options.onData?.();
        this.#options.receiver.push(chunk);
      }),
    );
    stream.on('end', () => this.#guard(() => this.#onEnd()));
    stream.on('close', () => this.#onClose(stream));
    stream.on('drain', () => this.#wake());
    stream.on('finish', () => this.#onSent?.());
    this.#sendHeld(stream);
  }

  /**
   * Sends one message. Returns false above the high-water mark, and the caller should then await `drained`. Throws if the
   * call has ended or the buffer is full.
   */
  send(message: RawMessage): boolean {
    this.#assertSendable();
    const length = this.#checkedLength(message);
    const waiting = this.#waitingBytes();
    if (waiting + length > 2 * this.#options.sendBufferBytes && waiting >= this.#options.sendBufferBytes) {
      throw new DomainError('LIMIT_EXCEEDED', `the send buffer is full (${waiting} bytes): wait for drained()`);
    }
    if (this.#stream === undefined) {
      this.#held.push(message);
      this.#heldBytes += length;
    } else {
      writeFrame(this.#stream, message, length);
    }
    return waiting + length < this.#options.sendBufferBytes;
  }

  /** Sends the last message and ends the request. */
  sendLast(message: RawMessage): void {
    this.#assertSendable();
    const length = this.#checkedLength(message);
    this.#hasEnded = true;
    if (this.#stream === undefined) this.#held.push(message);
    else endWithFrame(this.#stream, message, length);
  }

  /** Resolves when the whole request has been sent or the call has ended. Call it only once. */
  sent(): Promise<void> {
    if (this.#over || this.#stream?.writableFinished === true) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onSent = resolve;
    });
  }

  /** Ends the request stream. The response can still arrive. */
  end(): void {
    if (this.#hasEnded || this.#over) return;
    this.#hasEnded = true;
    this.#stream?.end();
  }

  /** Resolves when the send buffer is below its high-water mark. Rejects if the call ends. */
  drained(): Promise<void> {
    if (this.#over) return Promise.reject(this.#overError());
    if (this.#waitingBytes() < this.#options.sendBufferBytes) return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  /** Fails the call with this error and resets its stream, unless the call has already ended. */
  fail(error: DomainError): void {
    if (this.#over) return;
    this.#finish(error);
    if (this.#stream !== undefined) cancel(this.#stream);
  }

  readonly #onAbort = (): void => {
    this.fail(cancellation(this.#options.signal?.reason));
  };

  #late(timeoutMs: number): void {
    const { method, peer } = this.#options;
    if (this.#stream === undefined) {
      this.fail(
        new ConnectionError('TIMEOUT', 'unreachable', `cannot reach ${peer} in time`, { outcomeUnknown: false }),
      );
      return;
    }
    this.fail(timeout(methodPath(method), timeoutMs));
  }

  #assertSendable(): void {
    if (this.#over) throw this.#overError();
    if (this.#hasEnded) throw new DomainError('INVALID_REQUEST', 'a message is sent after the end of the request');
  }

  #overError(): DomainError {
    return this.#error ?? new DomainError('CANCELLED', 'the call has ended');
  }

  #checkedLength(message: RawMessage): number {
    const length = messageLength(message);
    const { writeMaxBytes } = this.#options;
    if (length <= writeMaxBytes) return length;
    throw new DomainError(
      'REQUEST_TOO_LARGE',
      `a message of ${length} bytes is over the limit of ${writeMaxBytes} bytes`,
    );
  }

  #waitingBytes(): number {
    return this.#stream === undefined ? this.#heldBytes : this.#stream.writableLength;
  }

  #sendHeld(stream: ClientHttp2Stream): void {
    const held = this.#held;
    this.#held = [];
    this.#heldBytes = 0;
    const last = this.#hasEnded ? held.pop() : undefined;
    for (const message of held) writeFrame(stream, message);
    if (last !== undefined) endWithFrame(stream, last);
    else if (this.#hasEnded) stream.end();
    this.#wake();
  }

  #wake(): void {
    if (this.#waitingBytes() >= this.#options.sendBufferBytes) return;
    for (const waiter of this.#waiters.splice(0)) waiter.resolve();
  }

  #onResponse(headers: IncomingHttpHeaders): void {
    this.#status.takeHeaders(headers, this.#options.method.methodKind === 'unary');
    this.headers = headers;
    if (this.#status.current !== undefined) this.trailers = headers;
    this.#responded.resolve(headers);
  }

  #onTrailers(headers: IncomingHttpHeaders): void {
    this.trailers = headers;
    this.#status.takeTrailers(headers);
  }

  #onEnd(): void {
    const status = this.#status.current;
    if (status === undefined) {
      throw new DomainError('NOT_AVAILABLE', 'the response ended without a gRPC status', { outcomeUnknown: true });
    }
    if (status.error === undefined) this.#options.receiver.finish();
    this.#finish(status.error);
    // Either both halves have ended, or the peer no longer wants the rest of the request: this resets it with NO_ERROR.
    if (this.#stream?.writableEnded === false) this.#stream.destroy();
  }

  #onClose(stream: ClientHttp2Stream): void {
    if (!this.#over) this.#finish(this.#errorOfClose(stream));
    letGoOfStream(stream);
  }

  #errorOfClose(stream: ClientHttp2Stream): DomainError {
    const { rstCode } = stream;
    const errorCode = (this.#streamError as NodeJS.ErrnoException | undefined)?.code;
    this.unprocessed =
      rstCode === constants.NGHTTP2_REFUSED_STREAM ||
      errorCode === 'ERR_HTTP2_GOAWAY_SESSION' ||
      errorCode === 'ERR_HTTP2_INVALID_SESSION' ||
      errorCode === 'ERR_HTTP2_OUT_OF_STREAMS';
    const text = this.unprocessed ? 'the peer did not take the call' : this.#options.failureText(stream);
    return (
      this.#status.current?.error ??
      this.#options.headerError(stream) ??
      errorOfReset(rstCode ?? 0, `${methodPath(this.#options.method)}: `, text, {
        outcomeUnknown: !this.unprocessed,
        cause: this.#streamError,
      })
    );
  }

  /** Runs a read step. Data from the peer may fail the call, but must never throw into the event loop. */
  #guard(step: () => void): void {
    if (this.#over) return;
    try {
      step();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.fail(errorOfAnswer(error));
    }
  }

  #finish(error: DomainError | undefined): void {
    this.#over = true;
    this.#error = error;
    clearTimeout(this.#timer);
    this.#options.signal?.removeEventListener('abort', this.#onAbort);
    this.#held = [];
    this.#heldBytes = 0;
    this.#onSent?.();
    // Capturing a stack trace is expensive, so the usual call, which succeeds with no waiters, creates no error.
    if (error !== undefined || this.#waiters.length > 0) {
      const failure = this.#overError();
      for (const waiter of this.#waiters.splice(0)) waiter.reject(failure);
      this.#responded.reject(failure);
    }
    this.#options.onOver(this);
    if (error !== undefined) this.#options.receiver.fail(error);
  }
}

const aborted = AbortSignal.abort();

/**
 * Resets a stream with CANCEL. The stream's own `close` would end the request normally before the reset, so the peer could
 * mistake a partial request for a complete one. An abort signal sends only the reset. Nothing reads the error that Node
 * creates for the abort, and omitting its stack trace cuts the cost to a fifth. That matters because a gateway may cancel
 * hundreds of calls in one turn.
 */
function cancel(stream: ClientHttp2Stream): void {
  if (stream.destroyed) return;
  withoutStack(() => addAbortSignal(aborted, stream));
}
