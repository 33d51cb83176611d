/**
 * Proposes a command to the log and returns a promise for the state machine's result when this node applies it.
 *
 * An accepted proposal has a position (index, term). If another leader's entry is applied at that index, the command is
 * certainly lost (PROPOSAL_DROPPED). If leadership is lost, the deadline passes or the caller cancels first, the
 * outcome is unknown (TIMEOUT), because the entry may still commit.
 *
 * Every command enters the log here, and none does if it needs a feature level that the cluster does not use yet.
 *
 * Proposals beyond the in-flight limit are rejected with LIMIT_EXCEEDED. Broker commands have a separate limit, so that
 * creating thousands of topics at once cannot delay fencing a dead broker, or the reverse.
 */

import type { FeatureLevels } from '@fleetmq/metadata';
import {
  assert,
  type Clock,
  DomainError,
  LimitExceeded,
  type LogIndex,
  type Term,
  type Timers,
  Waiters,
} from '@fleetmq/shared';
import type { Outcome } from '../../domain/apply/apply.ts';
import { requireCommandLevel } from '../../domain/command-levels.ts';
import type { MetadataCommand, ResultOf } from '../../domain/commands.ts';
import { encodeCommand } from '../../wire/commands.ts';
import { joinEntryData } from '../../wire/entry-data.ts';
import type { LeadershipState } from './leadership.ts';
import type { RaftDriver } from './raft-driver.ts';

export interface ProposalsOptions {
  readonly driver: Pick<RaftDriver, 'propose'>;
  readonly leadership: LeadershipState;
  /** The levels that this node has applied. Levels only increase, so a stale value errs on the safe side. */
  readonly featuresInUse: () => FeatureLevels;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The limit on pending commands, applied separately to broker commands and to all others. Default 1,000. */
  readonly pendingMax: number;
  /** How long to wait for a proposal to be applied. Default 10 s. */
  readonly timeoutMs: number;
  /** The size limit for one command. Default 8 MiB. */
  readonly commandBytesMax: number;
  /** Returns an error if the disk is too full for this command. */
  readonly refusal: (command: MetadataCommand) => DomainError | undefined;
}

/** How many commands one request or background task may have in flight. */
export const commandsPerTaskMax = 64;

/** The commands that keep partitions available for writes. */
const brokerKinds: ReadonlySet<MetadataCommand['kind']> = new Set([
  'register-broker',
  'fence-broker',
  'unfence-broker',
  'drain-broker',
  'demote-broker',
  'change-isr',
  'elect-proven',
  'fail-replica',
  'allocate-producer-ids',
]);

interface Waiting {
  readonly kind: MetadataCommand['kind'];
  readonly place: { readonly index: LogIndex; readonly term: Term };
  readonly signal: AbortSignal | undefined;
  /** Called synchronously when the command has been applied successfully. Must not throw. */
  readonly onDone: (() => void) | undefined;
}

interface Pending {
  readonly term: Term;
  readonly kind: string;
  settle(outcome: Outcome<unknown>): void;
  fail(error: DomainError): void;
}

export class Proposals {
  readonly #options: ProposalsOptions;
  readonly #pending = new Map<LogIndex, Pending>();
  /** Unlike `#pending`, this keeps a command whose caller has stopped waiting, because it can still commit. */
  readonly #unapplied = new Map<LogIndex, MetadataCommand>();
  readonly #waiters = new Waiters();
  /** The number of `#pending` commands that are in `brokerKinds`. */
  #ofBrokers = 0;
  #suspension: { readonly error: DomainError; readonly untilMs: number } | undefined;

  constructor(options: ProposalsOptions) {
    this.#options = options;
    options.leadership.addListener((leadership) => {
      if (!leadership.isLeader) this.#failAll('this controller is no longer the leader');
    });
  }

  /** Resolves with the command's result. Throws the state machine's rejection, or the errors of `submit`. */
  async propose<Command extends MetadataCommand>(command: Command, signal?: AbortSignal): Promise<ResultOf<Command>> {
    const outcome = await this.submit(command, signal);
    if ('error' in outcome) throw outcome.error;
    return outcome.result;
  }

  /**
   * Like `propose`, but resolves with the value of `answer`, called after this command is applied and before the next.
   */
  async proposeFor<Command extends MetadataCommand, Answer>(
    command: Command,
    signal: AbortSignal | undefined,
    answer: () => Answer,
  ): Promise<Answer> {
    let found: { readonly answer: Answer } | undefined;
    const outcome = await this.submit(command, signal, () => {
      found = { answer: answer() };
    });
    if ('error' in outcome) throw outcome.error;
    assert(found !== undefined, `${command.kind} was applied without a result`);
    return found.answer;
  }

  /**
   * Resolves with the state machine's result or rejection once the command is applied, and throws only if there is
   * neither. NOT_LEADER, NOT_AVAILABLE, UNSUPPORTED_VERSION, LIMIT_EXCEEDED, DISK_FULL, REQUEST_TOO_LARGE and
   * PROPOSAL_DROPPED mean that nothing happened. TIMEOUT means that the outcome is unknown.
   *
   * `onDone` is called if the command succeeds, before any later entry is applied. It must not throw.
   */
  async submit<Command extends MetadataCommand>(
    command: Command,
    signal?: AbortSignal,
    onDone?: () => void,
  ): Promise<Outcome<ResultOf<Command>>> {
    const { driver, leadership, clock, pendingMax, refusal, commandBytesMax } = this.#options;
    leadership.requireReady();
    signal?.throwIfAborted();
    const { suspension } = this;
    if (suspension !== undefined) throw suspension;
    requireCommandLevel(this.#options.featuresInUse(), command);
    const waiting = brokerKinds.has(command.kind) ? this.#ofBrokers : this.#pending.size - this.#ofBrokers;
    if (waiting >= pendingMax) throw tooMany(waiting);
    const refused = refusal(command);
    if (refused !== undefined) throw refused;
    const bytes = encodeCommand(command);
    if (bytes.length > commandBytesMax) {
      throw new DomainError(
        'REQUEST_TOO_LARGE',
        `the command is too large: ${bytes.length} bytes (limit ${commandBytesMax})`,
      );
    }
    const data = joinEntryData({ timestampMs: Math.floor(clock.wallMs()), command: bytes });
    const place = driver.propose(data);
    if (place instanceof DomainError) throw place;
    this.#unapplied.set(place.index, command);
    return (await this.#wait({ kind: command.kind, place, signal, onDone })) as Outcome<ResultOf<Command>>;
  }

  /** The commands that this leader has proposed and not applied yet. A leader is ready only after all earlier ones. */
  unapplied(): Iterable<MetadataCommand> {
    return this.#unapplied.values();
  }

  /** Waits until the commands that are unapplied now have left that list. Throws NOT_AVAILABLE or LIMIT_EXCEEDED. */
  async untilApplied(signal: AbortSignal): Promise<void> {
    const { timers, timeoutMs, pendingMax } = this.#options;
    if (this.#waiters.size >= pendingMax) throw tooMany(this.#waiters.size);
    const last = [...this.#unapplied.keys()].at(-1);
    const isApplied = (): boolean => last === undefined || !this.#unapplied.has(last);
    if (await this.#waiters.until(isApplied, { timers, timeoutMs, signal })) return;
    signal.throwIfAborted();
    throw new DomainError('NOT_AVAILABLE', `the quorum did not commit earlier commands within ${timeoutMs} ms`);
  }

  /** The error with which every command is rejected now, if there is one. */
  get suspension(): DomainError | undefined {
    const { error, untilMs = Number.NEGATIVE_INFINITY } = this.#suspension ?? {};
    return this.#options.clock.monotonicMs() < untilMs ? error : undefined;
  }

  /** Rejects every command with `error` for the next `durationMs`. */
  suspend(error: DomainError, durationMs: number): void {
    this.#suspension = { error, untilMs: this.#options.clock.monotonicMs() + durationMs };
  }

  /** Settles the proposal, if any, at the position of an applied entry. */
  settle(entry: { readonly index: LogIndex; readonly term: Term }, outcome: Outcome<unknown> | undefined): void {
    this.#unapplied.delete(entry.index);
    this.#waiters.check();
    const pending = this.#pending.get(entry.index);
    if (pending === undefined) return;
    if (pending.term === entry.term && outcome !== undefined) {
      pending.settle(outcome);
      return;
    }
    pending.fail(new DomainError('PROPOSAL_DROPPED', `${pending.kind}: superseded by another leader's command`));
  }

  close(): void {
    this.#failAll('this controller is shutting down');
  }

  #wait({ kind, place, signal, onDone }: Waiting): Promise<Outcome<unknown>> {
    const { timers, timeoutMs } = this.#options;
    const ofBrokers = brokerKinds.has(kind) ? 1 : 0;
    return new Promise((resolve, reject) => {
      const onAbort = (): void => pending.fail(unknownOutcome(kind, 'canceled by the caller'));
      const timer = timers.after(timeoutMs, () =>
        pending.fail(unknownOutcome(kind, `no response within ${timeoutMs} ms`)),
      );
      const end = (): void => {
        this.#pending.delete(place.index);
        this.#ofBrokers -= ofBrokers;
        timer.cancel();
        signal?.removeEventListener('abort', onAbort);
      };
      const pending: Pending = {
        term: place.term,
        kind,
        settle: (outcome) => {
          end();
          if (!('error' in outcome)) onDone?.();
          resolve(outcome);
        },
        fail: (error) => {
          end();
          reject(error);
        },
      };
      signal?.addEventListener('abort', onAbort, { once: true });
      this.#pending.set(place.index, pending);
      this.#ofBrokers += ofBrokers;
    });
  }

  #failAll(why: string): void {
    this.#unapplied.clear();
    this.#waiters.check();
    for (const pending of [...this.#pending.values()]) pending.fail(unknownOutcome(pending.kind, why));
  }
}

function tooMany(waiting: number): DomainError {
  const text = `too many commands are waiting for the quorum (${waiting})`;
  return new LimitExceeded(text, { retryAfterMs: 100, setting: 'limits.proposals' });
}

function unknownOutcome(kind: string, why: string): DomainError {
  return new DomainError('TIMEOUT', `${kind}: ${why}; the outcome is unknown`);
}
