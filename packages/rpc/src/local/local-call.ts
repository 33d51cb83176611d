/**
 * A call to a lane's route that has no HTTP/2 stream of its own. It is also the context that the handler receives. It
 * passes the gate, has the deadline and ends with the errors of any other call, and it copies its messages.
 */
import { performance } from 'node:perf_hooks';
import type { DescMethod } from '@bufbuild/protobuf';
import { type ContextValues, createContextValues } from '@connectrpc/connect';
import { type BufferPool, DomainError, fromErrorResponse, Ring, WireWriter, whenAborted } from '@fleetmq/shared';
import { toDomainError, toErrorResponse } from '../call/errors.ts';
import { methodPath, type RawBidiHandler, type RawContext, type RawUnaryHandler } from '../call/routes.ts';
import type { RawBidiCall } from '../lane/client-call.ts';
import { cancellation, timeout } from '../lane/client-errors.ts';
import { messageLength, piecesOf, type RawMessage } from '../lane/frames.ts';
import type { CallEnvironment } from '../lane/server-call.ts';
import { timerMsMax } from '../lane/timeout.ts';
import type { PeerConnection } from '../server/connection.ts';

interface Caller extends Pick<RawContext, 'connection' | 'header' | 'onClose' | 'giveUp'> {
  readonly signal: AbortSignal | undefined;
  readonly timeoutMs: number | undefined;
  /** The pool that large responses are copied into. */
  readonly buffers?: BufferPool | undefined;
  /** Called once, when the call is over. */
  readonly onOver?: (call: LocalCall) => void;
}

const done: IteratorResult<never> = { done: true, value: undefined };

export class LocalCall implements RawContext {
  readonly method: DescMethod;
  readonly connection: PeerConnection;
  readonly draining: AbortSignal;
  readonly values: ContextValues = createContextValues();
  readonly header: RawContext['header'];
  readonly onClose?: NonNullable<RawContext['onClose']>;
  readonly giveUp?: NonNullable<RawContext['giveUp']>;
  readonly #environment: CallEnvironment;
  readonly #buffers: BufferPool | undefined;
  readonly #onOver: Caller['onOver'];
  readonly #timeoutMs: number | undefined;
  readonly #startedAt = performance.now();
  #controller: AbortController | undefined;
  #timer: NodeJS.Timeout | undefined;
  #stopListening: (() => void) | undefined;
  #isOver = false;
  #error: DomainError | undefined;
  /** Fails whatever the caller is waiting for. */
  #reject: ((error: DomainError) => void) | undefined;
  #requests: RequestQueue | undefined;
  #responses: AsyncIterator<RawMessage> | undefined;

  constructor(method: DescMethod, caller: Caller, environment: CallEnvironment) {
    this.method = method;
    this.connection = caller.connection;
    this.draining = environment.draining;
    this.header = caller.header;
    if (caller.onClose !== undefined) this.onClose = caller.onClose;
    if (caller.giveUp !== undefined) this.giveUp = caller.giveUp;
    this.#environment = environment;
    this.#buffers = caller.buffers;
    this.#onOver = caller.onOver;
    const { signal } = caller;
    const { defaultTimeoutMs, maxTimeoutMs } = environment.limits;
    const isUnary = method.methodKind === 'unary';
    const timeoutMs = isUnary ? Math.min(caller.timeoutMs ?? defaultTimeoutMs, maxTimeoutMs) : caller.timeoutMs;
    this.#timeoutMs = timeoutMs;
    if (timeoutMs !== undefined) {
      const delayMs = Math.min(Math.max(0, timeoutMs), timerMsMax);
      this.#timer = setTimeout(() => this.#end(timeout(methodPath(method), timeoutMs)), delayMs);
    }
    if (signal?.aborted === true) this.#end(cancellation(signal.reason));
    else if (signal !== undefined)
      this.#stopListening = whenAborted(signal, () => this.#end(cancellation(signal.reason)));
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#error !== undefined) this.#controller.abort(this.#error);
    return this.#controller.signal;
  }

  get deadlineMs(): number | undefined {
    const timeoutMs = this.#timeoutMs;
    return timeoutMs === undefined ? undefined : Math.max(0, timeoutMs - (performance.now() - this.#startedAt));
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get peer(): string {
    return this.connection.address;
  }

  unary(handler: RawUnaryHandler, message: RawMessage): Promise<Uint8Array> {
    return this.#step(async () => {
      const request = this.#copyRequest(message);
      await this.#environment.gate?.(this);
      if (this.#error !== undefined) throw this.#error;
      const response = this.#copyResponse(await handler(request, this));
      this.#end(undefined);
      return response;
    });
  }

  /** The handler starts when the first response is requested, and runs only as fast as they are read. */
  bidi(handler: RawBidiHandler): RawBidiCall {
    const requests = new RequestQueue(this.#environment.limits.receiveBufferBytes);
    this.#requests = requests;
    if (this.#isOver) requests.fail(this.#overError());
    const pull = async (): Promise<IteratorResult<Uint8Array>> => {
      if (this.#responses === undefined) {
        await this.#environment.gate?.(this);
        if (this.#error !== undefined) throw this.#error;
        this.#responses = handler(requests, this)[Symbol.asyncIterator]();
      }
      const next = await this.#responses.next();
      if (next.done !== true) return { done: false, value: this.#copyResponse(next.value) };
      this.#end(undefined);
      return done;
    };
    const close = (): void => this.cancel('the call was closed');
    const responses: AsyncIterableIterator<Uint8Array> = {
      next: () => this.#step(pull),
      async return() {
        close();
        return done;
      },
      [Symbol.asyncIterator]: () => responses,
    };
    const send = (message: RawMessage): boolean => requests.push(this.#copyRequest(message));
    return { send, drained: () => requests.drained(), end: () => requests.end(), responses, close };
  }

  cancel(reason: string): void {
    if (!this.#isOver) this.#end(new DomainError('CANCELLED', reason));
  }

  /** Runs a part of the handler, but does not wait for it once the call has failed. */
  #step<Result>(step: () => Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.#error !== undefined) return reject(this.#error);
      this.#reject = reject;
      step().then(resolve, (thrown: unknown) => {
        if (this.#isOver) return;
        this.#end(fromErrorResponse(toErrorResponse(toDomainError(thrown, this.#environment.logger))));
      });
    });
  }

  #copyRequest(message: RawMessage): Uint8Array {
    const { limits, buffers } = this.#environment;
    const length = messageLength(message);
    if (length <= limits.readMaxBytes) return copy(message, length, buffers);
    const text = `a message of ${length} bytes is over the limit of ${limits.readMaxBytes} bytes`;
    throw new DomainError('REQUEST_TOO_LARGE', text);
  }

  #copyResponse(message: RawMessage): Uint8Array {
    const { writeMaxBytes } = this.#environment.limits;
    const length = messageLength(message);
    const bytes = length <= writeMaxBytes ? copy(message, length, this.#buffers) : undefined;
    if ('release' in message) message.release();
    if (bytes !== undefined) return bytes;
    const text = `the response of ${length} bytes is over the limit of ${writeMaxBytes} bytes`;
    throw new DomainError('REQUEST_TOO_LARGE', text);
  }

  #end(error: DomainError | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#error = error;
    clearTimeout(this.#timer);
    this.#stopListening?.();
    this.#onOver?.(this);
    const durationMs = performance.now() - this.#startedAt;
    this.#environment.onCall?.({ method: this.method, code: error?.code ?? 'OK', durationMs });
    this.#requests?.fail(this.#overError());
    if (error === undefined) return;
    this.#reject?.(error);
    this.#controller?.abort(error);
    // The call has already failed, so a further error of the handler is of no use.
    this.#responses?.return?.().catch(() => undefined);
  }

  #overError(): DomainError {
    return this.#error ?? new DomainError('CANCELLED', 'the call has ended');
  }
}

/** The requests of a stream that its handler has not read yet. It has one reader and one sender. */
class RequestQueue implements AsyncIterableIterator<Uint8Array> {
  readonly #messages = new Ring<Uint8Array>(Number.POSITIVE_INFINITY);
  readonly #bytesMax: number;
  #bytes = 0;
  #hasEnded = false;
  #error: DomainError | undefined;
  #reader: PromiseWithResolvers<IteratorResult<Uint8Array>> | undefined;
  #sender: PromiseWithResolvers<void> | undefined;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** See `RawBidiCall.send`. */
  push(message: Uint8Array): boolean {
    if (this.#error !== undefined) throw this.#error;
    if (this.#hasEnded) throw new DomainError('INVALID_REQUEST', 'a message is sent after the end of the request');
    if (this.#bytes >= this.#bytesMax) {
      throw new DomainError('LIMIT_EXCEEDED', `the send buffer is full (${this.#bytes} bytes): wait for drained()`);
    }
    if (this.#reader === undefined) {
      this.#messages.push(message);
      this.#bytes += message.length;
    } else this.#deliver({ done: false, value: message });
    return this.#hasRoom();
  }

  drained(): Promise<void> {
    if (this.#error !== undefined) return Promise.reject(this.#error);
    if (this.#hasRoom()) return Promise.resolve();
    this.#sender ??= Promise.withResolvers();
    return this.#sender.promise;
  }

  end(): void {
    this.#hasEnded = true;
    this.#deliver(done);
  }

  fail(error: DomainError): void {
    this.#error = error;
    this.#reader?.reject(error);
    this.#sender?.reject(error);
  }

  next(): Promise<IteratorResult<Uint8Array>> {
    if (this.#error !== undefined) return Promise.reject(this.#error);
    const value = this.#messages.shift();
    if (value === undefined) {
      if (this.#hasEnded) return Promise.resolve(done);
      this.#reader = Promise.withResolvers();
      return this.#reader.promise;
    }
    this.#bytes -= value.length;
    if (this.#hasRoom()) {
      this.#sender?.resolve();
      this.#sender = undefined;
    }
    return Promise.resolve({ done: false, value });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #hasRoom(): boolean {
    return 2 * this.#bytes < this.#bytesMax;
  }

  #deliver(result: IteratorResult<Uint8Array>): void {
    this.#reader?.resolve(result);
    this.#reader = undefined;
  }
}

function copy(message: RawMessage, length: number, buffers: BufferPool | undefined): Uint8Array {
  const leased = buffers?.take(length)?.bytes;
  const writer = leased === undefined ? WireWriter.transient(length) : new WireWriter(leased);
  for (const piece of piecesOf(message)) writer.raw(piece);
  // A pool finds a lease by the identity of its view.
  return leased ?? writer.finish();
}
