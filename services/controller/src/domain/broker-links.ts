/**
 * Tracks which brokers cannot reach each other, from the lost peers in their heartbeats, and decides when a leader that is
 * cut off from its followers must be replaced. Times are the controller leader's monotonic ones.
 *
 * A leader is replaced only if it reaches too few replicas to commit, and an in-sync or eligible replica reaches enough.
 * That replica has every committed record (`eligible.ts`), so a wrong report costs a failover and nothing more. A link is
 * cut if either end says so. All replicas are judged by the same links, so leadership cannot pass back and forth.
 *
 * A broker whose own port is blocked still commits, because leaders push, but no gateway elsewhere reaches it. It hands over too.
 */
import { mayJoinIsr, type PartitionImage } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import { brokerStatesOf } from './apply/apply-brokers.ts';
import type { BrokerLife, ElectLeader, FailReplica } from './commands.ts';
import { withFailedLog } from './elect.ts';
import type { Heartbeat } from './heartbeat.ts';
import { MinInsync } from './min-insync.ts';
import { type FailedLogs, handOvers, type MayLead } from './planning/balance.ts';
import type { MetadataView } from './view.ts';

interface Report extends Pick<Heartbeat, 'brokerEpoch' | 'lostPeers'> {
  readonly atMs: number;
}

export interface Replacement {
  readonly command: FailReplica;
  /** 0 if the successors have had an unclean shutdown, so that one is elected once it has reported its log end. */
  readonly leaderId: BrokerId;
}

export class BrokerLinks {
  readonly #sessionTimeoutMs: number;
  readonly #reports = new Map<BrokerId, Report>();

  constructor(options: { readonly sessionTimeoutMs: number }) {
    this.#sessionTimeoutMs = options.sessionTimeoutMs;
  }

  note({ brokerId, brokerEpoch, lostPeers = [] }: BrokerLife & Pick<Heartbeat, 'lostPeers'>, nowMs: number): void {
    for (const [id, report] of this.#reports) if (!this.#isFresh(report, nowMs)) this.#reports.delete(id);
    this.#reports.set(brokerId, { brokerEpoch, lostPeers, atMs: nowMs });
  }

  /** Whether either broker reports that it has not reached the other for at least `forMs`. */
  isCut(view: MetadataView, ends: readonly [BrokerId, BrokerId], nowMs: number, forMs = 0): boolean {
    const [one, other] = ends;
    return this.#hasLost(view, [one, other], nowMs, forMs) || this.#hasLost(view, [other, one], nowMs, forMs);
  }

  /** Returns the elections that take partitions from a broker that no other has reached for a session, although it reaches them all. */
  handOvers(view: MetadataView, brokerId: BrokerId, mayLead: MayLead, nowMs: number): ElectLeader[] {
    const others = [...this.#reports.keys()].filter((id) => id !== brokerId && this.#reportOf(view, id, nowMs));
    const isBlockedFor = (id: BrokerId): boolean =>
      this.#hasLost(view, [id, brokerId], nowMs, this.#sessionTimeoutMs) && !this.#hasLost(view, [brokerId, id], nowMs);
    // A single witness may be the one with the fault.
    if (others.length < 2 || !others.every(isBlockedFor)) return [];
    return handOvers(view, brokerId, (election) => {
      const now = view.partition(election.topicId, election.partition);
      return now !== undefined && mayLead(election) && this.couldCommit(view, now, election.targetId, nowMs);
    });
  }

  /** Whether the replica, as the leader, would reach enough running replicas to commit. */
  couldCommit(view: MetadataView, partition: PartitionImage, brokerId: BrokerId, nowMs: number): boolean {
    const reached = membersInService(view, partition).filter(
      (id) => this.#reportOf(view, id, nowMs) !== undefined && !this.isCut(view, [brokerId, id], nowMs),
    );
    return reached.includes(brokerId) && reached.length >= new MinInsync(view).of(partition);
  }

  /** Returns the commands that replace this broker as the leader of the partitions that it cannot serve. */
  replacements(
    view: MetadataView,
    { brokerId, brokerEpoch }: BrokerLife,
    logs: FailedLogs,
    nowMs: number,
  ): Replacement[] {
    // A peer that has died is fenced within a session, so a longer loss is a fault of the network.
    const isLost = (id: BrokerId): boolean => this.isCut(view, [brokerId, id], nowMs, this.#sessionTimeoutMs);
    if (![...this.#reports.keys()].some(isLost)) return [];
    const minimum = new MinInsync(view);
    return view.partitionsOfBroker(brokerId).flatMap((now) => {
      // Only a partition that cannot commit has eligible replicas.
      if (now.leaderId !== brokerId || now.eligibleReplicas === undefined) return [];
      if (membersInService(view, now).filter((id) => !isLost(id)).length >= minimum.of(now)) return [];
      const isFit = (id: BrokerId): boolean => !logs.hasFailed(id, now) && this.couldCommit(view, now, id, nowMs);
      const alsoFailed = now.replicas.filter((id) => id !== brokerId && !isFit(id));
      // The rule for a failed log elects the right successor.
      const { topicId, partition } = now;
      const failure = { brokerId, brokerEpoch, topicId, partition, alsoFailed, needsNewEpoch: false };
      const { leaderId } = withFailedLog(now, failure, brokerStatesOf(view));
      return leaderId === brokerId ? [] : [{ command: { kind: 'fail-replica', ...failure }, leaderId }];
    });
  }

  #hasLost(view: MetadataView, [from, to]: readonly [BrokerId, BrokerId], nowMs: number, forMs = 0): boolean {
    const lostPeers = this.#reportOf(view, from, nowMs)?.lostPeers ?? [];
    const brokerEpoch = view.broker(to)?.brokerEpoch;
    return lostPeers.some((peer) => peer.brokerId === to && peer.brokerEpoch === brokerEpoch && peer.ageMs >= forMs);
  }

  #reportOf(view: MetadataView, brokerId: BrokerId, nowMs: number): Report | undefined {
    const report = this.#reports.get(brokerId);
    const isCurrent = report !== undefined && report.brokerEpoch === view.broker(brokerId)?.brokerEpoch;
    return isCurrent && this.#isFresh(report, nowMs) ? report : undefined;
  }

  #isFresh({ atMs }: Report, nowMs: number): boolean {
    return nowMs - atMs < reportLastsMs(this.#sessionTimeoutMs);
  }
}

/** A dead broker's last report must expire before its peers have missed it for a session. */
export function reportLastsMs(sessionTimeoutMs: number): number {
  return (2 * sessionTimeoutMs) / 3;
}

/** Returns the replicas that are in the ISR or may join it. */
function membersInService(view: MetadataView, { replicas, inSyncReplicas }: PartitionImage): BrokerId[] {
  return replicas.filter((id) => {
    const broker = view.broker(id);
    return broker !== undefined && broker.state !== 'fenced' && (mayJoinIsr(broker) || inSyncReplicas.includes(id));
  });
}
