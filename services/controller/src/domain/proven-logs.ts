/**
 * Collects the log ends that brokers report for leaderless partitions, and chooses the new leader. Callers pass in
 * readings of the monotonic clock, and the table is meaningful only on the controller leader.
 *
 * The replica with the highest (last epoch, end offset) wins, unless it cannot reach enough replicas to commit and
 * another can. The choice is made as soon as every candidate has reported, or otherwise after `waitMs`, because some may
 * never return. A report is valid only for the broker incarnation that sent it. The table holds only leaderless
 * partitions, which bounds its size.
 */
import { noBroker, type PartitionImage, partitionKey } from '@fleetmq/metadata';
import type { BrokerEpoch, BrokerId, LeaderEpoch, Offset, PartitionId, TopicId } from '@fleetmq/shared';
import { possibleLeaders } from './apply/apply-proven.ts';
import type { BrokerLife, ProvenReplica } from './commands.ts';
import type { MetadataView } from './view.ts';

export interface LogEnd {
  readonly topicId: TopicId;
  readonly partition: PartitionId;
  /** The epoch of the last batch, or 0 if the log is empty. */
  readonly lastEpoch: LeaderEpoch;
  /** The durable end offset. */
  readonly endOffset: Offset;
}

interface Told extends LogEnd {
  readonly brokerEpoch: BrokerEpoch;
}

interface Line {
  readonly sinceMs: number;
  readonly told: Map<BrokerId, Told>;
}

/** The maximum number of replicas in one command. */
const replicasMax = 1_000;

type CouldCommit = (partition: PartitionImage, brokerId: BrokerId) => boolean;

export class ProvenLogs {
  readonly #lines = new Map<string, Line>();
  readonly #couldCommit: CouldCommit;

  constructor(couldCommit: CouldCommit = () => true) {
    this.#couldCommit = couldCommit;
  }

  /** Call this when the node becomes the leader. */
  restart(): void {
    this.#lines.clear();
  }

  note(view: MetadataView, { brokerId, brokerEpoch }: BrokerLife, ends: readonly LogEnd[], nowMs: number): void {
    for (const end of ends) {
      const partition = view.partition(end.topicId, end.partition);
      if (partition?.leaderId !== noBroker || !possibleLeaders(partition).includes(brokerId)) continue;
      const key = partitionKey(end);
      const line = this.#lines.getOrInsertComputed(key, () => ({ sinceMs: nowMs, told: new Map() }));
      line.told.set(brokerId, { ...end, brokerEpoch });
    }
  }

  /**
   * Returns the replicas to elect now, considering only the partitions in `ends` if it is given. Partitions that have a
   * leader are dropped from the table.
   */
  due(view: MetadataView, nowMs: number, waitMs: number, ends?: readonly LogEnd[]): readonly ProvenReplica[] {
    const chosen: ProvenReplica[] = [];
    for (const key of ends === undefined ? this.#lines.keys() : new Set(ends.map(partitionKey))) {
      const line = this.#lines.get(key);
      if (line === undefined) continue;
      const best = this.#choose(view, line, nowMs - line.sinceMs >= waitMs);
      if (best === 'forget') this.#lines.delete(key);
      else if (best !== undefined) chosen.push(best);
      if (chosen.length === replicasMax) break;
    }
    return chosen;
  }

  #choose(view: MetadataView, { told }: Line, isLate: boolean): ProvenReplica | 'forget' | undefined {
    const [any] = told.values();
    const partition = any && view.partition(any.topicId, any.partition);
    if (partition?.leaderId !== noBroker) return 'forget';
    const possible = possibleLeaders(partition);
    const valid = partition.replicas.flatMap((brokerId) => {
      const end = told.get(brokerId);
      const isValid = end !== undefined && possible.includes(brokerId) && isInService(view, brokerId, end);
      return isValid ? [{ brokerId, end }] : [];
    });
    if (valid.length === 0 || (valid.length < possible.length && !isLate)) return undefined;
    valid.sort((left, right) => compareEnds(right.end, left.end));
    const best = valid.find(({ brokerId }) => this.#couldCommit(partition, brokerId)) ?? valid[0];
    return best && replicaOf(partition, best.brokerId, best.end.brokerEpoch);
  }
}

function isInService(view: MetadataView, brokerId: BrokerId, { brokerEpoch }: Told): boolean {
  const broker = view.broker(brokerId);
  return broker?.brokerEpoch === brokerEpoch && broker.state !== 'fenced';
}

function compareEnds(left: LogEnd, right: LogEnd): number {
  return left.lastEpoch - right.lastEpoch || left.endOffset - right.endOffset;
}

function replicaOf(partition: PartitionImage, brokerId: BrokerId, brokerEpoch: BrokerEpoch): ProvenReplica {
  const { topicId, partition: number, leaderEpoch } = partition;
  return { topicId, partition: number, leaderEpoch, brokerId, brokerEpoch };
}
