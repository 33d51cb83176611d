/**
 * Proposes the leader changes that `domain/broker-links.ts` and `domain/full-disks.ts` decide, for brokers that run but cannot serve.
 * A command that fails is retried at the next heartbeat.
 */
import { noBroker, type PartitionImage, partitionKey } from '@fleetmq/metadata';
import type { BrokerId, Clock, Logger } from '@fleetmq/shared';
import { mapConcurrently } from '@fleetmq/shared';
import { BrokerLinks } from '../../domain/broker-links.ts';
import type { ElectLeader, MetadataCommand } from '../../domain/commands.ts';
import { FullDisks } from '../../domain/full-disks.ts';
import type { Heartbeat } from '../../domain/heartbeat.ts';
import type { FailedLogs, MayLead } from '../../domain/planning/balance.ts';
import type { MetadataView } from '../../domain/view.ts';
import { commandsPerTaskMax } from '../raft/propose.ts';

export interface UnfitLeadersOptions {
  readonly view: () => MetadataView;
  readonly logs: FailedLogs;
  /** Whether the target has reported recently, and has a working log and space. */
  readonly canServe: MayLead;
  readonly returnsLeaders: boolean;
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

export class UnfitLeaders {
  readonly disks: FullDisks;
  readonly #options: UnfitLeadersOptions;
  readonly #links: BrokerLinks;
  /** When each partition may be left without a leader again. */
  readonly #pausedUntilMs = new Map<string, number>();
  /** Repeating a command after it has been applied would cost the old leader its eligibility. */
  readonly #moving = new Set<BrokerId>();

  constructor(options: UnfitLeadersOptions) {
    this.#options = options;
    this.disks = new FullDisks(options);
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
    const { view, canServe, clock, logger } = this.#options;
    const { brokerId } = beat;
    const nowMs = clock.monotonicMs();
    this.#links.note(beat, nowMs);
    this.disks.note(beat, nowMs);
    if (this.#moving.has(brokerId)) return;
    this.#moving.add(brokerId);
    try {
      const report = (partitions: number, level: 'info' | 'warn', text: string): void => {
        if (partitions > 0) logger[level]({ broker: brokerId, partitions }, text);
      };
      report(await this.#replace(beat, nowMs), 'warn', 'replaced a leader that cannot reach its followers');
      const blocked = this.#links.handOvers(view(), brokerId, canServe, nowMs);
      report(await this.#elect(blocked), 'warn', 'replaced a leader that no other broker can reach');
      const mayLead = (election: ElectLeader): boolean => canServe(election) && this.keepsIsr(election);
      const moved = await this.#elect(this.disks.elections(view(), brokerId, mayLead, nowMs));
      if (beat.fullDiskFreeBytes !== undefined) report(moved, 'warn', 'replaced a leader whose disk is full');
      else if (beat.impairment !== undefined) report(moved, 'warn', `replaced a leader because ${beat.impairment}`);
      else report(moved, 'info', 'a broker has recovered, and leads again');
    } finally {
      this.#moving.delete(brokerId);
    }
  }

  /** Resolves with the number of partitions that have moved, as `#elect` does. */
  async #replace(beat: Heartbeat, nowMs: number): Promise<number> {
    const { view, logs, tryPropose, sessionTimeoutMs } = this.#options;
    for (const [key, untilMs] of this.#pausedUntilMs) if (untilMs <= nowMs) this.#pausedUntilMs.delete(key);
    const due = this.#links
      .replacements(view(), beat, logs, nowMs)
      .filter(({ command, leaderId }) => leaderId !== noBroker || !this.#pausedUntilMs.has(pauseKey(command)));
    const results = await mapConcurrently(due, commandsPerTaskMax, async ({ command, leaderId }) => {
      const isDone = await tryPropose(command);
      if (isDone && leaderId === noBroker)
        this.#pausedUntilMs.set(pauseKey(command), nowMs + pauseSessions * sessionTimeoutMs);
      return isDone;
    });
    return results.filter((isDone) => isDone).length;
  }

  async #elect(elections: readonly ElectLeader[]): Promise<number> {
    const results = await mapConcurrently(elections, commandsPerTaskMax, (each) => this.#options.tryPropose(each));
    return results.filter((isDone) => isDone).length;
  }
}

function pauseKey(place: Pick<PartitionImage, 'topicId' | 'partition'> & { readonly brokerId: BrokerId }): string {
  return `${place.brokerId} ${partitionKey(place)}`;
}
