/**
 * The operator's interface to the quorum. It reports the voters, their progress and the leader, and transfers
 * leadership.
 */
import { type EntryId, type Message, memberIds, type RaftStatus } from '@fleetmq/raft';
import { type Clock, DomainError, type Logger, type LogIndex, type Term, type Timers } from '@fleetmq/shared';
import type { Membership } from '../../domain/membership.ts';
import type { MemberStatus, QuorumReport } from '../../domain/quorum-report.ts';
import type { ControllerEndpoints, LeadershipState } from '../raft/leadership.ts';
import type { RaftDriver } from '../raft/raft-driver.ts';
import type { RaftIdentity } from '../raft/raft-identity.ts';
import type { DiskRaftStorage } from '../storage/raft-storage.ts';

export interface QuorumOptions {
  readonly controllerId: number;
  readonly driver: RaftDriver;
  readonly storage: DiskRaftStorage;
  readonly identity: RaftIdentity;
  readonly leadership: LeadershipState;
  readonly addresses: ControllerEndpoints;
  readonly membership: () => Membership;
  readonly appliedIndex: () => LogIndex;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The core abandons a leadership transfer that takes longer than this. */
  readonly electionTimeoutMs: number;
}

/** The limit on controllers whose last contact is recorded. */
const heardMax = 64;

export class Quorum {
  readonly #options: QuorumOptions;
  /** When each member was last heard from, on the monotonic clock. */
  readonly #heardAtMs = new Map<number, number>();

  constructor(options: QuorumOptions) {
    this.#options = options;
  }

  /** Records that a message has arrived from this member. */
  heard(controllerId: number): void {
    // A lagging node hears from members that it does not know, so the table needs its own limit.
    if (this.#heardAtMs.size >= heardMax && !this.#heardAtMs.has(controllerId)) this.#heardAtMs.clear();
    this.#heardAtMs.set(controllerId, this.#options.clock.monotonicMs());
  }

  /** True for this node, and for a member heard from within an election timeout. Only the leader knows this. */
  isActive(controllerId: number): boolean {
    return this.#isActive(controllerId, this.#options.driver.status());
  }

  /** Returns the time since the last message from any controller, or Infinity if none has arrived. */
  silenceMs(): number {
    const newest = Math.max(...this.#heardAtMs.values());
    return this.#options.clock.monotonicMs() - newest;
  }

  /** Returns the time since the last message from this controller, or Infinity if none has arrived. */
  silenceOfMs(controllerId: number): number {
    return this.#options.clock.monotonicMs() - (this.#heardAtMs.get(controllerId) ?? Number.NEGATIVE_INFINITY);
  }

  /** Whether a log that ends with this entry is more up to date than this node's. */
  isBehind({ index, term }: EntryId): boolean {
    const { storage } = this.#options;
    const lastIndex = storage.lastIndex();
    const lastTerm = storage.term(lastIndex) ?? 0;
    return term > lastTerm || (term === lastTerm && index > lastIndex);
  }

  status(): RaftStatus {
    return this.#options.driver.status();
  }

  /** Returns the members, sorted by ID. */
  members(): readonly MemberStatus[] {
    const { driver, addresses, membership } = this.#options;
    const status = driver.status();
    const { confState } = driver;
    const { promoting } = membership();
    return memberIds(confState).map((id) => {
      const { host, port } = addresses.get(id) ?? { host: '', port: 0 };
      return {
        controllerId: id,
        host,
        port,
        isLeader: id === status.lead,
        isVoter: confState.voters.includes(id) || confState.votersOutgoing.includes(id),
        isPromoting: promoting.includes(id),
        isActive: this.#isActive(id, status),
        matchIndex: status.progress.get(id)?.match ?? 0,
      };
    });
  }

  /** Returns this node's local view of the quorum. */
  report(): QuorumReport {
    const { driver, storage, identity, controllerId, appliedIndex } = this.#options;
    const { lead, term, commit, lastIndex } = driver.status();
    return {
      controllerId,
      confState: driver.confState,
      members: this.members().map((member) => ({ ...member, diskId: identity.diskOf(member.controllerId) ?? '' })),
      progress: this.#progress(),
      leaderId: lead,
      term,
      commitIndex: commit,
      appliedIndex: appliedIndex(),
      lastIndex,
      firstIndex: storage.firstIndex(),
    };
  }

  /** Throws STALE_EPOCH unless the sender leads the current term. Any other TimeoutNow is stale or not a leader's. */
  requireLeaderOfTerm(message: Message): void {
    const { lead, term } = this.#options.driver.summary();
    if (message.from === lead && message.term === term) return;
    throw new DomainError('STALE_EPOCH', `controller ${message.from} is not the leader of term ${term}`);
  }

  /**
   * A `target` of 0 selects the most up-to-date voter. Resolves once another node leads. Throws NOT_ENOUGH_REPLICAS if
   * no other voter is active, or NOT_AVAILABLE if the target does not take over.
   */
  async transferLeadership(target: number, signal: AbortSignal): Promise<{ leaderId: number; term: Term }> {
    const { driver, leadership, controllerId, timers, electionTimeoutMs } = this.#options;
    leadership.requireReady();
    const { voters } = driver.confState;
    const chosen = target === 0 ? this.#mostAdvanced() : target;
    if (chosen === undefined) {
      throw new DomainError('NOT_ENOUGH_REPLICAS', 'no other voter is active', { retriable: false });
    }
    if (!voters.includes(chosen)) throw new DomainError('INVALID_REQUEST', `controller ${chosen} is not a voter`);
    if (chosen === controllerId) return { leaderId: controllerId, term: leadership.term };
    driver.transferLeader(chosen);
    // The core abandons the transfer after an election timeout, and hearing from the new leader may take as long again.
    const wait = { timers, timeoutMs: 2 * electionTimeoutMs, signal };
    const hasMoved = (): boolean => leadership.leaderId !== 0 && leadership.leaderId !== controllerId;
    if (await leadership.waitFor(hasMoved, wait)) return { leaderId: leadership.leaderId, term: leadership.term };
    throw new DomainError('NOT_AVAILABLE', `controller ${chosen} did not take over in time`);
  }

  /**
   * Transfers leadership if this node leads and another controller can take over. Resolves with whether this node no
   * longer leads, and never rejects.
   */
  async handOver(): Promise<boolean> {
    const { leadership, driver, logger } = this.#options;
    if (!leadership.isReady) return true;
    if (driver.confState.voters.length === 1) return false;
    try {
      await this.transferLeadership(0, new AbortController().signal);
      return true;
    } catch (error) {
      logger.info({ error }, 'no other controller took over');
      return false;
    }
  }

  #mostAdvanced(): number | undefined {
    const others = this.members().filter(({ controllerId, isVoter, isActive }) => {
      return controllerId !== this.#options.controllerId && isVoter && isActive;
    });
    return others.sort((left, right) => right.matchIndex - left.matchIndex)[0]?.controllerId;
  }

  /** The core resets `recentActive` at each quorum check, so the time of the last contact counts too. */
  #isActive(id: number, { progress }: RaftStatus): boolean {
    const { controllerId, clock, electionTimeoutMs } = this.#options;
    const known = progress.get(id);
    if (id === controllerId || known?.recentActive === true) return true;
    const heardAtMs = this.#heardAtMs.get(id);
    return known !== undefined && heardAtMs !== undefined && clock.monotonicMs() - heardAtMs < electionTimeoutMs;
  }

  #progress(): QuorumReport['progress'] {
    const { driver, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const status = driver.status();
    return [...status.progress].map(([id, { state, match }]) => {
      const heardAtMs = this.#heardAtMs.get(id);
      return {
        controllerId: id,
        state,
        matchIndex: match,
        isActive: this.#isActive(id, status),
        lastContactMs: heardAtMs === undefined ? undefined : nowMs - heardAtMs,
      };
    });
  }
}
