/**
 * One call on the lane server, from the request headers to the trailers. It is also the context that the handler receives.
 *
 * States: reading the request -> handler running -> concluded (status decided; the last bytes may be unsent) -> closed.
 * A call concludes exactly once, by whichever comes first: the handler's result or error, the deadline, cancellation, a stalled
 * reader or shutdown. After that, nothing from the handler is sent, its signal is aborted unless the call succeeded, and its
 * iterator gets `return()`.
 * Backpressure: the next outgoing message is pulled only when the stream has capacity; for incoming ones, see inbound.ts.
 * Every wait has a limit: the request timeout for a single-message request, the deadline for a unary call, `stallMs` for a
 * client that reads nothing, and `flushMs` for the last bytes.
 */
import { constants, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import { performance } from 'node:perf_hooks';
import type { DescMethod } from '@bufbuild/protobuf';
import { type ContextValues, createContextValues } from '@connectrpc/connect';
import { type BufferPool, DomainError, type ErrorName, type Logger } from '@fleetmq/shared';
import { toDomainError } from '../call/errors.ts';
import type { CallObservation, Gate, LaneLimits } from '../call/limits.ts';
import { methodPath, type RawContext, type RawRoute } from '../call/routes.ts';
import { connectionOfSession, type PeerConnection } from '../server/connection.ts';
import { endWithFrame, FrameReader, messageLength, type RawMessage, writeFrame } from './frames.ts';
import { type GzipMessages, gzipMessagesOf } from './gzip.ts';
import { Inbound } from './inbound.ts';
import { letGoOfChunk } from './received-memory.ts';
import { okTrailers, sendHeaders, sendOnlyTrailers, sendTrailers } from './server-answer.ts';
import { errorTrailers } from './status.ts';
import { parseTimeout, timerMsMax } from './timeout.ts';

/** What all calls of one lane share. */
export interface CallEnvironment {
  readonly limits: LaneLimits;
  readonly logger: Logger;
  readonly draining: AbortSignal;
  readonly calls: Set<ServerCall>;
  readonly gate: Gate | undefined;
  readonly buffers: BufferPool | undefined;
  readonly onCall: ((observation: CallObservation) => void) | undefined;
}

/** One for all such calls: to make an error costs more than the rest of a call that is reset at once, and there may be floods of them. */
const cancelled = new DomainError('CANCELLED', 'the client cancelled the call or lost its connection');

/** Errors of a stream are followed by its close event, which says how it ended. */
const ignoreError = (): void => undefined;

export class ServerCall implements RawContext {
  readonly method: DescMethod;
  readonly connection: PeerConnection;
  readonly draining: AbortSignal;
  readonly #route: RawRoute;
  readonly #stream: ServerHttp2Stream;
  readonly #headers: IncomingHttpHeaders;
  readonly #environment: CallEnvironment;
  readonly #startedAt = performance.now();
  #deadlineAt: number | undefined;
  #timer: NodeJS.Timeout | undefined;
  #gated: Promise<void> | undefined;
  /** Only for a call whose messages may be compressed. */
  #gzip: GzipMessages | undefined;
  #controller: AbortController | undefined;
  #reason: DomainError | undefined;
  #values: ContextValues | undefined;
  #inbound: Inbound | undefined;
  #iterator: AsyncIterator<RawMessage> | undefined;
  #wake: (() => void) | undefined;
  #trailers = okTrailers;
  #concluded = false;
  #isRequestRead = false;
  #isClosed = false;
  #closeListeners: ((wasReset: boolean) => void)[] | undefined;

  /** A property and not a method, so that it may be taken apart from its call. */
  readonly header = (name: string): string | undefined => {
    const value = this.#headers[name];
    return Array.isArray(value) ? value.join(', ') : value;
  };

  constructor(route: RawRoute, stream: ServerHttp2Stream, headers: IncomingHttpHeaders, environment: CallEnvironment) {
    this.#route = route;
    this.#stream = stream;
    this.#headers = headers;
    this.#environment = environment;
    this.method = route.method;
    this.draining = environment.draining;
    this.connection = connectionOfSession(stream.session);
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.#reason !== undefined) this.#controller.abort(this.#reason);
    }
    return this.#controller.signal;
  }

  get deadlineMs(): number | undefined {
    return this.#deadlineAt === undefined ? undefined : Math.max(0, this.#deadlineAt - performance.now());
  }

  get peer(): string {
    return this.connection.address;
  }

  get values(): ContextValues {
    this.#values ??= createContextValues();
    return this.#values;
  }

  onClose(callback: (wasReset: boolean) => void): void {
    if (this.#isClosed) {
      callback(this.#wasReset);
      return;
    }
    this.#closeListeners ??= [];
    this.#closeListeners.push(callback);
  }

  get #wasReset(): boolean {
    return this.#stream.rstCode !== constants.NGHTTP2_NO_ERROR;
  }

  giveUp(reason: DomainError): void {
    if (!this.#concluded) this.#conclude(reason);
    this.#stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
  }

  /** Starts the call. Never throws. */
  serve(): void {
    this.#environment.calls.add(this);
    this.#stream.on('error', ignoreError);
    this.#stream.on('close', () => this.#closed());
    this.#stream.on('drain', () => this.#wake?.());
    try {
      this.#gzip = gzipMessagesOf(this.#headers['grpc-encoding'], this.#environment.limits.readMaxBytes);
      this.#startTimer();
      this.#openGate();
    } catch (error) {
      this.fail(toDomainError(error, this.#environment.logger));
      return;
    }
    this.#start(this.#route);
  }

  /** Ends the call with an error, unless it is concluded already. */
  fail(error: DomainError): void {
    if (this.#concluded) return;
    this.#conclude(error);
    const stream = this.#stream;
    if (stream.destroyed || stream.closed) return;
    const trailers = errorTrailers(error);
    if (stream.headersSent) {
      this.#trailers = trailers;
      stream.end();
    } else {
      sendOnlyTrailers(stream, trailers);
    }
    this.#boundFlush();
  }

  #start(route: RawRoute): void {
    switch (route.kind) {
      case 'unary':
        this.#readOne((request) => this.#run(async () => this.#reply(await route.handler(request, this))));
        break;
      case 'server_streaming':
        this.#readOne((request) => this.#run(() => this.#pump(route.handler(request, this))));
        break;
      case 'client_streaming': {
        const requests = this.#readAll();
        void this.#run(async () => this.#reply(await route.handler(requests, this)));
        break;
      }
      case 'bidi_streaming': {
        const requests = this.#readAll();
        void this.#run(() => {
          // Some clients, such as tonic, send no request until they have the headers. The one turn of delay keeps a stream that
          // is reset as soon as it opens from counting as answered, which would exempt it from the limit on resets.
          setImmediate(() => this.#concluded || this.#respond());
          return this.#pump(route.handler(requests, this));
        });
        break;
      }
    }
  }

  /** Before any message is read: one that is not marked as compressed may be so all the same, under an encoding unknown here. */
  #startTimer(): void {
    const { defaultTimeoutMs, maxTimeoutMs, requestTimeoutMs } = this.#environment.limits;
    const header = this.#headers['grpc-timeout'];
    const asked = typeof header === 'string' ? parseTimeout(header) : undefined;
    if (asked === 0) throw new DomainError('TIMEOUT', 'the deadline passed before the call started');
    const { kind } = this.#route;
    const timeoutMs =
      kind === 'unary' ? Math.min(asked ?? defaultTimeoutMs, maxTimeoutMs) : asked && Math.min(asked, timerMsMax);
    if (timeoutMs !== undefined) this.#deadlineAt = this.#startedAt + timeoutMs;
    const isOneRequest = kind === 'unary' || kind === 'server_streaming';
    const firstMs = isOneRequest ? Math.min(timeoutMs ?? requestTimeoutMs, requestTimeoutMs) : timeoutMs;
    if (firstMs !== undefined) this.#timer = setTimeout(() => this.#late(), firstMs);
  }

  /** One timer serves both bounds: that on the request, and the deadline, which may be further away. */
  #late(): void {
    const leftMs = this.deadlineMs;
    const isInTime = leftMs !== undefined && leftMs > 0 && (this.#isRequestRead || this.#concluded);
    if (isInTime) this.#timer = setTimeout(() => this.#late(), leftMs);
    else if (this.#concluded) this.#stream.close(constants.NGHTTP2_CANCEL);
    else this.fail(new DomainError('TIMEOUT', this.#lateText(leftMs)));
  }

  #lateText(leftMs: number | undefined): string {
    if (leftMs !== 0) return `no request within ${this.#environment.limits.requestTimeoutMs} ms`;
    return `the deadline of ${Math.round((this.#deadlineAt ?? 0) - this.#startedAt)} ms has passed`;
  }

  #openGate(): void {
    const gated = this.#environment.gate?.(this);
    if (gated === undefined) return;
    this.#gated = gated;
    gated.catch((error) => this.fail(toDomainError(error, this.#environment.logger)));
  }

  /** Reads the only request message and hands it over once the caller has ended its half. */
  #readOne(start: (request: Uint8Array) => Promise<void>): void {
    const { limits, buffers } = this.#environment;
    const compressed = this.#gzip?.marked;
    const reader = new FrameReader(limits.readMaxBytes, { buffers, letGo: letGoOfChunk, compressed });
    let request: Uint8Array | undefined;
    const deliver = (message: Uint8Array): void => {
      if (request !== undefined) throw new DomainError('UNIMPLEMENTED', 'more than one request message in this call');
      request = message;
    };
    this.#stream.on('data', (chunk: Buffer) => this.#guard(() => reader.push(chunk, deliver)));
    this.#stream.on('end', () =>
      this.#ended(() => {
        reader.finish();
        // The status that gRPC has for a wrong number of messages (statuscodes.md).
        if (request === undefined) throw new DomainError('UNIMPLEMENTED', 'no request message in this call');
        this.#isRequestRead = true;
        if (this.#deadlineAt === undefined) clearTimeout(this.#timer);
        this.#open(request, start);
      }),
    );
  }

  /** Behind the gate: to inflate costs more than to refuse. */
  #open(request: Uint8Array, start: (request: Uint8Array) => Promise<void>): void {
    const gzip = this.#gzip;
    if (gzip === undefined) void start(request);
    else void this.#run(async () => start(await gzip.open(request)));
  }

  #readAll(): AsyncIterable<Uint8Array> {
    const { limits, buffers } = this.#environment;
    const { readMaxBytes: messageBytesMax, receiveBufferBytes: bufferBytesMax } = limits;
    const gzip = this.#gzip;
    const inbound = new Inbound({ messageBytesMax, bufferBytesMax, buffers, compressed: gzip?.marked });
    inbound.attach(this.#stream);
    this.#inbound = inbound;
    this.#stream.on('data', (chunk: Buffer) => this.#guard(() => inbound.push(chunk)));
    this.#stream.on('end', () => this.#ended(() => inbound.finish()));
    return gzip === undefined ? inbound : gzip.openAll(inbound);
  }

  /** Node ends a stream that was reset like one whose request is complete. Such a call ends when its stream closes. */
  #ended(step: () => void): void {
    if (!this.#stream.aborted) this.#guard(step);
  }

  /** Runs a step of reading; nothing that a caller sends may throw into the event loop. */
  #guard(step: () => void): void {
    if (this.#concluded) return;
    try {
      step();
    } catch (error) {
      this.fail(toDomainError(error, this.#environment.logger));
    }
  }

  async #run(handle: () => Promise<void>): Promise<void> {
    try {
      if (this.#gated !== undefined) await this.#gated;
      if (!this.#concluded) await handle();
    } catch (error) {
      this.fail(toDomainError(error, this.#environment.logger));
    }
  }

  #reply(message: RawMessage): void {
    if (this.#concluded) return;
    const length = this.#checkedLength(message);
    this.#conclude(undefined);
    if (!this.#respond()) return;
    endWithFrame(this.#stream, message, length, this.connection);
    // A deadline that is nearer bounds the flush as well, without a timer of its own.
    if ((this.deadlineMs ?? Number.POSITIVE_INFINITY) > this.#environment.limits.flushMs) this.#boundFlush();
  }

  async #pump(messages: AsyncIterable<RawMessage>): Promise<void> {
    const iterator = messages[Symbol.asyncIterator]();
    this.#iterator = iterator;
    for (;;) {
      const next = await iterator.next();
      if (this.#concluded) return;
      if (next.done === true) break;
      const length = this.#checkedLength(next.value);
      if (!this.#respond()) return;
      if (!writeFrame(this.#stream, next.value, length, this.connection)) await this.#drained();
      if (this.#concluded) return;
    }
    this.#iterator = undefined;
    this.#conclude(undefined);
    if (!this.#respond()) return;
    this.#stream.end();
    this.#boundFlush();
  }

  #checkedLength(message: RawMessage): number {
    const length = messageLength(message);
    const { writeMaxBytes } = this.#environment.limits;
    if (length <= writeMaxBytes) return length;
    throw new DomainError(
      'REQUEST_TOO_LARGE',
      `the response of ${length} bytes is over the limit of ${writeMaxBytes} bytes`,
    );
  }

  /** Sends the response headers unless that is done. False when the stream is gone. */
  #respond(): boolean {
    const stream = this.#stream;
    if (stream.destroyed || stream.closed) return false;
    if (stream.headersSent) return true;
    stream.once('wantTrailers', () => sendTrailers(stream, this.#trailers));
    sendHeaders(stream);
    return true;
  }

  #drained(): Promise<void> {
    return new Promise((resolve) => {
      const { stallMs } = this.#environment.limits;
      const stall = setTimeout(() => this.#stalled(stallMs), stallMs);
      // Not assigned as it is written: see closed-stream.ts.
      const wake = (): void => {
        this.#wake = undefined;
        clearTimeout(stall);
        resolve();
      };
      this.#wake = wake;
    });
  }

  #stalled(stallMs: number): void {
    if (!this.#concluded) this.giveUp(new DomainError('LIMIT_EXCEEDED', `the client read nothing for ${stallMs} ms`));
  }

  #conclude(error: DomainError | undefined): void {
    this.#concluded = true;
    this.#observe(error?.code ?? 'OK');
    if (error !== undefined) {
      this.#reason = error;
      this.#controller?.abort(error);
      this.#endIterator();
    }
    this.#inbound?.drop(error);
    this.#wake?.();
    // What the caller still sends is read and thrown away, so that the stream can end.
    if (!this.#stream.destroyed) this.#stream.resume();
  }

  #endIterator(): void {
    const iterator = this.#iterator;
    this.#iterator = undefined;
    iterator?.return?.().catch((error: unknown) => {
      this.#environment.logger.warn(
        { err: error, method: methodPath(this.method) },
        'a handler failed during cancellation',
      );
    });
  }

  #observe(code: ErrorName | 'OK'): void {
    this.#environment.onCall?.({ method: this.method, code, durationMs: performance.now() - this.#startedAt });
  }

  #boundFlush(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#stream.close(constants.NGHTTP2_CANCEL), this.#environment.limits.flushMs);
  }

  #closed(): void {
    clearTimeout(this.#timer);
    this.#isClosed = true;
    this.#environment.calls.delete(this);
    if (!this.#concluded) this.#conclude(cancelled);
    for (const listener of this.#closeListeners ?? []) listener(this.#wasReset);
    this.#closeListeners = undefined;
  }
}
