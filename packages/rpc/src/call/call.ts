/**
 * The lifecycle of a call at a server: the access check, the deadline, cancellation, error mapping and metrics. Every
 * transport drives a `Call`, and so does the simulator. It is also the context that a raw handler receives.
 *
 * A call ends exactly once, by whichever comes first: its handler, its deadline, its transport or a shutdown. A handler
 * never starts before the gate has admitted the call, or after the call has ended. When a call fails, nothing waits for
 * its handler any longer: the signal aborts, and a response stream gets `return()`.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { type ContextValues, createContextValues } from '@connectrpc/connect';
import type { Claim } from '@fleetmq/shared';
import { DomainError, type Timer } from '@fleetmq/shared';
import { type RawMessage, sizeOf } from '../lane/frames.ts';
import type { PeerConnection } from '../server/connection.ts';
import { drainingOf } from '../server/connection-age.ts';
import type { CallEnvironment } from './environment.ts';
import { toDomainError } from './errors.ts';
import { methodPath, type RawContext } from './routes.ts';

/** What a transport provides for one call. */
export interface CallSource extends Pick<RawContext, 'connection' | 'header' | 'onClose' | 'giveUp'> {
  readonly values?: ContextValues;
  /** Returns what a step rejects with when the call has failed. Default: the error itself. */
  errorFor?(error: DomainError): unknown;
  /** Called once, when the outcome is decided. */
  onEnd?(error: DomainError | undefined): void;
}

/** All such calls share one error, because creating one costs more than the rest of a call that is reset at once. */
export const cancelledByClient = new DomainError('CANCELLED', 'the client cancelled the call or lost its connection');

/** The deadline that the caller chose has passed. Unlike other timeouts, that does not show that the server is at fault. */
export class DeadlinePassed extends DomainError {
  constructor(message: string) {
    super('TIMEOUT', message);
  }
}

const done: IteratorResult<never> = { done: true, value: undefined };
const unchanged = (value: unknown): never => value as never;

/** A call's entry in `CallEnvironment.calls`. A long-lived Set retains deleted entries (see `BusySet`), so it lets go of the call. */
class OpenCall {
  call: Call | undefined;

  fail(error: unknown): void {
    this.call?.fail(error);
  }
}

export class Call implements RawContext {
  readonly method: DescMethod;
  readonly connection: PeerConnection;
  readonly draining: AbortSignal;
  readonly values: ContextValues;
  readonly header: RawContext['header'];
  readonly onClose: RawContext['onClose'];
  readonly giveUp: RawContext['giveUp'];
  /** Set by the call's `ResponseWriter`. */
  readAtMs: number | undefined;
  readonly #source: CallSource;
  readonly #environment: CallEnvironment;
  readonly #startedAtMs: number;
  readonly #entry = new OpenCall();
  #deadlineAtMs: number | undefined;
  #timer: Timer | undefined;
  #admission: Promise<void> | undefined;
  #controller: AbortController | undefined;
  #responses: AsyncIterator<unknown> | undefined;
  #rejectStep: ((error: unknown) => void) | undefined;
  /** The memory of the large requests that have no response yet, oldest first. */
  #requestClaims: Claim[] | undefined;
  /** The memory of the next response, until a transport takes it. */
  #responseClaim: Claim | undefined;
  #isOver = false;
  #error: DomainError | undefined;
  #thrown: unknown;

  constructor(method: DescMethod, source: CallSource, environment: CallEnvironment) {
    this.method = method;
    this.connection = source.connection;
    this.draining = drainingOf(method, source.connection, environment.draining);
    this.values = source.values ?? createContextValues();
    this.header = source.header;
    this.onClose = source.onClose;
    this.giveUp = source.giveUp;
    this.#source = source;
    this.#environment = environment;
    this.#startedAtMs = environment.clock.monotonicMs();
    this.#entry.call = this;
    environment.calls.add(this.#entry);
  }

  /** Creating a signal is slow, and most handlers need none. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#error !== undefined) this.#controller.abort(this.#error);
    return this.#controller.signal;
  }

  get deadlineMs(): number | undefined {
    const atMs = this.#deadlineAtMs;
    return atMs === undefined ? undefined : Math.max(0, atMs - this.#environment.clock.monotonicMs());
  }

  get peer(): string {
    return this.connection.address;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** The value that failed the call, before it was mapped to a DomainError. */
  get thrown(): unknown {
    return this.#thrown;
  }

  /**
   * A transport awaits this before it reads a large request, while flow control holds the client back. The memory stays reserved
   * until the request has its response. It is undefined if the server does not limit requests, and also resolves if the call fails.
   */
  reserveRequest(bytes: number): Promise<void> | undefined {
    const claim = this.#isOver ? undefined : this.#environment.largeRequests?.claim(this);
    if (claim === undefined) return undefined;
    this.#requestClaims ??= [];
    this.#requestClaims.push(claim);
    return claim.wait(bytes, this.signal).catch(() => undefined);
  }

  adopt(claim: Claim): void {
    this.takeClaim()?.release();
    if (this.#isOver) claim.release();
    else this.#responseClaim = claim;
    claim.watch(this);
  }

  /**
   * A transport that sends a response later takes its claim as soon as it gets the response. Otherwise the memory is freed when the
   * call ends, or when the next response is requested.
   */
  takeClaim(): Claim | undefined {
    const claim = this.#responseClaim;
    this.#responseClaim = undefined;
    return claim;
  }

  /** Starts the caller's deadline and runs the gate. A transport calls this before it reads the request. It never throws. */
  admit(timeoutMs: number | undefined): this {
    if (this.#isOver) return this;
    try {
      if (timeoutMs !== undefined && timeoutMs <= 0)
        throw new DomainError('TIMEOUT', 'the deadline passed before the call started');
      if (timeoutMs !== undefined) this.#startDeadline(timeoutMs, 'deadline');
      const admission = this.#environment.gate?.(this);
      if (admission !== undefined)
        this.#admission = Promise.resolve(admission).catch((error: unknown) => this.fail(error));
    } catch (error) {
      this.fail(error);
    }
    return this;
  }

  /**
   * Runs `work` once the call is admitted, and then `finish` unless the call has ended. An error of either fails the call.
   * The promise rejects with a DomainError as soon as the call fails. Steps must not overlap.
   */
  step<Value, Result = Value>(
    work: () => Value | Promise<Value>,
    finish: (value: Value) => Result = unchanged,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.#error !== undefined) return reject(this.#reported(this.#error));
      this.#rejectStep = reject;
      const onValue = (value: Value): void => {
        if (this.#error !== undefined) return;
        try {
          resolve(finish(value));
          // The promise holds the result, which may be a large message.
          this.#rejectStep = undefined;
        } catch (error) {
          this.fail(error);
        }
      };
      this.#start(work).then(onValue, (error: unknown) => this.fail(error));
    });
  }

  /** Runs a handler that has one response, and ends the call. */
  respond<Value, Result = Value>(
    handle: () => Value | Promise<Value>,
    encode: (response: Value) => Result = unchanged,
  ): Promise<Result> {
    if (this.#deadlineAtMs === undefined && this.method.methodKind === 'unary' && !this.#isOver)
      this.#startDeadline(this.#environment.limits.defaultTimeoutMs, 'default deadline');
    return this.step(handle, (response) => this.#succeed(encode(response)));
  }

  /** Runs a handler that has a stream of responses, only as fast as they are read. Leaving the loop cancels the call. */
  stream<Value, Result = Value>(
    handle: () => AsyncIterable<Value>,
    encode: (response: Value) => Result = unchanged,
  ): AsyncIterableIterator<Result> {
    const pull = this.#puller(handle);
    const finish = (next: IteratorResult<Value>): IteratorResult<Result> =>
      next.done === true ? this.#succeed(done) : { done: false, value: encode(next.value) };
    const responses: AsyncIterableIterator<Result> = {
      next: () => this.step(pull, finish),
      return: async () => {
        this.fail(cancelledByClient);
        return done;
      },
      [Symbol.asyncIterator]: () => responses,
    };
    return responses;
  }

  /**
   * Like `stream`, for a transport that learns of a failure from `onEnd`, and therefore needs no promise for each response. `send` calls
   * `resume` to request the next one.
   */
  pipe<Value>(
    handle: () => AsyncIterable<Value>,
    send: (response: Value, resume: () => void) => void,
    onSuccess: () => void,
  ): void {
    const pull = this.#puller(handle);
    const fail = (error: unknown): void => this.fail(error);
    const resume = (): void => void this.#start(pull).then(onNext, fail);
    const onNext = (next: IteratorResult<Value>): void => {
      if (this.#isOver) return;
      try {
        if (next.done === true) {
          this.#end(undefined);
          onSuccess();
        } else {
          this.#requestClaims?.shift()?.release();
          send(next.value, resume);
        }
      } catch (error) {
        fail(error);
      }
    };
    resume();
  }

  /** Returns the response, or throws REQUEST_TOO_LARGE. */
  checkSize(response: RawMessage): RawMessage {
    const length = sizeOf(response);
    const { writeMaxBytes } = this.#environment.limits;
    if (length <= writeMaxBytes) return response;
    const text = `the response of ${length} bytes is over the limit of ${writeMaxBytes} bytes; see limits.message-bytes on a gateway`;
    throw new DomainError('REQUEST_TOO_LARGE', text);
  }

  /** Ends the call, unless it has ended already. An unexpected error is logged in either case. */
  fail(thrown: unknown): void {
    const { logger, onLimit } = this.#environment;
    const error = toDomainError(thrown, logger);
    if (this.#isOver) return;
    if (error.code === 'LIMIT_EXCEEDED') onLimit?.(error);
    this.#thrown = thrown;
    this.#end(error);
    this.#rejectStep?.(this.#reported(error));
    this.#controller?.abort(error);
    this.#responses?.return?.().catch((err: unknown) => {
      logger.warn({ err, method: methodPath(this.method) }, 'a handler failed during cancellation');
    });
  }

  /** Runs `work` once the call is admitted, unless it has failed by then. */
  #start<Value>(work: () => Value | Promise<Value>): Promise<Value> {
    const admission = this.#admission;
    this.#admission = undefined;
    if (admission !== undefined) return admission.then(() => this.#start(work));
    if (this.#error !== undefined) return Promise.reject(this.#error);
    try {
      return Promise.resolve(work());
    } catch (error) {
      this.fail(error);
      return Promise.reject(this.#error);
    }
  }

  /** The handler starts when its first response is requested. */
  #puller<Value>(handle: () => AsyncIterable<Value>): () => Promise<IteratorResult<Value>> {
    return () => {
      this.takeClaim()?.release(true);
      this.#responses ??= handle()[Symbol.asyncIterator]();
      return this.#responses.next() as Promise<IteratorResult<Value>>;
    };
  }

  #reported(error: DomainError): unknown {
    return this.#source.errorFor?.(error) ?? error;
  }

  #startDeadline(requestedMs: number, name: 'deadline' | 'default deadline'): void {
    const { clock, timers, limits } = this.#environment;
    const timeoutMs = this.method.methodKind === 'unary' ? Math.min(requestedMs, limits.maxTimeoutMs) : requestedMs;
    this.#deadlineAtMs = clock.monotonicMs() + timeoutMs;
    this.#timer = timers.after(timeoutMs, () => {
      const text = `the ${name} of ${Math.round(timeoutMs)} ms has passed`;
      const isCallers = name === 'deadline' && timeoutMs === requestedMs;
      this.fail(isCallers ? new DeadlinePassed(text) : new DomainError('TIMEOUT', text));
    });
  }

  #succeed<Result>(result: Result): Result {
    if (!this.#isOver) this.#end(undefined);
    return result;
  }

  #end(error: DomainError | undefined): void {
    const { calls, clock, onCall } = this.#environment;
    this.#isOver = true;
    this.#error = error;
    this.#timer?.cancel();
    for (const claim of this.#requestClaims ?? []) claim.release();
    this.takeClaim()?.release(error === undefined);
    calls.delete(this.#entry);
    this.#entry.call = undefined;
    onCall?.({ method: this.method, code: error?.code ?? 'OK', durationMs: clock.monotonicMs() - this.#startedAtMs });
    this.#source.onEnd?.(error);
  }
}
