/**
 * Proposes quorum configuration changes and returns a promise for each. A change carries the complete resulting
 * membership.
 *
 * A change is proposed only after the previous one has been applied or is certainly lost. Until then, others are
 * rejected with NOT_AVAILABLE and can be retried. A change takes effect, and its promise resolves, when it is applied
 * (packages/raft/src/membership/membership.ts). In a joint configuration, the only allowed change is to leave it.
 *
 * Source: Ongaro, dissertation (2014), sections 4.1 and 4.3.
 */
import type { ConfStep, Entry } from '@fleetmq/raft';
import { DomainError, type Logger, type LogIndex, type Term, type Timers } from '@fleetmq/shared';
import type { Membership } from '../../domain/membership.ts';
import { encodeMembership } from '../../wire/membership.ts';
import type { LeadershipState } from './leadership.ts';
import type { RaftDriver } from './raft-driver.ts';

export interface ConfProposalsOptions {
  readonly driver: RaftDriver;
  readonly leadership: LeadershipState;
  readonly timers: Timers;
  readonly logger: Logger;
  /** How long to wait for a change to commit. Default 10 s. */
  readonly timeoutMs?: number;
}

interface Pending {
  readonly index: LogIndex;
  readonly term: Term;
  readonly what: string;
  done(): void;
  fail(error: DomainError): void;
}

export class ConfProposals implements Disposable {
  readonly #options: ConfProposalsOptions;
  #pending: Pending | undefined;

  constructor(options: ConfProposalsOptions) {
    this.#options = options;
    options.leadership.addListener(({ isLeader }) => {
      if (!isLeader) this.#lost('this controller is no longer the leader');
    });
  }

  [Symbol.dispose](): void {
    this.#lost('this controller is shutting down');
  }

  get isBusy(): boolean {
    return this.#pending !== undefined;
  }

  /**
   * Resolves when this node applies the change. Throws synchronously if it cannot be proposed, with NOT_LEADER,
   * NOT_AVAILABLE (another change is in progress), PROPOSAL_DROPPED or the reason of an aborted signal. Rejects with
   * PROPOSAL_DROPPED if the change is certainly lost, or with TIMEOUT if the outcome is unknown.
   */
  propose(step: ConfStep, next: Membership, options: { what: string; signal: AbortSignal }): Promise<void> {
    const { driver, leadership, logger } = this.#options;
    const { what, signal } = options;
    signal.throwIfAborted();
    leadership.requireReady();
    this.#refuseWhileBusy(step);
    const place = driver.proposeConfChange({ ...step, context: encodeMembership(next) });
    if (place instanceof DomainError) throw place;
    logger.info({ audit: true, ...place, members: next.members }, what);
    return this.#settled(place, what, signal);
  }

  /** Call this after each log entry is applied. */
  applied(entry: Pick<Entry, 'index' | 'term' | 'type'>): void {
    const pending = this.#pending;
    if (pending === undefined || entry.index < pending.index) return;
    if (entry.index === pending.index && entry.term === pending.term && entry.type !== 'EntryNormal') pending.done();
    else pending.fail(new DomainError('PROPOSAL_DROPPED', `${pending.what}: superseded by another change`));
  }

  /** Call this when a snapshot replaces the log, which leaves the outcome of the pending change unknown. */
  restored(): void {
    this.#lost('this controller fell behind and installed a snapshot');
  }

  #refuseWhileBusy(step: ConfStep): void {
    const { driver } = this.#options;
    if (this.#pending !== undefined) throw busy(this.#pending.what);
    if (driver.unappliedConfChanges().length > 0) throw busy('an earlier change');
    if (driver.confState.votersOutgoing.length > 0 && step.kind !== 'leave-joint')
      throw busy('the replacement of a controller');
  }

  #lost(why: string): void {
    const pending = this.#pending;
    pending?.fail(unknownOutcome(pending.what, why));
  }

  #settled(place: { index: LogIndex; term: Term }, what: string, signal: AbortSignal): Promise<void> {
    const { timers, timeoutMs = 10_000 } = this.#options;
    return new Promise((resolve, reject) => {
      // The caller may stop waiting first, but the change stays pending until its entry is applied.
      const giveUp = (why: string): void => {
        timer.cancel();
        reject(unknownOutcome(what, why));
      };
      const onAbort = (): void => giveUp('canceled by the caller');
      const timer = timers.after(timeoutMs, () => giveUp(`no response within ${timeoutMs} ms`));
      const end = (): void => {
        timer.cancel();
        signal.removeEventListener('abort', onAbort);
        this.#pending = undefined;
      };
      signal.addEventListener('abort', onAbort, { once: true });
      this.#pending = {
        ...place,
        what,
        done: () => {
          end();
          resolve();
        },
        fail: (error) => {
          end();
          reject(error);
        },
      };
    });
  }
}

function busy(what: string): DomainError {
  return new DomainError('NOT_AVAILABLE', `${what} is still in progress: the quorum allows one change at a time`, {
    retryAfterMs: 100,
  });
}

function unknownOutcome(what: string, why: string): DomainError {
  return new DomainError('TIMEOUT', `${what}: ${why}; the outcome is unknown`);
}
