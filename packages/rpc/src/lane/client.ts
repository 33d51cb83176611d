/**
 * The client half of the lane: plain gRPC over HTTP/2 to one address. It is a Connect `Transport`, so every generated
 * client runs on it, and it also makes the hot calls with raw bytes.
 *
 * Both kinds of call throw DomainErrors, which Connect's `createClient` passes through unchanged. The code comes from
 * the server's ErrorResponse, or else from the gRPC status. A unary call that the peer has certainly not started is
 * retried once on a new connection; all other retries belong to the callers.
 *
 * Open calls, buffered bytes and message sizes are limited, and a unary call always has a deadline.
 */

import type { ClientHttp2Stream } from 'node:http2';
import {
  create,
  type DescMessage,
  type DescMethod,
  type DescMethodStreaming,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf';
import type { StreamResponse, Transport, UnaryResponse } from '@connectrpc/connect';
import { CallService } from '@fleetmq/gen/client/calls';
import { type BufferPool, BusySet, DomainError, isDomainError } from '@fleetmq/shared';
import { methodPath } from '../call/routes.ts';
import { CallStreamClient } from '../multiplexer/client.ts';
import { isLongPoll, mayBeStreamed, streamedCallBytesMax } from '../multiplexer/messages.ts';
import { BodyTurns, longBodyBytes } from './body-turns.ts';
import { ClientCall, type RawBidiCall, type Receiver } from './client-call.ts';
import { headerSizeError, plainHeaders, pushHeaders, webHeaders } from './client-headers.ts';
import { messageLength, type RawMessage } from './frames.ts';
import { Inbound } from './inbound.ts';
import { type ClientTls, LaneSession } from './session.ts';
import { formatTimeout } from './timeout.ts';
import { UnaryReceiver } from './unary-receiver.ts';

export interface LaneClientLimits {
  /** The maximum size of a response message, in bytes. Default 16 MiB. */
  readonly readMaxBytes: number;
  /** The maximum size of a request message, in bytes. Default 16 MiB. */
  readonly writeMaxBytes: number;
  /** How many unread response bytes a stream buffers before flow control stops the peer. Default 8 MiB. */
  readonly receiveBufferBytes: number;
  /** Above this many unsent bytes, `send` returns false, and refuses a message that would exceed twice as many. Default 1 MiB. */
  readonly sendBufferBytes: number;
  /** The maximum number of open calls on the transport. Default 4,096. */
  readonly callsMax: number;
  /** The timeout of a unary call that does not set one. Default 30 s. */
  readonly defaultTimeoutMs: number;
}

export interface LaneTransportOptions {
  /** `http://host:port` or `https://host:port`. If it has a path, that prefixes the path of every call. */
  readonly baseUrl: string;
  /** A function must return the same object until the options change. New calls then use a new connection. */
  readonly tls?: ClientTls | (() => ClientTls | undefined) | undefined;
  readonly limits?: Partial<LaneClientLimits>;
  /** The flow-control windows, in bytes per stream (default 1 MiB) and per connection (default 16 MiB). */
  readonly windows?: { readonly streamBytes?: number; readonly connectionBytes?: number };
  /**
   * While calls are open, a peer that is silent for `intervalMs` (default 30 s) gets a PING, and must respond within
   * `timeoutMs` (default 10 s).
   */
  readonly keepalive?: {
    readonly intervalMs?: number;
    readonly timeoutMs?: number;
    /** Asked repeatedly while a PING is late, with the peer's name and IP address. True ends the wait. It must not reject. */
    readonly isDown?: (hosts: readonly string[]) => Promise<boolean>;
  };
  /** The timeout for opening a connection, including the TLS and HTTP/2 handshakes. Default 5 s. */
  readonly connectTimeoutMs?: number;
  /** Memory that Node lets one HTTP/2 session use, in MiB. Default 64. */
  readonly sessionMemoryMiB?: number;
  /** Opens more connections when calls exceed the peer's stream limit, instead of queueing them. Default false. */
  readonly spreadCalls?: boolean;
  /**
   * The pool in which large responses are assembled. A caller that has finished with a response may release its lease
   * (`buffers.leaseOf(response)`), but need not. By default, each gets a new buffer.
   */
  readonly buffers?: BufferPool | undefined;
  /** Returns the error for a call beyond `limits.callsMax`. */
  readonly tooManyCalls?: (() => DomainError) | undefined;
  /** Returns extra headers, such as `authorization`. It is called when each call starts. */
  readonly headers?: (method: DescMethod) => Readonly<Record<string, string>>;
}

export interface RawCallOptions {
  readonly signal?: AbortSignal | undefined;
  /**
   * Sent as `grpc-timeout` and also enforced locally. If absent, a unary call uses the transport's default, and a stream
   * has no timeout.
   */
  readonly timeoutMs?: number | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Called whenever response bytes arrive, even if they do not complete a message. */
  readonly onData?: (() => void) | undefined;
}

export type { RawBidiCall };

export interface LaneTransport extends Transport, AsyncDisposable {
  readonly baseUrl: string;
  /** The number of calls in flight. */
  readonly openCalls: number;
  /** False once open calls take half of the peer's stream limit: another long call might starve the short ones. */
  readonly hasRoomForStream?: boolean;
  /** Changes with each new connection, which may lead to another process. Undefined while none is open. */
  readonly connectionId?: object | undefined;
  /** This end of that connection, as `address:port`. */
  readonly localAddress?: string | undefined;
  /** Makes a unary call. The response is a view of the receive buffers, so copy anything that you keep for long. */
  rawUnary(method: DescMethod, message: RawMessage, options?: RawCallOptions): Promise<Uint8Array>;
  /** Makes a server-streaming call, which starts immediately, not on iteration. Leaving the loop cancels it. */
  rawServerStream(method: DescMethod, message: RawMessage, options?: RawCallOptions): AsyncIterableIterator<Uint8Array>;
  /** Makes a bidirectional or client-streaming call. */
  rawBidi(method: DescMethod, options?: RawCallOptions): RawBidiCall;
  /** Ends all calls with CANCELLED or NOT_AVAILABLE and closes the connection. */
  close(): Promise<void>;
}

const defaultLimits: LaneClientLimits = {
  readMaxBytes: 16 * 1024 * 1024,
  writeMaxBytes: 16 * 1024 * 1024,
  receiveBufferBytes: 8 * 1024 * 1024,
  sendBufferBytes: 1024 * 1024,
  callsMax: 4_096,
  defaultTimeoutMs: 30_000,
};

export function createLaneTransport(options: LaneTransportOptions): LaneTransport {
  return new LaneClient(options);
}

class LaneClient implements LaneTransport {
  readonly baseUrl: string;
  readonly #limits: LaneClientLimits;
  readonly #session: LaneSession;
  readonly #host: string;
  readonly #pathPrefix: string;
  readonly #callHeaders: LaneTransportOptions['headers'];
  readonly #tooManyCalls: LaneTransportOptions['tooManyCalls'];
  readonly #baseHeaders: readonly string[];
  readonly #buffers: BufferPool | undefined;
  readonly #calls = new BusySet<ClientCall>();
  readonly #bodies = new BodyTurns();
  readonly #callStream = new CallStreamClient(() => {
    if (!this.hasRoomForStream || 2 * this.#calls.size >= this.#limits.callsMax) return undefined;
    const headers = this.#callHeaders?.(CallService.method.streamCalls) ?? {};
    return { call: this.rawBidi(CallService.method.streamCalls, { headers }), headers };
  });

  constructor(options: LaneTransportOptions) {
    this.baseUrl = options.baseUrl;
    this.#limits = { ...defaultLimits, ...options.limits };
    const { tls } = options;
    this.#session = new LaneSession({
      baseUrl: options.baseUrl,
      tls: typeof tls === 'function' ? tls : () => tls,
      connectTimeoutMs: options.connectTimeoutMs ?? 5_000,
      keepaliveMs: options.keepalive?.intervalMs ?? 30_000,
      keepaliveTimeoutMs: options.keepalive?.timeoutMs ?? 10_000,
      isDown: options.keepalive?.isDown,
      streamWindowBytes: options.windows?.streamBytes ?? 1024 * 1024,
      connectionWindowBytes: options.windows?.connectionBytes ?? 16 * 1024 * 1024,
      sessionMemoryMiB: options.sessionMemoryMiB ?? 64,
      spreadCalls: options.spreadCalls ?? false,
    });
    this.#callHeaders = options.headers;
    this.#tooManyCalls = options.tooManyCalls;
    this.#buffers = options.buffers;
    const { protocol, host, pathname } = new URL(options.baseUrl);
    this.#pathPrefix = pathname.replace(/\/+$/, '');
    this.#host = host;
    this.#baseHeaders = [
      ':method',
      'POST',
      ':scheme',
      protocol.slice(0, -1),
      ':authority',
      host,
      'content-type',
      'application/grpc+proto',
      'te',
      'trailers',
      'user-agent',
      'fleetmq',
    ];
  }

  get openCalls(): number {
    return this.#calls.size;
  }

  get connectionId(): object | undefined {
    return this.#session.connectionId;
  }

  get localAddress(): string | undefined {
    return this.#session.localAddress;
  }

  get hasRoomForStream(): boolean {
    return 2 * (this.#calls.size + 1) <= this.#session.streamsMax;
  }

  async rawUnary(method: DescMethod, message: RawMessage, options: RawCallOptions = {}): Promise<Uint8Array> {
    return (await this.#unary(method, message, options)).message;
  }

  rawServerStream(
    method: DescMethod,
    message: RawMessage,
    options: RawCallOptions = {},
  ): AsyncIterableIterator<Uint8Array> {
    const { call, inbound } = this.#stream(method, options);
    try {
      if (!call.isOver) call.sendLast(message);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      call.fail(error);
    }
    return inbound;
  }

  rawBidi(method: DescMethod, options: RawCallOptions = {}): RawBidiCall {
    const { call, inbound } = this.#stream(method, options);
    return {
      send: (message) => call.send(message),
      drained: () => call.drained(),
      end: () => call.end(),
      responses: inbound,
      close: () => {
        call.fail(new DomainError('CANCELLED', 'the call was closed'));
      },
    };
  }

  async unary<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    signal: AbortSignal | undefined,
    timeoutMs: number | undefined,
    header: HeadersInit | undefined,
    input: MessageInitShape<I>,
  ): Promise<UnaryResponse<I, O>> {
    const request = toBinary(method.input, create(method.input, input));
    const { message, call } = await this.#unary(method, request, {
      signal,
      timeoutMs,
      headers: plainHeaders(header),
    });
    return {
      stream: false,
      service: method.parent,
      method,
      message: fromBinary(method.output, message),
      get header() {
        return webHeaders(call?.headers ?? {});
      },
      get trailer() {
        return webHeaders(call?.trailers ?? {});
      },
    };
  }

  async stream<I extends DescMessage, O extends DescMessage>(
    method: DescMethodStreaming<I, O>,
    signal: AbortSignal | undefined,
    timeoutMs: number | undefined,
    header: HeadersInit | undefined,
    input: AsyncIterable<MessageInitShape<I>>,
  ): Promise<StreamResponse<I, O>> {
    const { call, inbound } = this.#stream(method, { signal, timeoutMs, headers: plainHeaders(header) });
    void pumpRequests(method.input, input, call);
    const responseHeaders = await call.responded;
    return {
      stream: true,
      service: method.parent,
      method,
      message: decodeAll(method.output, inbound),
      get header() {
        return webHeaders(responseHeaders);
      },
      get trailer() {
        return webHeaders(call.trailers);
      },
    };
  }

  async close(): Promise<void> {
    for (const call of this.#calls)
      call.fail(new DomainError('CANCELLED', `the transport to ${this.baseUrl} was closed`));
    await this.#session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #unary(method: DescMethod, message: RawMessage, options: RawCallOptions): Promise<UnaryAnswer> {
    const timeoutMs = options.timeoutMs ?? this.#limits.defaultTimeoutMs;
    const startedAt = performance.now();
    const path = methodPath(method);
    if (messageLength(message) < streamedCallBytesMax && mayBeStreamed(method)) {
      const headers = { ...this.#callHeaders?.(method), ...options.headers };
      const response = await this.#callStream.send(
        { path, timeoutMs, headers, message },
        isLongPoll(method, message),
        options.signal,
      );
      if (response !== undefined) return { message: response };
    }
    for (let attempt = 1; ; attempt++) {
      // Node prints a warning for a negative timer delay, which an expired deadline would produce.
      const leftMs = Math.max(0, timeoutMs - (performance.now() - startedAt));
      const receiver = new UnaryReceiver(this.#limits.readMaxBytes, this.#buffers);
      const call = this.#open(method, receiver, { ...options, timeoutMs: leftMs });
      try {
        this.#sendOnly(call, message);
        return { message: await receiver.answer, call };
      } catch (error) {
        if (!call.isOver && isDomainError(error)) call.fail(error);
        if (!call.unprocessed || attempt > 1) throw error;
      }
    }
  }

  #sendOnly(call: ClientCall, message: RawMessage): void {
    if (messageLength(message) < longBodyBytes) {
      if (!call.isOver) call.sendLast(message);
      return;
    }
    this.#bodies.take(async () => {
      if (call.isOver) return;
      try {
        call.sendLast(message);
        await call.sent();
      } catch (error) {
        if (!isDomainError(error)) throw error;
        call.fail(error);
      }
    });
  }

  #stream(method: DescMethod, options: RawCallOptions): { readonly call: ClientCall; readonly inbound: Inbound } {
    const { readMaxBytes, receiveBufferBytes } = this.#limits;
    const buffers = this.#buffers;
    const inbound = new Inbound({ messageBytesMax: readMaxBytes, bufferBytesMax: receiveBufferBytes, buffers });
    const call = this.#open(method, inbound, options);
    inbound.onReturn = () => call.fail(new DomainError('CANCELLED', 'the consumer left the stream'));
    return { call, inbound };
  }

  #open(method: DescMethod, receiver: Receiver, options: RawCallOptions): ClientCall {
    if (this.#calls.size >= this.#limits.callsMax) {
      throw (
        this.#tooManyCalls?.() ??
        new DomainError('LIMIT_EXCEEDED', `${this.#calls.size} calls to ${this.baseUrl} are open`)
      );
    }
    const { writeMaxBytes, sendBufferBytes } = this.#limits;
    const headers = this.#headers(method, options);
    const call = new ClientCall({
      method,
      receiver,
      timeoutMs: options.timeoutMs,
      signal: options.signal,
      onData: options.onData,
      writeMaxBytes,
      sendBufferBytes,
      peer: this.#host,
      failureText: (stream) => this.#session.failureText(stream),
      headerError: (stream) => headerSizeError(headers, this.#session.headerBytesMax(stream)),
      onOver: (ended) => this.#calls.delete(ended),
    });
    if (call.isOver) return call;
    this.#calls.add(call);
    const stream = this.#session.request(headers);
    if (stream !== undefined) call.start(stream);
    else void this.#openLater(call, headers);
    return call;
  }

  async #openLater(call: ClientCall, headers: readonly string[]): Promise<void> {
    try {
      let stream: ClientHttp2Stream | undefined;
      while (stream === undefined && !call.isOver) {
        await this.#session.ready();
        if (!call.isOver) stream = this.#session.request(headers);
      }
      if (stream !== undefined) call.start(stream);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      call.fail(error);
    }
  }

  #headers(method: DescMethod, options: RawCallOptions): string[] {
    const headers = [...this.#baseHeaders, ':path', this.#pathPrefix + methodPath(method)];
    if (options.timeoutMs !== undefined) headers.push('grpc-timeout', formatTimeout(options.timeoutMs));
    pushHeaders(headers, { ...this.#callHeaders?.(method), ...options.headers });
    return headers;
  }
}

interface UnaryAnswer {
  readonly message: Uint8Array;
  /** Absent if the call shared a stream. */
  readonly call?: ClientCall;
}

/** Encodes and sends a typed request stream, as fast as the peer reads it. */
async function pumpRequests<I extends DescMessage>(
  schema: I,
  input: AsyncIterable<MessageInitShape<I>>,
  call: ClientCall,
): Promise<void> {
  try {
    for await (const message of input) {
      if (call.isOver) return;
      if (!call.send(toBinary(schema, create(schema, message)))) await call.drained();
    }
    call.end();
  } catch (error) {
    // If the call failed, its receiver already has the error. If the input failed, this ends the call.
    call.fail(
      isDomainError(error) ? error : new DomainError('CANCELLED', 'the request stream failed', { cause: error }),
    );
  }
}

async function* decodeAll<O extends DescMessage>(schema: O, messages: Inbound): AsyncIterable<MessageShape<O>> {
  for await (const message of messages) yield fromBinary(schema, message);
}
