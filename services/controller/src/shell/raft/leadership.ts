/**
 * Tracks which controller this node believes is the leader, and whether this node may act as leader.
 *
 * States: follower (with or without a leader) -> elected -> ready. A node is ready once it has applied an entry from
 * its own term, because only then does its metadata include everything that earlier leaders acknowledged. It can become
 * a follower again at any time. Listeners are notified of each change.
 */

import { authorityOf } from '@fleetmq/metadata';
import { DomainError, type Term, Waiters, type WaitLimits } from '@fleetmq/shared';
import type { Leadership } from './raft-driver.ts';

export interface ControllerEndpoint {
  readonly controllerId: number;
  readonly host: string;
  readonly port: number;
}

/** Resolves a controller's current address. */
export interface ControllerEndpoints {
  get(controllerId: number): ControllerEndpoint | undefined;
}

export class LeadershipState {
  readonly #endpoints: ControllerEndpoints;
  readonly #listeners: ((state: LeadershipState) => void)[] = [];
  readonly #waiters = new Waiters();
  #now: Leadership;
  #isReady = false;
  #changes = 0;

  constructor(endpoints: ControllerEndpoints, now: Leadership) {
    this.#endpoints = endpoints;
    this.#now = now;
  }

  get leaderId(): number {
    return this.#now.leaderId;
  }

  get term(): Term {
    return this.#now.term;
  }

  get isLeader(): boolean {
    return this.#now.role === 'StateLeader';
  }

  /** Whether this node leads and has applied everything that earlier leaders committed. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** The number of leader changes that this node has seen. */
  get changes(): number {
    return this.#changes;
  }

  /**
   * The listener is called after each change of leader, role or term, and when this node becomes ready. It cannot be
   * removed and must not throw.
   */
  addListener(listener: (state: LeadershipState) => void): void {
    this.#listeners.push(listener);
  }

  update(next: Leadership): void {
    if (next.leaderId !== this.#now.leaderId && next.leaderId !== 0) this.#changes++;
    if (next.role !== 'StateLeader' || next.term !== this.#now.term) this.#isReady = false;
    this.#now = next;
    this.#tell();
  }

  /** Call this with the term of each applied entry. */
  applied(term: Term): void {
    if (this.#isReady || !this.isLeader || term !== this.#now.term) return;
    this.#isReady = true;
    this.#tell();
  }

  /** Resolves with whether `condition` became true in time. It is evaluated after each change. */
  waitFor(condition: () => boolean, limits: WaitLimits): Promise<boolean> {
    return this.#waiters.until(condition, limits);
  }

  /** The leader's `id@host:port`, if the leader is another node. */
  get hint(): string | undefined {
    const endpoint = this.isLeader ? undefined : this.#endpoints.get(this.#now.leaderId);
    return endpoint && `${endpoint.controllerId}@${authorityOf(endpoint)}`;
  }

  /** Throws NOT_LEADER with a hint, or NOT_AVAILABLE if this node leads but is not ready yet. */
  requireReady(): void {
    if (this.#isReady) return;
    if (this.isLeader) {
      throw new DomainError('NOT_AVAILABLE', 'this controller has just been elected and is not ready yet', {
        retryAfterMs: 50,
      });
    }
    throw this.notLeader();
  }

  notLeader(): DomainError {
    const leaderHint = this.hint;
    if (leaderHint === undefined) {
      return new DomainError('NOT_LEADER', 'no controller leader is known', { retryAfterMs: 100 });
    }
    return new DomainError('NOT_LEADER', `the controller leader is at ${leaderHint}`, { leaderHint });
  }

  #tell(): void {
    for (const listener of this.#listeners) listener(this);
    this.#waiters.check();
  }
}
