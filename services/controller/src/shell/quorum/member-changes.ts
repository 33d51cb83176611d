/**
 * Changes the quorum's membership on the leader. It adds a learner, promotes it once it has caught up, replaces a voter
 * with it, removes a member, and records the disks of the initial voters.
 *
 * Changes are made one at a time (`conf-proposals.ts`). The log records which learner to promote and which voter it
 * replaces, so a new leader resumes where the old one stopped. A replacement is a single joint change that is entered
 * and left explicitly, so the quorum never grows or shrinks along the way (section 4.3). The outgoing controller stays
 * a member, with its address, until the joint configuration is left.
 *
 * A leader that is being removed first transfers leadership and names its successor. It removes itself only if the
 * removal is forced or no other controller can take over.
 *
 * Source: Ongaro, dissertation (2014), chapter 4.
 */
import { type FeatureLevels, unsupportedFeature } from '@fleetmq/metadata';
import { type ConfChangeType, type ConfStep, memberIds } from '@fleetmq/raft';
import { type Clock, DomainError, type Logger, type Timer, type Timers } from '@fleetmq/shared';
import { type CatchUpRound, judgeLearner } from '../../domain/catch-up.ts';
import { requireRecentRelease } from '../../domain/feature-levels.ts';
import {
  type Addition,
  type Member,
  type Membership,
  memberOf,
  planAddition,
  planReplacement,
  refusalOfAddress,
  refusalToRemove,
  replacedBy,
  withDisks,
  withoutMember,
  withoutPromotion,
} from '../../domain/membership.ts';
import type { PeerAddress } from '../../domain/peers.ts';
import type { ConfProposals } from '../raft/conf-proposals.ts';
import type { LeadershipState } from '../raft/leadership.ts';
import type { LinearReads } from '../raft/linear-reads.ts';
import type { RaftDriver } from '../raft/raft-driver.ts';
import type { RaftIdentity } from '../raft/raft-identity.ts';
import type { Quorum } from './quorum.ts';

/** What a joining controller reports about itself. */
export interface JoinerReport {
  readonly controllerId: number;
  readonly diskId: string;
  /** Empty if it has no cluster yet. */
  readonly clusterId: string;
  readonly state: string;
  /** The feature levels that it supports. */
  readonly features: FeatureLevels;
}

export interface MemberChangesOptions {
  readonly controllerId: number;
  readonly driver: RaftDriver;
  readonly leadership: LeadershipState;
  readonly identity: RaftIdentity;
  readonly quorum: Quorum;
  readonly reads: Pick<LinearReads, 'read'>;
  readonly proposals: ConfProposals;
  readonly membership: () => Membership;
  readonly featuresInUse: () => FeatureLevels;
  readonly addresses: { get(controllerId: number): PeerAddress | undefined };
  readonly clusterId: () => string;
  /** Queries whichever controller runs at an address. */
  readonly askJoiner: (address: { host: string; port: number }, signal: AbortSignal) => Promise<JoinerReport>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** A learner has caught up once a replication round takes no longer than this. */
  readonly electionTimeoutMs: number;
  /** The interval at which learners are checked. */
  readonly checkMs: number;
}

interface JoinRequest {
  /** 0 accepts whichever controller runs at the address. */
  readonly controllerId: number;
  readonly host: string;
  readonly port: number;
  /** If empty, the controller at the address is queried for it. */
  readonly diskId: string;
}

export interface AddRequest extends JoinRequest {
  readonly learnerOnly: boolean;
}

export interface ReplaceRequest extends JoinRequest {
  /** The voter to remove. */
  readonly replacedId: number;
}

export class MemberChanges implements Disposable {
  readonly #options: MemberChangesOptions;
  readonly #ticker: Timer;
  readonly #rounds = new Map<number, CatchUpRound>();
  #handingOver = false;

  constructor(options: MemberChangesOptions) {
    this.#options = options;
    this.#ticker = options.timers.every(options.checkMs, () => this.#look());
    options.leadership.addListener(({ isLeader }) => {
      if (!isLeader) this.#rounds.clear();
    });
  }

  [Symbol.dispose](): void {
    this.#ticker.cancel();
  }

  /**
   * Resolves with the controller's ID once it is a learner. For an existing member with the same disk, resolves once
   * the quorum has recorded its address and whether to promote it. Repeating a request changes nothing.
   *
   * Throws INVALID_REQUEST (also if no controller responds at the address), LIMIT_EXCEEDED, NOT_AVAILABLE (another
   * change is in progress), NOT_LEADER, WRONG_CLUSTER or TIMEOUT.
   */
  async add(request: AddRequest, signal: AbortSignal): Promise<number> {
    const member = await this.#newcomer(request, signal);
    const { driver } = this.#options;
    const plan = (): Addition => {
      const isVoter = driver.confState.voters.includes(member.controllerId);
      return planAddition(this.#current(), member, { promote: !request.learnerOnly, isVoter });
    };
    await this.#carryOut(plan, member.controllerId, signal);
    return member.controllerId;
  }

  /** Like `add`, but the new controller replaces the old voter once it has caught up. */
  async replace(request: ReplaceRequest, signal: AbortSignal): Promise<number> {
    const { replacedId } = request;
    // Confirm leadership first. A lagging, joining or unknowingly deposed controller may have a stale membership.
    await this.#options.reads.read(signal);
    const member = await this.#newcomer(request, signal);
    const { driver } = this.#options;
    const plan = (): Addition => {
      return planReplacement(this.#current(), member, { replacedId, voters: driver.confState.voters });
    };
    await this.#carryOut(plan, member.controllerId, signal);
    return member.controllerId;
  }

  /**
   * Resolves once the controller has been removed. Throws:
   * - INVALID_REQUEST if it is not a member, or is the only voter.
   * - NOT_ENOUGH_REPLICAS if the remaining voters would have no active majority.
   * - NOT_LEADER, with a hint, if this controller is the one to remove and has therefore transferred leadership.
   * - NOT_AVAILABLE or TIMEOUT.
   */
  async remove(controllerId: number, options: { force: boolean; signal: AbortSignal }): Promise<void> {
    const { leadership, driver, quorum, reads, logger } = this.#options;
    const { force, signal } = options;
    // An isolated leader must not decide which members are active.
    if (force) leadership.requireReady();
    else await reads.read(signal);
    const { voters, learners } = driver.confState;
    const isActive = (id: number): boolean => quorum.isActive(id);
    const refused = refusalToRemove({ controllerId, voters, learners, isActive, force });
    if (refused !== undefined) throw refused;
    if (controllerId === this.#options.controllerId) await this.#handOver(force, signal);
    if (force) logger.warn({ audit: true, controller: controllerId, voters }, 'forcing the removal of a controller');
    const next = withoutMember(this.#current(), controllerId);
    const step = oneStep('ConfChangeRemoveNode', controllerId);
    await this.#options.proposals.propose(step, next, { what: `removing controller ${controllerId}`, signal });
  }

  /**
   * Promotes learners that have caught up, in one joint change. Promoted one at a time, the second of three voters would be
   * indispensable until the third had followed.
   */
  async promoteTogether(ids: readonly number[], signal: AbortSignal): Promise<void> {
    const { driver, proposals } = this.#options;
    const other = ids.find((id) => !driver.confState.learners.includes(id));
    if (other !== undefined) throw new DomainError('STALE_EPOCH', `controller ${other} is no longer a learner`);
    const changes = ids.map((nodeId) => ({ type: 'ConfChangeAddNode' as const, nodeId }));
    const step: ConfStep = { kind: 'enter-joint', changes };
    const next = ids.reduce(withoutPromotion, this.#current());
    await proposals.propose(step, next, { what: `promoting controller ${ids.join(', ')}`, signal });
  }

  async #newcomer(request: JoinRequest, signal: AbortSignal): Promise<Member> {
    this.#options.leadership.requireReady();
    const notThere = refusalOfAddress(request);
    if (notThere !== undefined) throw notThere;
    return request.diskId === '' ? await this.#identify(request, signal) : memberFrom(request);
  }

  /** A rejection is rechecked on confirmed state, because this controller may have been deposed without knowing it. */
  async #carryOut(planNow: () => Addition, controllerId: number, signal: AbortSignal): Promise<void> {
    let plan = planNow();
    if (plan.kind === 'refused') {
      await this.#options.reads.read(signal);
      plan = planNow();
    }
    if (plan.kind === 'refused') throw plan.error;
    if (plan.kind === 'nothing') return;
    const isNew = plan.kind === 'add';
    const step = oneStep(isNew ? 'ConfChangeAddLearnerNode' : 'ConfChangeUpdateNode', controllerId);
    const what = `${isNew ? 'adding' : 'updating'} controller ${controllerId}`;
    await this.#options.proposals.propose(step, plan.next, { what, signal });
  }

  async #identify(request: JoinRequest, signal: AbortSignal): Promise<Member> {
    const { host, port } = request;
    const joiner = await this.#options.askJoiner({ host, port }, signal);
    const { controllerId, diskId, clusterId, state } = joiner;
    const place = `${host}:${port}`;
    requireRecentRelease(`controller ${controllerId} at ${place}`, joiner.features);
    const why = unsupportedFeature(this.#options.featuresInUse(), joiner.features);
    if (why !== undefined) {
      throw new DomainError('UNSUPPORTED_VERSION', `controller ${controllerId} at ${place} is too old: ${why}`);
    }
    if (request.controllerId !== 0 && request.controllerId !== controllerId) {
      throw new DomainError(
        'INVALID_REQUEST',
        `the controller at ${place} has ID ${controllerId}, not ${request.controllerId}`,
      );
    }
    const ours = this.#options.clusterId();
    if (clusterId !== '' && ours !== '' && clusterId !== ours) {
      throw new DomainError('WRONG_CLUSTER', `the controller at ${place} belongs to cluster ${clusterId}, not ${ours}`);
    }
    const member = { controllerId, host, port, diskId };
    if (state === 'member' && memberOf(this.#current(), controllerId)?.diskId !== diskId) {
      throw new DomainError(
        'INVALID_REQUEST',
        `controller ${controllerId} at ${place} is already a member of a quorum: start ` +
          'it with quorum.join = true and an empty data directory',
      );
    }
    return member;
  }

  /** Returns the replicated membership, completed with the addresses in `quorum.peers` and the disks seen so far. */
  #current(): Membership {
    const { membership, driver, addresses, identity } = this.#options;
    const members = memberIds(driver.confState).map((controllerId) => {
      const { host, port } = addresses.get(controllerId) ?? { host: '', port: 0 };
      return { controllerId, host, port, diskId: identity.diskOf(controllerId) ?? '' };
    });
    return { ...membership(), members };
  }

  async #handOver(force: boolean, signal: AbortSignal): Promise<void> {
    const { quorum, leadership, logger } = this.#options;
    try {
      await quorum.transferLeadership(0, signal);
    } catch (error) {
      if (!force) throw error;
      logger.warn({ audit: true, error }, 'no controller took over; the leader is removing itself');
      return;
    }
    // The new leader performs the removal.
    throw leadership.notLeader();
  }

  /** Runs the leader's background work: leaving a joint configuration, recording disks and promoting learners. */
  #look(): void {
    const { leadership, driver, proposals } = this.#options;
    if (!leadership.isReady || driver.isStopped || proposals.isBusy) return;
    if (driver.confState.votersOutgoing.length > 0) {
      this.#leaveJoint();
      return;
    }
    this.#noteDisks();
    if (!proposals.isBusy) this.#promoteWhoIsReady();
  }

  #noteDisks(): void {
    const { membership, driver, identity, controllerId } = this.#options;
    const diskOf = (id: number): string | undefined => identity.diskOf(id);
    const next = withDisks(membership(), memberIds(driver.confState), { ownId: controllerId, diskOf });
    if (next !== undefined) this.#propose(oneStep('ConfChangeUpdateNode', controllerId), next, 'recording disk IDs');
  }

  #promoteWhoIsReady(): void {
    const { driver, membership, clock, electionTimeoutMs, quorum } = this.#options;
    const { promoting } = membership();
    for (const id of this.#rounds.keys()) if (!promoting.includes(id)) this.#rounds.delete(id);
    if (promoting.length === 0) return;
    const { progress, lastIndex } = driver.status();
    for (const id of promoting) {
      const isActive = quorum.isActive(id);
      const state = { matchIndex: progress.get(id)?.match ?? 0, isActive, lastIndex, nowMs: clock.monotonicMs() };
      const verdict = judgeLearner(this.#rounds.get(id), state, electionTimeoutMs);
      if (verdict.kind === 'wait') {
        this.#rounds.set(id, verdict.round);
        continue;
      }
      const replacedId = replacedBy(membership(), id);
      if (replacedId === undefined) this.#promote(id);
      else this.#takeThePlaceOf(replacedId, id);
      return;
    }
  }

  #promote(id: number): void {
    const next = withoutPromotion(this.#current(), id);
    this.#propose(oneStep('ConfChangeAddNode', id), next, `promoting controller ${id}`);
  }

  /** Enters the joint configuration. The old voter remains a member, with its address, until it is left. */
  #takeThePlaceOf(replacedId: number, id: number): void {
    if (this.#isHandedOver(replacedId)) return;
    const step: ConfStep = {
      kind: 'enter-joint',
      changes: [
        { type: 'ConfChangeAddNode', nodeId: id },
        { type: 'ConfChangeRemoveNode', nodeId: replacedId },
      ],
    };
    const next = withoutPromotion(this.#current(), id);
    this.#propose(step, next, `replacing controller ${replacedId} with controller ${id}`);
  }

  #leaveJoint(): void {
    const { voters, learners, votersOutgoing } = this.#options.driver.confState;
    const leaving = votersOutgoing.filter((id) => !voters.includes(id) && !learners.includes(id));
    const next = leaving.reduce(withoutMember, this.#current());
    const step: ConfStep = { kind: 'leave-joint' };
    const without = leaving.length > 0 ? `, without controller ${leaving.join(', ')}` : '';
    this.#propose(step, next, `leaving the joint configuration${without}`);
  }

  /** A leader that is being replaced transfers leadership, if another voter is active to finish the replacement. */
  #isHandedOver(replacedId: number): boolean {
    const { controllerId, quorum, logger } = this.#options;
    const hasSuccessor = quorum
      .members()
      .some((each) => each.isVoter && each.isActive && each.controllerId !== controllerId);
    if (replacedId !== controllerId || !hasSuccessor) return false;
    if (this.#handingOver) return true;
    this.#handingOver = true;
    quorum
      .transferLeadership(0, new AbortController().signal)
      .catch((error: unknown) => logger.info({ error }, 'leadership transfer failed; will retry'))
      .finally(() => {
        this.#handingOver = false;
      });
    return true;
  }

  /** Proposes a change without waiting for it. If it fails, the next check notices and retries. */
  #propose(step: ConfStep, next: Membership, what: string): void {
    const { proposals, logger } = this.#options;
    const failed = (error: unknown): void => logger.info({ error }, `${what} failed; will retry`);
    try {
      proposals.propose(step, next, { what, signal: new AbortController().signal }).catch(failed);
    } catch (error) {
      failed(error);
    }
  }
}

function oneStep(type: ConfChangeType, nodeId: number): ConfStep {
  return { kind: 'one-step', type, nodeId };
}

function memberFrom({ controllerId, host, port, diskId }: JoinRequest): Member {
  return { controllerId, host, port, diskId };
}
