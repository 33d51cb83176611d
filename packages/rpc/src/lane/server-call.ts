/**
 * Moves the bytes of one `Call` over an HTTP/2 stream, as gRPC, from the request headers to the trailers.
 *
 * The next response is requested only when the stream has capacity, and inbound.ts limits the unread requests. Every wait
 * for the client has a limit: `requestTimeoutMs` for a single request, and `stallMs` for a client that reads nothing, or
 * `flushMs` once the status is decided.
 */

import { constants, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { DomainError, Timer } from '@fleetmq/shared';
import { afterRunning } from '@fleetmq/shared';
import { Call, type CallSource, cancelledByClient } from '../call/call.ts';
import type { CallEnvironment } from '../call/environment.ts';
import { previousAttemptsHeader } from '../call/retry-policy.ts';
import { headerReader, type RawRoute, streamsRequests } from '../call/routes.ts';
import { connectionOfSession, type PeerConnection } from '../server/connection.ts';
import { resetStream, StreamOutlet } from '../server/outlet.ts';
import { afterSilence, ResponseWriter } from '../server/response-writer.ts';
import { afterPoll } from './after-poll.ts';
import { frameOf, type RawMessage } from './frames.ts';
import { type GzipMessages, gzipMessagesOf } from './gzip.ts';
import { Inbound } from './inbound.ts';
import { letGoOfChunk } from './received-memory.ts';
import { okTrailers, sendHeaders, sendOnlyTrailers, sendTrailers } from './server-answer.ts';
import { noRequestWithin, SingleRequest } from './single-request.ts';
import { errorTrailers } from './status.ts';
import { parseTimeout } from './timeout.ts';

/** A stream's `error` event is followed by `close`, which reports how it ended. */
const ignoreError = (): void => undefined;

/** The small responses of a stream are written together, up to this size. */
const streamBufferBytes = 64 * 1024;

export class ServerCall implements CallSource {
  readonly connection: PeerConnection;
  readonly header: CallSource['header'];
  readonly #call: Call;
  readonly #route: RawRoute;
  readonly #stream: ServerHttp2Stream;
  readonly #environment: CallEnvironment;
  /** Limits the current wait for the client. */
  #timer: Timer | undefined;
  /** Set only if the call's messages may be compressed. */
  #gzip: GzipMessages | undefined;
  #inbound: Inbound | undefined;
  /** Created for the first response that is not a small unary one. */
  #writer: ResponseWriter | undefined;
  #trailers = okTrailers;
  #isAbandoned = false;
  #hasJustPaused = false;
  /** Undefined once the stream has closed. */
  #closeListeners: (() => void)[] | undefined = [];

  constructor(route: RawRoute, stream: ServerHttp2Stream, headers: IncomingHttpHeaders, environment: CallEnvironment) {
    this.connection = connectionOfSession(stream.session);
    this.header = headerReader(headers);
    this.#route = route;
    this.#stream = stream;
    this.#environment = environment;
    this.#call = new Call(route.method, this, environment);
  }

  readonly onClose = (callback: () => void): void => {
    if (this.#closeListeners === undefined) callback();
    else this.#closeListeners.push(callback);
  };

  readonly giveUp = (reason: DomainError): void => {
    this.#isAbandoned = true;
    this.#call.fail(reason);
    resetStream(this.#stream, constants.NGHTTP2_ENHANCE_YOUR_CALM);
  };

  /** Starts the call. It never throws. */
  serve(): void {
    this.#stream.on('error', ignoreError);
    this.#stream.on('close', () => this.#closed());
    this.#guard(() => {
      this.#gzip = gzipMessagesOf(this.header('grpc-encoding'), this.#environment.limits.readMaxBytes);
      const timeout = this.header('grpc-timeout');
      if (this.#call.admit(timeout === undefined ? undefined : parseTimeout(timeout)).isOver) return;
      if (streamsRequests(this.#route.method)) void this.#run(this.#readAll());
      else this.#readOne();
    });
  }

  onEnd(error: DomainError | undefined): void {
    const stream = this.#stream;
    this.#inbound?.drop(error);
    // Any further request data is read and discarded, so that the stream can end.
    if (!stream.destroyed) stream.resume();
    if (stream.destroyed || stream.closed || this.#isAbandoned) return;
    const { flushMs } = this.#environment.limits;
    const leftMs = error === undefined && this.#route.kind === 'unary' ? this.#call.deadlineMs : undefined;
    const reset = (): void => resetStream(stream, constants.NGHTTP2_CANCEL);
    this.#timer?.cancel();
    this.#timer = afterSilence(this.#call, this.#environment, Math.min(flushMs, leftMs ?? flushMs), reset);
    if (error === undefined) return;
    if (this.#writer === undefined) this.#sendStatus(error);
    else this.#writer.whenIdle(() => this.#sendStatus(error));
  }

  #sendStatus(error: DomainError | undefined): void {
    const stream = this.#stream;
    if (error !== undefined) this.#trailers = errorTrailers(error, this.header(previousAttemptsHeader));
    if (error !== undefined && !stream.headersSent) sendOnlyTrailers(stream, this.#trailers);
    else if (this.#sendHeaders()) stream.end();
  }

  /** Reads the only request, and runs the handler once the client has ended its half of the stream. */
  #readOne(): void {
    const { limits, buffers } = this.#environment;
    const { readMaxBytes, requestTimeoutMs } = limits;
    const onLarge = (bytes: number): void => void this.#pauseForMemory(bytes);
    const compressed = this.#gzip?.marked;
    const request = new SingleRequest(readMaxBytes, { buffers, letGo: letGoOfChunk, compressed, onLarge });
    this.#timer = afterRunning(this.#environment, requestTimeoutMs, () =>
      this.#call.fail(noRequestWithin(requestTimeoutMs)),
    );
    this.#read(
      (chunk) => request.push(chunk),
      () => void this.#run(request.finish()),
    );
  }

  async #pauseForMemory(bytes: number): Promise<void> {
    const reserving = this.#call.reserveRequest(bytes);
    if (reserving === undefined) return;
    this.#stream.pause();
    await reserving;
    if (!this.#stream.destroyed) this.#stream.resume();
  }

  #readAll(): AsyncIterable<Uint8Array> {
    const { limits, buffers } = this.#environment;
    const { readMaxBytes: messageBytesMax, receiveBufferBytes: bufferBytesMax } = limits;
    const inbound = new Inbound({
      messageBytesMax,
      bufferBytesMax,
      buffers,
      compressed: this.#gzip?.marked,
      // The requests of a client stream have no responses that would free their memory.
      reserve: this.#route.kind === 'bidi_streaming' ? (bytes) => this.#call.reserveRequest(bytes) : undefined,
      wakesAfterPoll: true,
    });
    inbound.attach(this.#stream);
    this.#inbound = inbound;
    this.#read(
      (chunk) => inbound.push(chunk),
      () => inbound.finish(),
    );
    return this.#gzip?.openAll(inbound) ?? inbound;
  }

  #read(onChunk: (chunk: Buffer) => void, onEnd: () => void): void {
    this.#stream.on('data', (chunk: Buffer) => this.#guard(() => onChunk(chunk)));
    // Node ends a stream that was reset like one whose request is complete. Such a call ends when its stream closes.
    this.#stream.on('end', () => this.#stream.aborted || this.#guard(onEnd));
  }

  /** Nothing that a client sends may throw into the event loop. */
  #guard(step: () => void): void {
    try {
      if (!this.#call.isOver) step();
    } catch (error) {
      this.#call.fail(error);
    }
  }

  async #run(received: Uint8Array | AsyncIterable<Uint8Array>): Promise<void> {
    const [call, route, gzip] = [this.#call, this.#route, this.#gzip];
    try {
      // As a step, decompression waits for the gate. The request timeout limits that wait.
      const isCompressed = gzip !== undefined && received instanceof Uint8Array;
      const input = (isCompressed ? await call.step(() => gzip.open(received)) : received) as never;
      if (!call.isOver) this.#timer?.cancel();
      if (route.kind === 'unary' || route.kind === 'client_streaming') {
        await call.respond(
          () => route.handler(input, call),
          (response) => this.#sendOnly(frameOf(call.checkSize(response))),
        );
        return;
      }
      const handle = (): AsyncIterable<RawMessage> => {
        // Some clients, such as tonic, send no request until they have the headers. The one turn of delay keeps a stream that
        // is reset as soon as it opens from counting as answered, which would exempt it from the limit on resets.
        if (route.kind === 'bidi_streaming') setImmediate(() => call.isOver || this.#sendHeaders());
        return route.handler(input, call);
      };
      this.#sendAll(handle);
    } catch (error) {
      call.fail(error);
    }
  }

  /** A frame that is one buffer is small. */
  #sendOnly(frame: RawMessage): void {
    const stream = this.#stream;
    if (frame instanceof Uint8Array) {
      if (this.#sendHeaders()) stream.end(frame);
      return;
    }
    const writer = this.#openWriter(0);
    const claim = writer.admit(frame, this.#call.takeClaim());
    this.#sendHeaders();
    writer.end(frame, claim);
  }

  #sendAll(handle: () => AsyncIterable<RawMessage>): void {
    const call = this.#call;
    const writer = this.#openWriter(streamBufferBytes);
    const pauses = this.#route.kind === 'server_streaming';
    const write = (response: RawMessage, resume: () => void): void => {
      const frame = frameOf(call.checkSize(response));
      if (!this.#sendHeaders()) throw cancelledByClient;
      const claim = writer.admit(frame, call.takeClaim());
      if (!writer.write(frame, claim)) writer.whenIdle(resume);
      else if (pauses && !this.#hasJustPaused) this.#whenSent(resume);
      else resume();
    };
    call.pipe(handle, write, () => this.#sendStatus(undefined));
  }

  #openWriter(bufferBytes: number): ResponseWriter {
    const outlet = new StreamOutlet(this.connection, this.#stream);
    this.#writer = new ResponseWriter(this.#call, this.#environment, outlet, { bufferBytes });
    return this.#writer;
  }

  /** Lets a live record be sent before its subscription prepares the next. A backlog of responses is sent without pauses. */
  #whenSent(resume: () => void): void {
    afterPoll(() => {
      this.#hasJustPaused = true;
      afterPoll(() => {
        this.#hasJustPaused = false;
      });
      resume();
    });
  }

  /** Sends the response headers once. Returns false if the stream is gone. */
  #sendHeaders(): boolean {
    const stream = this.#stream;
    if (stream.destroyed || stream.closed) return false;
    if (stream.headersSent) return true;
    stream.once('wantTrailers', () => sendTrailers(stream, this.#trailers));
    sendHeaders(stream);
    return true;
  }

  #closed(): void {
    const listeners = this.#closeListeners ?? [];
    this.#closeListeners = undefined;
    this.#call.fail(cancelledByClient);
    this.#timer?.cancel();
    this.#writer?.close();
    for (const listener of listeners) listener();
  }
}
