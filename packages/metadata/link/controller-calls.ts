/**
 * Makes calls that only the controller leader serves. A call starts at the last known leader, follows the hint in a
 * NOT_LEADER response or else tries the next controller, and backs off between attempts until the caller's deadline.
 *
 * A call is retried only if the previous attempt certainly had no effect, or if the caller marks it `idempotent`.
 * Otherwise a lost connection fails the call with TIMEOUT, because its outcome is unknown.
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
} from '@fleetmq/shared';
import { authorityOf, type ControllerAddress, parseAddress } from './addresses.ts';
import { errorOf } from './errors.ts';
import { Refusals } from './refusals.ts';

export interface ControllerCallsOptions {
  /** At least one. */
  readonly controllers: readonly ControllerAddress[];
  /** All of them as the metadata watch knows them; not empty. Default: `controllers`. */
  readonly known?: () => readonly ControllerAddress[];
  /** The transport to one address; it stays the caller's. */
  readonly transportOf: (address: ControllerAddress) => Transport;
  /** Who leads as far as the metadata watch knows; 0: nobody. Used only with addresses whose id is known. */
  readonly leaderId?: () => number;
  /** Returns an error for a controller of another cluster, which then receives no calls. */
  readonly foreignError?: (address: ControllerAddress) => DomainError | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger?: Logger;
  /** Of a call that names no timeout. Default 30 s. */
  readonly timeoutMs?: number;
  /** Of one attempt of an idempotent call, so that a leader that hangs does not use up the whole deadline. Default 3 s. */
  readonly attemptTimeoutMs?: number;
  /** Between two attempts. Default 20 ms to 500 ms. */
  readonly backoff?: BackoffOptions;
}

export interface ControllerCallOptions {
  readonly signal?: AbortSignal | undefined;
  /** For all attempts together. */
  readonly timeoutMs?: number | undefined;
  /** Repeating the call does no harm, even if it was carried out before. Default false. */
  readonly idempotent?: boolean | undefined;
  readonly headers?: HeadersInit | undefined;
}

export class ControllerCalls {
  readonly #options: ControllerCallsOptions;
  readonly #logger: Logger;
  #next = 0;
  /** Who answered last, or whom the last NOT_LEADER named. */
  #leader: ControllerAddress | undefined;
  readonly #refusals = new Refusals();

  constructor(options: ControllerCallsOptions) {
    assert(options.controllers.length > 0, 'at least one controller address is required');
    this.#options = options;
    this.#logger = options.logger ?? silentLogger;
  }

  /** For how long nobody has listened at any controller's address, as far as calls were made; 0: one may be there. */
  refusedMs(): number {
    return this.#refusals.ageMs(this.#controllers, this.#options.clock.monotonicMs());
  }

  /**
   * The leader's answer. Throws its error as a DomainError; NOT_AVAILABLE when no leader was found by the deadline;
   * TIMEOUT when the outcome is unknown; CANCELLED or the signal's own DomainError when the caller gave up.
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
      let error: DomainError;
      try {
        const answer = await this.#attempt(method, input, { ...options, signal, timeoutMs: leftMs }, address);
        this.#leader = address;
        this.#refusals.note(address, undefined, clock.monotonicMs());
        return answer;
      } catch (thrown) {
        error = errorOf(thrown);
      }
      if (signal.aborted) throw error;
      this.#refusals.note(address, error, clock.monotonicMs());
      const next = nextStep(error, options.idempotent ?? false);
      if (next === 'throw') throw error;
      this.#leader = hintedBy(error, address);
      if (next === 'unknown') throw outcomeUnknown(method.name, error);
      this.#logger.debug({ controller: authorityOf(address), code: error.code, attempt }, `retrying ${method.name}`);
      const isHinted = this.#leader !== undefined;
      const delayMs = isHinted && !wasHinted ? 0 : (error.retryAfterMs ?? backoffMs(attempt, backoff, random));
      wasHinted = isHinted;
      if (clock.monotonicMs() + delayMs >= deadlineMs) throw unanswered(method.name, timeoutMs, error);
      await pause(timers, delayMs, signal);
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
    const answer = await transport.unary(method, options.signal, Math.ceil(timeoutMs), options.headers, input);
    return answer.message;
  }

  get #controllers(): readonly ControllerAddress[] {
    return this.#options.known?.() ?? this.#options.controllers;
  }

  /** Who led last, else who leads as far as the metadata says, else the next in turn. */
  #choose(attempt: number): ControllerAddress {
    if (this.#leader !== undefined) return this.#leader;
    const { leaderId } = this.#options;
    const controllers = this.#controllers;
    const watchedId = attempt === 1 ? (leaderId?.() ?? 0) : 0;
    const watched = controllers.find((each) => watchedId !== 0 && each.controllerId === watchedId);
    return watched ?? (controllers[this.#next++ % controllers.length] as ControllerAddress);
  }
}

/** Whom NOT_LEADER names, unless it is the one that has just said so. */
function hintedBy(error: DomainError, address: ControllerAddress): ControllerAddress | undefined {
  if (error.code !== 'NOT_LEADER' || error.leaderHint === undefined) return undefined;
  const hinted = parseAddress(error.leaderHint);
  return hinted === undefined || authorityOf(hinted) === authorityOf(address) ? undefined : hinted;
}

/** What follows a failed attempt. `unknown`: it may have been carried out and must not be repeated. */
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
  const text = `${name}: no controller could serve the request within ${timeoutMs} ms: ${cause.message}`;
  return new DomainError('NOT_AVAILABLE', text, { cause });
}
