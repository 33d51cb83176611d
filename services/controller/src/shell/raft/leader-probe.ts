/**
 * Starts an election early when the leader's process has died. A follower that has missed two heartbeats calls the leader. A
 * busy, frozen or unreachable leader responds late or never, which changes nothing. Only if its machine refuses the connection
 * does the follower forget it, and campaign.
 *
 * The campaign is an ordinary one that begins with a pre-vote, which followers ignore while they still have a leader. A majority
 * must therefore have lost the leader independently. The voters take turns in the order of their IDs, to avoid a split vote.
 */
import { createClient, type Transport } from '@connectrpc/connect';
import { ControllerRaftService } from '@fleetmq/gen/controller/raft';
import { apiVersion } from '@fleetmq/metadata';
import { type Clock, isDomainError, type Logger, type Timer, type Timers } from '@fleetmq/shared';
import type { Leadership, RaftDriver } from './raft-driver.ts';

export interface LeaderProbeOptions {
  readonly controllerId: number;
  readonly driver: Pick<RaftDriver, 'leadership' | 'confState' | 'isStopped' | 'forgetLeader' | 'campaign'>;
  /** Returns the time since the last message from a controller. */
  readonly silenceMs: (controllerId: number) => number;
  readonly transportTo: (controllerId: number) => Transport;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
}

const missedHeartbeats = 2;
/** Followers notice the loss up to one tick apart. */
const ticksPerTurn = 2;
/** A first campaign may come before the others have noticed. After the second, Raft's own timeouts take over. */
const rounds = 2;

export class LeaderProbe implements Disposable {
  readonly #options: LeaderProbeOptions;
  readonly #ticker: Timer;
  readonly #stopping = new AbortController();
  #isProbing = false;
  #loss: { readonly of: Leadership; ticks: number } | undefined;

  constructor(options: LeaderProbeOptions) {
    this.#options = options;
    this.#ticker = options.timers.every(options.heartbeatMs, () => this.#tick());
  }

  [Symbol.dispose](): void {
    this.#ticker.cancel();
    this.#stopping.abort();
  }

  #tick(): void {
    const { driver, silenceMs, heartbeatMs } = this.#options;
    const { role, leaderId, term } = driver.leadership;
    if (driver.isStopped) return;
    if (leaderId !== 0 || term !== this.#loss?.of.term) this.#loss = undefined;
    if (this.#loss !== undefined && this.#hasTurn(this.#loss.of.leaderId, this.#loss.ticks++)) driver.campaign();
    if (role !== 'StateFollower' || leaderId === 0 || this.#isProbing) return;
    if (silenceMs(leaderId) >= missedHeartbeats * heartbeatMs) void this.#probe(driver.leadership);
  }

  #hasTurn(lostId: number, ticks: number): boolean {
    const { driver, controllerId } = this.#options;
    const candidates = driver.confState.voters.filter((id) => id !== lostId).sort((left, right) => left - right);
    const turn = ticks / ticksPerTurn;
    if (!Number.isInteger(turn) || turn >= rounds * candidates.length) return false;
    return candidates[turn % candidates.length] === controllerId;
  }

  async #probe(leadership: Leadership): Promise<void> {
    const { driver, silenceMs, clock, logger } = this.#options;
    const { leaderId } = leadership;
    const startMs = clock.monotonicMs();
    this.#isProbing = true;
    const isRefused = await this.#isRefused(leaderId);
    this.#isProbing = false;
    const isHeardSince = silenceMs(leaderId) <= clock.monotonicMs() - startMs;
    if (!isRefused || isHeardSince || driver.isStopped || driver.leadership !== leadership) return;
    logger.info({ controller: leaderId }, 'the leader refuses connections; starting an election early');
    this.#loss = { of: leadership, ticks: 0 };
    driver.forgetLeader();
  }

  async #isRefused(leaderId: number): Promise<boolean> {
    const { transportTo, electionTimeoutMs } = this.#options;
    const limits = { timeoutMs: electionTimeoutMs, signal: this.#stopping.signal };
    try {
      await createClient(ControllerRaftService, transportTo(leaderId)).getConfiguration(
        { version: apiVersion },
        limits,
      );
      return false;
    } catch (error) {
      return isDomainError(error) && (error.cause as { code?: unknown } | undefined)?.code === 'ECONNREFUSED';
    }
  }
}
