/**
 * Makes calls that only the controller leader serves. A call starts at the last known leader, follows the hint in a
 * NOT_LEADER response or else tries the next controller, and backs off between attempts until the caller's deadline.
 *
 * A call is retried only if the previous attempt certainly had no effect, or if the caller marks it `idempotent`.
 * Otherwise a lost connection fails the call with TIMEOUT, because its outcome is unknown.
 *
 * News of another leader ends every backoff, and every idempotent attempt elsewhere, because a frozen leader never responds.
 */
import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import type { Transport } from '@connectrpc/connect';
import {
  assert,
  type BackoffOptions,
  backoffMs,
  type Clock,
  DomainError,
  type Logger,
  pause,
  type Random,
  silentLogger,
  type Timers,
  whenAborted,
} from '@fleetmq/shared';
import { authorityOf, type ControllerAddress, parseAddress } from './addresses.ts';
import { errorOf } from './errors.ts';
import { Refusals } from './refusals.ts';

export interface ControllerCallsOptions {
  /** Must not be empty. */
  readonly controllers: readonly ControllerAddress[];
  /** Returns all the controllers that the metadata watch knows, at least one. Defaults to `controllers`. */
  readonly known?: () => readonly ControllerAddress[];
  /** Returns the transport for an address. The caller keeps ownership of it. */
  readonly transportOf: (address: ControllerAddress) => Transport;
  /**
   * Returns the leader's ID according to the metadata watch, or 0 if there is none. It is matched only against
   * addresses that have an ID.
   */
  readonly leaderId?: () => number;
  /** Returns an error for a controller of another cluster, which then receives no calls. */
  readonly foreignError?: (address: ControllerAddress) => DomainError | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger?: Logger;
  /** The timeout of a call that does not specify one. Default 30 s. */
  readonly timeoutMs?: number;
  /**
   * The timeout of one attempt of an idempotent call, so that a hung leader does not use up the whole deadline. Default
   * 3 s.
   */
  readonly attemptTimeoutMs?: number;
  /** The delay between attempts. Default 20 ms to 500 ms. */
  readonly backoff?: BackoffOptions;
}

export interface ControllerCallOptions {
  readonly signal?: AbortSignal | undefined;
  /** The total timeout across all attempts. */
  readonly timeoutMs?: number | undefined;
  /** Whether the call is safe to retry even if an earlier attempt took effect. Default false. */
  readonly idempotent?: boolean | undefined;
  readonly headers?: HeadersInit | undefined;
}

export class ControllerCalls {
  readonly #options: ControllerCallsOptions;
  readonly #logger: Logger;
  #next = 0;
  #redirects = 0;
  /** The controller that last served a call, or the one that the last NOT_LEADER response named. */
  #leader: ControllerAddress | undefined;
  readonly #refusals = new Refusals();
  /** The attempts that a new leader ends, with their controllers' IDs, and the backoffs, which have none. */
  readonly #interruptible = new Map<AbortController, number | undefined>();

  constructor(options: ControllerCallsOptions) {
    assert(options.controllers.length > 0, 'at least one controller address is required');
    this.#options = options;
    this.#logger = options.logger ?? silentLogger;
  }

  /**
   * Returns how long every controller's address has been refusing connections, judging by the calls made so far. 0
   * means that a controller may be reachable.
   */
  refusedMs(): number {
    return this.#refusals.ageMs(this.#controllers, this.#options.clock.monotonicMs());
  }

  /** Call this when another controller has become the leader. */
  redirect(leaderId: number): void {
    const leader = this.#controllers.find(({ controllerId }) => controllerId === leaderId);
    if (leader === undefined) return;
    this.#leader = leader;
    this.#redirects++;
    const reason = new DomainError('NOT_AVAILABLE', `controller ${leaderId} has taken over`, { outcomeUnknown: true });
    for (const [abort, controllerId] of this.#interruptible) if (controllerId !== leaderId) abort.abort(reason);
  }

  /**
   * Returns the leader's response, or throws its error as a DomainError. Also throws NOT_AVAILABLE if no leader was
   * found by the deadline, TIMEOUT if the outcome is unknown, and CANCELLED or the signal's own DomainError if the
   * caller aborts.
   */
  async unary<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    input: MessageInitShape<I>,
    options: ControllerCallOptions = {},
  ): Promise<MessageShape<O>> {
    const { clock, timers, random, backoff = { baseMs: 20, maxMs: 500 } } = this.#options;
    const signal = options.signal ?? new AbortController().signal;
    const timeoutMs = options.timeoutMs ?? this.#options.timeoutMs ?? 30_000;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    let wasHinted = false;
    for (let attempt = 1; ; attempt++) {
      const address = this.#choose(attempt);
      const leftMs = deadlineMs - clock.monotonicMs();
      const redirects = this.#redirects;
      let error: DomainError;
      try {
        const answer = await this.#attempt(method, input, { ...options, signal, timeoutMs: leftMs }, address);
        this.#noteLeader(address, redirects);
        this.#refusals.note(address, undefined, clock.monotonicMs());
        return answer;
      } catch (thrown) {
        error = errorOf(thrown);
      }
      if (signal.aborted) throw error;
      this.#refusals.note(address, error, clock.monotonicMs());
      const next = nextStep(error, options.idempotent ?? false);
      if (next === 'throw') throw error;
      this.#noteLeader(hintedBy(error, address), redirects);
      if (next === 'unknown') throw outcomeUnknown(method.name, error);
      this.#logger.debug({ controller: authorityOf(address), code: error.code, attempt }, `retrying ${method.name}`);
      const isHinted = this.#leader !== undefined;
      const delayMs = isHinted && !wasHinted ? 0 : (error.retryAfterMs ?? backoffMs(attempt, backoff, random));
      wasHinted = isHinted;
      if (clock.monotonicMs() + delayMs >= deadlineMs) throw unanswered(method.name, timeoutMs, error);
      await this.#untilRedirected(undefined, signal, (either) => pause(timers, delayMs, either));
    }
  }

  /** The result of an attempt is outdated if a redirect has come since its start. */
  #noteLeader(leader: ControllerAddress | undefined, redirectsAtStart: number): void {
    if (this.#redirects === redirectsAtStart) this.#leader = leader;
  }

  /** Runs `work` with a signal that also aborts when any controller but this one takes over. */
  async #untilRedirected<Result>(
    controllerId: number | undefined,
    signal: AbortSignal,
    work: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    if (signal.aborted) return await work(signal);
    const abort = new AbortController();
    const unlink = whenAborted(signal, () => abort.abort(signal.reason));
    this.#interruptible.set(abort, controllerId);
    try {
      return await work(abort.signal);
    } catch (thrown) {
      // Connect's own transports report any abort as a cancellation.
      throw abort.signal.aborted && !signal.aborted ? abort.signal.reason : thrown;
    } finally {
      this.#interruptible.delete(abort);
      unlink();
    }
  }

  async #attempt<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    input: MessageInitShape<I>,
    options: ControllerCallOptions & { readonly signal: AbortSignal; readonly timeoutMs: number },
    address: ControllerAddress,
  ): Promise<MessageShape<O>> {
    const { attemptTimeoutMs = 3_000, transportOf, foreignError } = this.#options;
    const foreign = foreignError?.(address);
    if (foreign !== undefined) {
      throw new DomainError('NOT_LEADER', `the controller at ${authorityOf(address)} was skipped: ${foreign.message}`);
    }
    const timeoutMs = options.idempotent === true ? Math.min(options.timeoutMs, attemptTimeoutMs) : options.timeoutMs;
    const transport = transportOf(address);
    const send = (signal: AbortSignal) => transport.unary(method, signal, Math.ceil(timeoutMs), options.headers, input);
    const { idempotent, signal } = options;
    const answer = await (idempotent ? this.#untilRedirected(address.controllerId, signal, send) : send(signal));
    return answer.message;
  }

  get #controllers(): readonly ControllerAddress[] {
    return this.#options.known?.() ?? this.#options.controllers;
  }

  /** Picks the last known leader, or else the leader according to the metadata watch, or else the next in turn. */
  #choose(attempt: number): ControllerAddress {
    if (this.#leader !== undefined) return this.#leader;
    const { leaderId } = this.#options;
    const controllers = this.#controllers;
    const watchedId = attempt === 1 ? (leaderId?.() ?? 0) : 0;
    const watched = controllers.find((each) => watchedId !== 0 && each.controllerId === watchedId);
    return watched ?? (controllers[this.#next++ % controllers.length] as ControllerAddress);
  }
}

/** Returns the leader that a NOT_LEADER error names, unless it is the controller that sent the error. */
function hintedBy(error: DomainError, address: ControllerAddress): ControllerAddress | undefined {
  if (error.code !== 'NOT_LEADER' || error.leaderHint === undefined) return undefined;
  const hinted = parseAddress(error.leaderHint);
  return hinted === undefined || authorityOf(hinted) === authorityOf(address) ? undefined : hinted;
}

/** Decides what follows a failed attempt. `unknown` means that it may have taken effect and must not be retried. */
export function nextStep(error: DomainError, idempotent: boolean): 'repeat' | 'throw' | 'unknown' {
  switch (error.code) {
    case 'NOT_LEADER':
    case 'PROPOSAL_DROPPED':
      return 'repeat';
    case 'NOT_AVAILABLE':
    case 'TIMEOUT':
      return idempotent || !error.outcomeUnknown ? 'repeat' : 'unknown';
    case 'SHUTTING_DOWN':
      return idempotent ? 'repeat' : 'unknown';
    default:
      return 'throw';
  }
}

function outcomeUnknown(name: string, cause: DomainError): DomainError {
  return new DomainError('TIMEOUT', `${name}: ${cause.message}; the outcome is unknown`, { cause });
}

function unanswered(name: string, timeoutMs: number, cause: DomainError): DomainError {
  const text = `${name}: no controller could serve the request within ${Math.round(timeoutMs)} ms: ${cause.message}`;
  return new DomainError('NOT_AVAILABLE', text, { cause });
}
