/**
 * Moves the bytes of one server stream for every protocol that has its status in the body: Connect, gRPC-Web and server-sent events,
 * over HTTP/1.1 or HTTP/2. They differ only in their `WebProtocol`, so all have the same limits.
 *
 * Every wait for the client has a limit: `requestTimeoutMs` for the request, and `stallMs` for a client that reads nothing, or
 * `flushMs` once the status is decided.
 */
import type { OutgoingHttpHeaders } from 'node:http';
import type { DomainError, Timer } from '@fleetmq/shared';
import { afterRunning } from '@fleetmq/shared';
import { Call, type CallSource, cancelledByClient } from '../call/call.ts';
import type { CallEnvironment } from '../call/environment.ts';
import { type OnLeft, pushKey } from '../call/push.ts';
import { headerReader, type RawRoute } from '../call/routes.ts';
import type { RawMessage } from '../lane/frames.ts';
import { noRequestWithin } from '../lane/single-request.ts';
import type { PeerConnection } from '../server/connection.ts';
import { afterSilence, ResponseWriter, webWriting } from '../server/response-writer.ts';
import type { NodeHandler } from '../server/rpc-server-limits.ts';
import { type Exchange, exchangeOf } from './exchange.ts';

export type StreamRoute = RawRoute & { readonly kind: 'server_streaming' };

/** How one call is encoded. Only `end` must not throw. */
export interface WebProtocol {
  /** Of the response. */
  readonly headers: OutgoingHttpHeaders;
  readonly timeoutMs: number | undefined;
  /** Takes a part of the request's body. */
  receive(chunk: Buffer): void;
  /** Returns the handler's request, once the body has ended and the gate has admitted the call. */
  request(): Uint8Array;
  /** Returns the bytes to send for a response, if any. */
  encode(response: RawMessage): RawMessage | undefined;
  /** Converts any run of those bytes just before it is written, so that a large response is never converted whole. */
  readonly convert?: ((bytes: Uint8Array) => Uint8Array) | undefined;
  /** Returns the last bytes. Unless the response has begun, it may also have another status and other headers. */
  end(error: DomainError | undefined, hasBegun: boolean): Ending;
}

export interface Ending {
  readonly body: Uint8Array;
  readonly status?: number;
  readonly headers?: OutgoingHttpHeaders;
}

export class WebCall implements CallSource {
  readonly connection: PeerConnection;
  readonly header: CallSource['header'];
  readonly #route: StreamRoute;
  readonly #protocol: WebProtocol;
  readonly #environment: CallEnvironment;
  readonly #exchange: Exchange;
  readonly #writer: ResponseWriter;
  readonly #call: Call;
  /** Limits the current wait for the client. */
  #timer: Timer | undefined;
  /** Undefined once the exchange has closed. */
  #closeListeners: (() => void)[] | undefined = [];

  constructor(
    route: StreamRoute,
    protocol: WebProtocol,
    environment: CallEnvironment,
    ...[request, response]: Parameters<NodeHandler>
  ) {
    this.#route = route;
    this.#protocol = protocol;
    this.#environment = environment;
    this.#exchange = exchangeOf(request, response);
    this.connection = this.#exchange.connection;
    this.header = headerReader(request.headers);
    this.#call = new Call(route.method, this, environment);
    this.#writer = new ResponseWriter(this.#call, environment, this.#exchange, {
      ...webWriting,
      convert: protocol.convert,
    });
  }

  readonly onClose = (callback: () => void): void => {
    if (this.#closeListeners === undefined) callback();
    else this.#closeListeners.push(callback);
  };

  readonly giveUp = (reason: DomainError): void => {
    this.#exchange.reset(true);
    this.#call.fail(reason);
  };

  /** Starts the call. It never throws. */
  serve(): void {
    const { input } = this.#exchange;
    const { limits } = this.#environment;
    this.#exchange.onClose(() => this.#closed());
    this.#call.values.set(pushKey, (response, onLeft) => this.#push(response, onLeft));
    if (this.#call.admit(this.#protocol.timeoutMs).isOver) return;
    this.#timer = afterRunning(this.#environment, limits.requestTimeoutMs, () =>
      this.#call.fail(noRequestWithin(limits.requestTimeoutMs)),
    );
    input.on('data', (chunk: Buffer) => this.#guard(() => this.#protocol.receive(chunk)));
    // Node ends an HTTP/2 stream that was reset like one whose request is complete.
    input.on('end', () => this.#exchange.isGone || this.#guard(() => this.#run()));
  }

  onEnd(error: DomainError | undefined): void {
    const exchange = this.#exchange;
    if (exchange.isGone) return;
    // Any further request data is read and discarded, so that the exchange can end.
    exchange.input.resume();
    this.#stopWaiting();
    this.#timer = afterSilence(this.#call, this.#environment, this.#environment.limits.flushMs, () =>
      exchange.reset(false),
    );
    this.#writer.whenIdle(() => this.#sendEnding(error));
  }

  #run(): void {
    const call = this.#call;
    this.#stopWaiting();
    call.pipe(
      () => this.#route.handler(this.#protocol.request(), call),
      (response, resume) => this.#writer.whenIdle(() => this.#send(response, resume)),
      () => undefined,
    );
  }

  #push(response: RawMessage, onLeft: OnLeft | undefined): boolean {
    if (this.#writer.isBusy || this.#call.isOver) return false;
    this.#send(response, onLeft);
    return true;
  }

  #send(response: RawMessage, onLeft: OnLeft | undefined): void {
    const exchange = this.#exchange;
    try {
      if (exchange.isGone) throw cancelledByClient;
      const frame = this.#protocol.encode(this.#call.checkSize(response));
      const claim = frame && this.#writer.admit(frame, this.#call.takeClaim());
      if (frame !== undefined && !exchange.hasBegun) exchange.begin(200, this.#protocol.headers);
      if (frame === undefined || this.#writer.write(frame, claim, onLeft)) onLeft?.(true);
    } catch (error) {
      this.#call.fail(error);
      onLeft?.(false);
    }
  }

  #sendEnding(error: DomainError | undefined): void {
    const exchange = this.#exchange;
    if (exchange.isGone) return;
    const { status = 200, headers = this.#protocol.headers, body } = this.#protocol.end(error, exchange.hasBegun);
    if (!exchange.hasBegun) exchange.begin(status, headers);
    exchange.output.end(body);
  }

  /** Nothing that a client sends may throw into the event loop. */
  #guard(step: () => void): void {
    try {
      if (!this.#call.isOver) step();
    } catch (error) {
      this.#call.fail(error);
    }
  }

  #stopWaiting(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #closed(): void {
    const listeners = this.#closeListeners ?? [];
    this.#closeListeners = undefined;
    this.#call.fail(cancelledByClient);
    this.#writer.close();
    this.#stopWaiting();
    for (const listener of listeners) listener();
  }
}
