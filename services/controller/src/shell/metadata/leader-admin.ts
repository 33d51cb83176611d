/**
 * Transfers partition leadership, either at an operator's request or, if enabled, periodically to restore preferred
 * leaders (KIP-460). Each partition is a separate command that succeeds or fails independently, and a limited number
 * are in flight. `domain/planning/balance.ts` chooses the partitions.
 */

import type { MetadataImage, PartitionImage } from '@fleetmq/metadata';
import {
  type BrokerId,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  mapConcurrently,
  SupervisedTask,
  type Timers,
} from '@fleetmq/shared';
import { requirePartition } from '../../domain/apply/apply-partitions.ts';
import type { ElectLeader, ElectUnclean } from '../../domain/commands.ts';
import {
  balancingElections,
  type ElectedLeader,
  type FailedLogs,
  type LeaderChoice,
  preferredElections,
  requireElectable,
} from '../../domain/planning/balance.ts';
import { requireTopicByName } from '../../domain/planning/plan.ts';
import { planUnclean } from '../../domain/unclean.ts';
import type { LeadershipState } from '../raft/leadership.ts';
import { commandsPerTaskMax, type Proposals } from '../raft/propose.ts';
import type { LeaderView } from './leader-view.ts';

/** The maximum number of partitions in one call. */
const choicesMax = 10_000;

export interface LeaderAdminOptions {
  readonly leader: LeaderView;
  readonly leadership: LeadershipState;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly sessions: FailedLogs & { mayLead(election: ElectLeader): boolean };
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The interval between automatic rebalances, or 0 to disable them. Default 5 minutes. */
  readonly balanceIntervalMs: number;
  /** The percentage of its preferred partitions that a broker may lack before it is rebalanced. Default 10. */
  readonly imbalancePercentMax: number;
}

export class LeaderAdmin implements Disposable {
  readonly #options: LeaderAdminOptions;
  readonly #balancing: SupervisedTask;

  constructor(options: LeaderAdminOptions) {
    this.#options = options;
    const { balanceIntervalMs, clock, timers, logger } = options;
    this.#balancing = new SupervisedTask({ name: 'restoring preferred leaders', clock, logger }, () => this.#balance());
    if (balanceIntervalMs > 0) this.#balancing.start({ timers, delayMs: balanceIntervalMs });
  }

  [Symbol.dispose](): void {
    void this.#balancing.stop();
  }

  /**
   * Returns the results in the order of `choices`. If there are none, runs the preferred elections that are due. Throws
   * INVALID_REQUEST if there are too many.
   */
  async elect(choices: readonly LeaderChoice[], signal: AbortSignal): Promise<readonly ElectedLeader[]> {
    if (choices.length > choicesMax) {
      throw new DomainError(
        'INVALID_REQUEST',
        `too many partitions in one request: ${choices.length} (limit ${choicesMax})`,
      );
    }
    const image = await this.#options.leader.confirmed(signal);
    const wanted =
      choices.length > 0
        ? choices
        : this.#withFitTargets(preferredElections(image)).slice(0, choicesMax).map(choiceOf(image));
    return await mapConcurrently(wanted, commandsPerTaskMax, (choice) => this.#electOne(choice, signal));
  }

  #withFitTargets(elections: readonly ElectLeader[]): readonly ElectLeader[] {
    const { sessions } = this.#options;
    return elections.filter((each) => sessions.mayLead(each));
  }

  async #electOne(choice: LeaderChoice, signal: AbortSignal): Promise<ElectedLeader> {
    const { leader, proposals } = this.#options;
    const { topicPartition } = choice;
    let oldLeaderId = 0 as BrokerId;
    try {
      const { topicId } = requireTopicByName(leader.image, topicPartition.topic);
      const { partition: before } = requirePartition(leader.image, topicId, topicPartition.partition);
      oldLeaderId = before.leaderId;
      const { leaderId } = await proposals.propose(this.#plan(before, choice), signal);
      return { topicPartition, oldLeaderId, leaderId };
    } catch (error) {
      if (!isDomainError(error)) throw error;
      return { topicPartition, oldLeaderId, leaderId: oldLeaderId, error };
    }
  }

  #plan(now: PartitionImage, choice: LeaderChoice): ElectLeader | ElectUnclean {
    const { leader, sessions, logger } = this.#options;
    const { topicId, partition, leaderEpoch, inSyncReplicas } = now;
    const { topicPartition, targetId } = choice;
    const unclean = planUnclean(leader.image, now, choice, sessions);
    if (unclean === undefined) {
      requireElectable(now, choice, sessions);
      return { kind: 'elect-leader', topicId, partition, targetId, leaderEpoch };
    }
    // Log before proposing, because the command may be applied without this node ever learning of it.
    const fields = { audit: true, ...topicPartition, broker: targetId, inSyncReplicas };
    logger.warn(fields, 'unclean election requested; acknowledged records may be lost');
    return unclean;
  }

  async #balance(): Promise<void> {
    const { leader, leadership, proposals, logger, imbalancePercentMax } = this.#options;
    if (!leadership.isReady) return;
    const due = this.#withFitTargets(balancingElections(leader.image, imbalancePercentMax));
    const done = await mapConcurrently(due, commandsPerTaskMax, (command) =>
      proposals.propose(command).then(
        () => 1,
        (error: unknown) => {
          if (!isDomainError(error)) throw error;
          return 0;
        },
      ),
    );
    const count = done.reduce<number>((sum, each) => sum + each, 0);
    if (due.length > 0) logger.info({ due: due.length, done: count }, 'preferred leaders restored');
  }
}

function choiceOf(image: MetadataImage): (command: ElectLeader) => LeaderChoice {
  return ({ topicId, partition, targetId }) => {
    const topic = image.topicById(topicId)?.name ?? '';
    return { topicPartition: { topic, partition }, targetId };
  };
}
