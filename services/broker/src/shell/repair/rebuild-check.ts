/**
 * Decides whether a replica with corrupt frames fails, so that it is rebuilt. A rebuild discards the whole log, which may
 * have the only intact copy of a batch that is corrupt elsewhere. The replica therefore keeps serving until another
 * in-sync replica has read all of its own log without finding corruption (P20).
 */
import { PartitionManagementService } from '@fleetmq/gen/broker/partition';
import { type BrokerId, isDomainError } from '@fleetmq/shared';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';

type Verdict = 'intact' | 'corrupt' | 'unknown';

const stepTimeoutMs = 30_000;

export class RebuildCheck {
  readonly #partitions: Partitions;
  readonly #brokers: BrokerCalls;
  #isRunning = false;

  constructor(partitions: Partitions, brokers: BrokerCalls) {
    this.#partitions = partitions;
    this.#brokers = brokers;
  }

  /** Returns whether any replica has corrupt frames, in which case the caller must call again. */
  tick(): boolean {
    const damaged = [...this.#partitions.all()].filter(isDamaged);
    if (!this.#isRunning) void this.#checkAll(damaged);
    return damaged.length > 0;
  }

  /** Checks one replica at a time, because each check reads a whole log. */
  async #checkAll(replicas: readonly Replica[]): Promise<void> {
    this.#isRunning = true;
    for (const replica of replicas) if (isDamaged(replica)) await this.#check(replica);
    this.#isRunning = false;
  }

  async #check(replica: Replica): Promise<void> {
    const peers = (): number[] =>
      (replica.state.assignment?.inSyncReplicas ?? []).filter((id) => id !== replica.state.localId);
    let isKnown = true;
    for (const brokerId of peers()) {
      const verdict = await this.#verify(replica, brokerId as BrokerId);
      const { damage } = replica;
      if (damage === undefined) return;
      if (verdict === 'intact' && peers().includes(brokerId)) return replica.onLogFailure(damage);
      isKnown &&= verdict === 'corrupt';
    }
    replica.hasNoIntactPeer = isKnown;
  }

  async #verify({ topicId, partition }: Replica, brokerId: BrokerId): Promise<Verdict> {
    const { verifyReplica } = PartitionManagementService.method;
    try {
      for (let fromOffset = 0n; ;) {
        const found = await this.#brokers.call(
          brokerId,
          verifyReplica,
          { topicId, partition, fromOffset },
          stepTimeoutMs,
        );
        if (found.corrupt) return 'corrupt';
        if (found.nextOffset === 0n) return 'intact';
        fromOffset = found.nextOffset;
      }
    } catch (error) {
      if (!isDomainError(error)) throw error;
      return 'unknown';
    }
  }
}

function isDamaged({ failure, log }: Replica): boolean {
  return failure === undefined && log !== undefined && log.damaged.length > 0;
}
