/**
 * Runs `domain/servers/planner.ts` on the controllers' leader, one action per round. It plans again only when the metadata
 * or a node's state has changed, and sets no timer on a follower or with one broker and no registered servers.
 */

import type { ServerRegistry } from '@fleetmq/metadata';
import { hasLevel, raisingLevel } from '@fleetmq/metadata';
import {
  type Clock,
  type Conditions,
  type DomainError,
  isDomainError,
  type Logger,
  type Random,
  randomId,
  SupervisedTask,
  type Timers,
} from '@fleetmq/shared';
import { type Action, type Plan, planSeparateBrokers, planServers } from '../../domain/servers/planner.ts';
import { registryOfBrokers } from '../../domain/servers/registry.ts';
import type { Situation } from '../../domain/servers/situation.ts';
import { StalledReassignments } from '../../domain/stalled-reassignments.ts';
import type { BrokerSessions } from '../metadata/broker-sessions.ts';
import type { CapacityGuard } from '../metadata/capacity-guard.ts';
import type { LeaderView } from '../metadata/leader-view.ts';
import type { ReassignmentAdmin } from '../metadata/reassignment-admin.ts';
import type { RaftParts } from '../node-raft.ts';

export interface ServerPlannerOptions
  extends Pick<RaftParts, 'leadership' | 'proposals' | 'quorum' | 'members' | 'driver'> {
  readonly leader: LeaderView;
  readonly sessions: BrokerSessions;
  readonly capacity: CapacityGuard;
  readonly reassignments: ReassignmentAdmin;
  readonly conditions: Conditions;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** See `balance.bytes-per-second`. */
  readonly bytesPerSecond: number;
}

type Candidacy = Parameters<Situation['mayLead']>;

/** The interval for noticing what is not in the metadata, such as a learner that has caught up. */
const checkMs = 1_000;
/** Metadata changes come in bursts, which share a round. */
const settleMs = 200;
/** A learner that lacks no more entries than this gets them in one round trip. */
const lagEntriesMax = 64;
/** These mean that another change or leader came first, which is no failure. */
const raceCodes: ReadonlySet<string> = new Set([
  'NOT_LEADER',
  'STALE_EPOCH',
  'REASSIGNMENT_IN_PROGRESS',
  'TOPIC_NOT_FOUND',
]);

export class ServerPlanner implements AsyncDisposable {
  readonly #options: ServerPlannerOptions;
  readonly #task: SupervisedTask;
  #stalls = new StalledReassignments();
  #cached: { readonly key: string; readonly plan: Plan; readonly unfit: readonly Candidacy[] } | undefined;

  constructor(options: ServerPlannerOptions) {
    const { clock, timers, logger, conditions, leadership } = options;
    this.#options = options;
    const supervision = {
      name: 'adding replicas or changing servers',
      clock,
      logger,
      conditions,
      backoff: { baseMs: 200, maxMs: 2_000 },
    };
    this.#task = new SupervisedTask(supervision, (signal) => this.#round(signal));
    this.#task.start({ timers, delayMs: () => (this.#isInCharge ? checkMs : Number.POSITIVE_INFINITY) });
    leadership.addListener(() => this.onChange());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#task.stop();
  }

  /** Why the last action failed, if it did. */
  get problem(): string | undefined {
    return this.#task.problem;
  }

  get #isInCharge(): boolean {
    const { leadership, leader } = this.#options;
    if (!leadership.isReady) return false;
    const { servers, features } = leader.image.cluster;
    return servers !== undefined || (hasLevel(features, raisingLevel) && leader.image.brokers().length > 1);
  }

  onChange(): void {
    if (this.#isInCharge) this.#task.wake(settleMs);
  }

  /** Returns undefined in a cluster without registered servers. */
  observe(): Situation | undefined {
    const { servers } = this.#options.leader.image.cluster;
    return servers && this.#situationWith(servers);
  }

  #situationWith(registry: ServerRegistry): Situation {
    const { leader, quorum, driver, sessions, reassignments, clock, bytesPerSecond } = this.#options;
    const view = leader.image;
    const { progress, commit } = driver.status();
    const controllers = quorum.members().map(({ controllerId, host, port, isVoter, isActive }) => {
      const isCaughtUp = (progress.get(controllerId)?.match ?? 0) >= Math.max(1, commit - lagEntriesMax);
      return { controllerId, host, port, isVoter, isActive, isCaughtUp };
    });
    const stalls = this.#stalls.findings(view, (id) => reassignments.copiedBytes(id), clock.monotonicMs());
    return {
      view,
      registry,
      controllers,
      isJoint: driver.confState.votersOutgoing.length > 0,
      fullDisks: view
        .brokers()
        .filter((each) => sessions.freeBytesIfFull(each) !== undefined)
        .map(({ brokerId }) => brokerId),
      stalled: stalls.flatMap(({ key }) => key ?? []),
      bytesPerSecond,
      mayLead: (targetId, partition) => sessions.mayLead({ kind: 'elect-leader', ...partition, targetId }),
    };
  }

  plan(situation: Situation): Plan {
    const { view, controllers, isJoint, fullDisks, stalled } = situation;
    const key = JSON.stringify([view.version, controllers, isJoint, fullDisks, stalled]);
    const cached = this.#cached;
    // A replica can become fit to lead without any change that the key would show.
    if (cached?.key === key && !cached.unfit.some((each) => situation.mayLead(...each))) return cached.plan;
    const unfit: Candidacy[] = [];
    const mayLead = (...candidacy: Candidacy): boolean => {
      const isFit = situation.mayLead(...candidacy);
      if (!isFit) unfit.push(candidacy);
      return isFit;
    };
    const planner = view.cluster.servers === undefined ? planSeparateBrokers : planServers;
    this.#cached = { key, plan: planner({ ...situation, mayLead }), unfit };
    return this.#cached.plan;
  }

  /** Carries out the first action that succeeds. A failure can take seconds, so the next action comes from a fresh plan. */
  async #round(signal: AbortSignal): Promise<void> {
    const failures = new Map<string, DomainError>();
    while (this.#isInCharge && !signal.aborted) {
      const situation = this.observe() ?? this.#situationWith(registryOfBrokers(this.#options.leader.image));
      const step = this.plan(situation).steps.find((each) => each.action && !failures.has(each.description));
      if (step?.action === undefined) break;
      try {
        await this.#carryOut(step.action, signal);
        this.#options.logger.info({}, step.description);
        this.#task.wake();
        break;
      } catch (error) {
        if (!isDomainError(error)) throw error;
        failures.set(step.description, error);
      }
    }
    const failure = [...failures.values()].find(({ code }) => !raceCodes.has(code));
    if (failure !== undefined && this.#isInCharge) throw failure;
  }

  async #carryOut(action: Action, signal: AbortSignal): Promise<unknown> {
    const { members, proposals, capacity, random, bytesPerSecond: bytesPerSecondMax } = this.#options;
    switch (action.kind) {
      case 'connect-controller':
        return await members.add({ ...action.address, diskId: '', learnerOnly: true }, signal);
      case 'promote-controllers':
        return await members.promoteTogether(action.ids, signal);
      case 'remove-controller':
        return await members.remove(action.id, { force: false, signal });
      case 'move-replicas': {
        const batch = { reassignmentId: randomId(random), moves: action.moves, bytesPerSecondMax };
        return await capacity.propose({ kind: 'start-reassignment', ...batch, chosenBy: 'planner' }, signal);
      }
      case 'adjust-reassignment':
        // The adjusted reassignment is judged only by its own progress.
        this.#stalls = new StalledReassignments();
        return await proposals.propose(action, signal);
      default:
        return await proposals.propose(action, signal);
    }
  }
}
