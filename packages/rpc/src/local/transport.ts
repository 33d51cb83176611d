/**
 * Calls a lane in the same process without a socket, as the gateway of `fleetmq server` calls its broker. The calls carry
 * the same encoded messages, pass the same gate and end with the same errors as over HTTP/2. Messages are copied, because
 * each side reuses its memory. A sender can spare the receiver parsing the copy (`OwnedMessage.onCopied`).
 *
 * Typed calls, calls to routes that the lane lacks, and all calls once the listener is closing, use the socket.
 * The listener's drain does not wait for these calls, so the caller must stop first.
 */

import type { DescMethod } from '@bufbuild/protobuf';
import { type BufferPool, BusySet, DomainError, fromErrorResponse, transientBytes, whenAborted } from '@fleetmq/shared';
import type { NodeIdentity } from '@fleetmq/shared/runtime/identity';
import { Call } from '../call/call.ts';
import { toErrorResponse } from '../call/errors.ts';
import { headerReader, methodPath, type RawRoute } from '../call/routes.ts';
import type { LaneTransport, RawBidiCall, RawCallOptions } from '../lane/client.ts';
import { cancellation } from '../lane/client-errors.ts';
import { copyPieces, discardMessage, messageLength, type RawMessage } from '../lane/frames.ts';
import type { Lane } from '../lane/server.ts';
import { type PeerConnection, unknownConnection } from '../server/connection.ts';
import { RequestQueue } from './request-queue.ts';

declare module '@fleetmq/shared/node' {
  interface ServiceContext {
    /** Shared by the services of one process: their internal listeners by URL, which they call without a socket. */
    readonly localLanes?: Map<string, Lane> | undefined;
  }
}

export interface LocalCaller {
  /** The identity that the caller's certificate would prove. */
  readonly node: NodeIdentity;
  /** The pool that large responses are copied into. */
  readonly buffers: BufferPool | undefined;
  /** The limit on open calls, besides those that use the socket. Default 4,096. */
  readonly callsMax?: number;
  /** Returns the error for a call beyond that limit. */
  readonly tooManyCalls?: () => DomainError;
  /** Returns the transport to the lane's listener. */
  readonly socket: () => LaneTransport;
}

export function createLocalTransport(lane: Lane, caller: LocalCaller): LaneTransport {
  return new LocalTransport(lane, caller);
}

class LocalTransport implements LaneTransport {
  readonly unary: LaneTransport['unary'] = (...args) => this.#caller.socket().unary(...args);
  readonly stream: LaneTransport['stream'] = (...args) => this.#caller.socket().stream(...args);
  readonly #lane: Lane;
  readonly #caller: LocalCaller;
  readonly #connection: PeerConnection;
  readonly #calls = new BusySet<Call>();

  constructor(lane: Lane, caller: LocalCaller) {
    this.#lane = lane;
    this.#caller = caller;
    this.#connection = { ...unknownConnection, address: '127.0.0.1:0', protocol: 'http2', node: caller.node };
  }

  get baseUrl(): string {
    return this.#caller.socket().baseUrl;
  }

  get openCalls(): number {
    return this.#calls.size + this.#caller.socket().openCalls;
  }

  async rawUnary(method: DescMethod, message: RawMessage, options: RawCallOptions = {}): Promise<Uint8Array> {
    const route = this.#routeOf(method);
    if (route?.kind !== 'unary') return await this.#caller.socket().rawUnary(method, message, options);
    const call = this.#open(method, options);
    const request = this.#copyRequest(call, message);
    return await call.respond(() => route.handler(request, call), this.#receiver(call, options));
  }

  rawServerStream(
    method: DescMethod,
    message: RawMessage,
    options: RawCallOptions = {},
  ): AsyncIterableIterator<Uint8Array> {
    const route = this.#routeOf(method);
    if (route?.kind !== 'server_streaming') return this.#caller.socket().rawServerStream(method, message, options);
    const call = this.#open(method, options);
    const request = this.#copyRequest(call, message);
    return call.stream(() => route.handler(request, call), this.#receiver(call, options));
  }

  rawBidi(method: DescMethod, options: RawCallOptions = {}): RawBidiCall {
    const route = this.#routeOf(method);
    if (route?.kind !== 'bidi_streaming') return this.#caller.socket().rawBidi(method, options);
    const requests = new RequestQueue(this.#lane.environment.limits.receiveBufferBytes);
    const call = this.#open(method, options, requests);
    return {
      send: (message) => requests.push(this.#copyRequest(call, message)),
      drained: () => requests.drained(),
      end: () => requests.end(),
      responses: call.stream(() => route.handler(requests, call), this.#receiver(call, options)),
      close: () => call.fail(new DomainError('CANCELLED', 'the call was closed')),
    };
  }

  close(): Promise<void> {
    for (const call of this.#calls) call.fail(new DomainError('CANCELLED', 'the transport was closed'));
    return this.#caller.socket().close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #routeOf(method: DescMethod): RawRoute | undefined {
    return this.#lane.environment.draining.aborted ? undefined : this.#lane.routeAt(methodPath(method));
  }

  #open(method: DescMethod, { signal, timeoutMs, headers }: RawCallOptions, requests?: RequestQueue): Call {
    const { size } = this.#calls;
    if (size >= (this.#caller.callsMax ?? 4_096))
      throw this.#caller.tooManyCalls?.() ?? new DomainError('LIMIT_EXCEEDED', `${size} local calls are open`);
    const cancel = (): void => call.fail(cancellation(signal?.reason));
    const stopListening = signal && whenAborted(signal, cancel);
    const giveUp = (reason: DomainError): void => call.fail(reason);
    const onEnd = (error: DomainError | undefined): void => {
      this.#calls.delete(call);
      stopListening?.();
      requests?.fail(error ?? new DomainError('CANCELLED', 'the call has ended'));
    };
    const errorFor = (error: DomainError): DomainError => asReceived(error, signal);
    const source = { connection: this.#connection, header: headerReader(headers), giveUp, onEnd, errorFor };
    const call = new Call(method, source, this.#lane.environment);
    this.#calls.add(call);
    if (signal?.aborted === true) cancel();
    return call.admit(timeoutMs);
  }

  #receiver(call: Call, { onData }: RawCallOptions): (response: RawMessage) => Uint8Array {
    return (response) => {
      const bytes = copy(call.checkSize(response), this.#caller.buffers);
      discardMessage(response);
      // From here on, the caller counts it.
      call.takeClaim()?.release();
      onData?.();
      return bytes;
    };
  }

  /** A request that is too large fails the call. */
  #copyRequest(call: Call, message: RawMessage): Uint8Array {
    const { limits, buffers } = this.#lane.environment;
    const length = messageLength(message);
    if (length <= limits.readMaxBytes) return copy(message, buffers);
    const text = `a message of ${length} bytes is over the limit of ${limits.readMaxBytes} bytes; see limits.message-bytes on a gateway`;
    call.fail(new DomainError('REQUEST_TOO_LARGE', text));
    return new Uint8Array(0);
  }
}

/** An error of the server keeps only what a status carries. The caller's own reason stays as it is. */
function asReceived(error: DomainError, signal: AbortSignal | undefined): DomainError {
  return error === signal?.reason ? error : fromErrorResponse(toErrorResponse(error));
}

function copy(message: RawMessage, buffers: BufferPool | undefined): Uint8Array {
  const length = messageLength(message);
  const bytes = buffers?.take(length)?.bytes ?? transientBytes(length);
  copyPieces(message, bytes, 0);
  if ('onCopied' in message) message.onCopied?.(bytes);
  return bytes;
}
