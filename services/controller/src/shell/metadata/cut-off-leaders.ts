/** Proposes the leader changes that `domain/broker-links.ts` decides. A command that fails is retried at the next heartbeat. */
import { noBroker, type PartitionImage, partitionKey } from '@fleetmq/metadata';
import type { BrokerId, Clock, Logger } from '@fleetmq/shared';
import { mapConcurrently } from '@fleetmq/shared/internal';
import { BrokerLinks } from '../../domain/broker-links.ts';
import type { ElectLeader, MetadataCommand } from '../../domain/commands.ts';
import type { Heartbeat } from '../../domain/heartbeat.ts';
import type { FailedLogs } from '../../domain/planning/balance.ts';
import type { MetadataView } from '../../domain/view.ts';
import { commandsPerTaskMax } from '../raft/propose.ts';

export interface CutOffLeadersOptions {
  readonly view: () => MetadataView;
  readonly logs: FailedLogs;
  /** Resolves with whether the command was applied. */
  readonly tryPropose: (command: MetadataCommand) => Promise<boolean>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly sessionTimeoutMs: number;
}

/**
 * If no successor reports its log end, the old leader is elected again. It then serves reads for this many sessions before
 * the next attempt.
 */
const pauseSessions = 10;

export class CutOffLeaders {
  readonly #options: CutOffLeadersOptions;
  readonly #links: BrokerLinks;
  /** When each partition may be left without a leader again. */
  readonly #pausedUntilMs = new Map<string, number>();
  /** Repeating a command after it has been applied would cost the old leader its eligibility. */
  readonly #replacing = new Set<BrokerId>();

  constructor(options: CutOffLeadersOptions) {
    this.#options = options;
    this.#links = new BrokerLinks(options);
  }

  couldCommit(partition: PartitionImage, brokerId: BrokerId): boolean {
    const { view, clock } = this.#options;
    return this.#links.couldCommit(view(), partition, brokerId, clock.monotonicMs());
  }

  isCut(ends: readonly [BrokerId, BrokerId]): boolean {
    const { view, clock } = this.#options;
    return this.#links.isCut(view(), ends, clock.monotonicMs());
  }

  /** Whether the election's target reaches every in-sync replica, so that none would have to leave the ISR. */
  keepsIsr({ topicId, partition, targetId }: ElectLeader): boolean {
    const now = this.#options.view().partition(topicId, partition);
    return !now?.inSyncReplicas.some((id) => this.isCut([targetId, id]));
  }

  async onHeartbeat(beat: Heartbeat): Promise<void> {
    const { view, logs, tryPropose, clock, logger, sessionTimeoutMs } = this.#options;
    const nowMs = clock.monotonicMs();
    this.#links.note(beat, nowMs);
    if (this.#replacing.has(beat.brokerId)) return;
    for (const [key, untilMs] of this.#pausedUntilMs) if (untilMs <= nowMs) this.#pausedUntilMs.delete(key);
    const due = this.#links
      .replacements(view(), beat, logs, nowMs)
      .filter(({ command, leaderId }) => leaderId !== noBroker || !this.#pausedUntilMs.has(pauseKey(command)));
    if (due.length === 0) return;
    this.#replacing.add(beat.brokerId);
    try {
      const results = await mapConcurrently(due, commandsPerTaskMax, async ({ command, leaderId }) => {
        const isDone = await tryPropose(command);
        if (isDone && leaderId === noBroker)
          this.#pausedUntilMs.set(pauseKey(command), nowMs + pauseSessions * sessionTimeoutMs);
        return isDone;
      });
      const partitions = results.filter((isDone) => isDone).length;
      if (partitions > 0)
        logger.warn({ broker: beat.brokerId, partitions }, 'replaced a leader that cannot reach its followers');
    } finally {
      this.#replacing.delete(beat.brokerId);
    }
  }
}

function pauseKey(place: Pick<PartitionImage, 'topicId' | 'partition'> & { readonly brokerId: BrokerId }): string {
  return `${place.brokerId} ${partitionKey(place)}`;
}
