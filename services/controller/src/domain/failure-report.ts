/**
 * The failed replicas that one incarnation of a broker reports. A long list arrives in parts, and a replica counts as
 * failed until a whole list has omitted it, so that a thousand other failures cannot hide it.
 */
import { partitionKey } from '@fleetmq/metadata';
import type { BrokerEpoch } from '@fleetmq/shared';
import type { FailedReplica, Heartbeat } from './heartbeat.ts';

/** More than a broker can hold. A list is treated as complete at this length. */
const replicasMax = 200_000;

export class FailureReport {
  readonly brokerEpoch: BrokerEpoch;
  /** The last whole list, updated with the parts that have arrived since. */
  #known = new Map<string, FailedReplica>();
  #arriving = new Map<string, FailedReplica>();

  constructor(brokerEpoch: BrokerEpoch) {
    this.brokerEpoch = brokerEpoch;
  }

  add({ failedPartitions, hasMoreFailures }: Pick<Heartbeat, 'failedPartitions' | 'hasMoreFailures'>): void {
    for (const failed of failedPartitions) {
      this.#known.set(partitionKey(failed), failed);
      this.#arriving.set(partitionKey(failed), failed);
    }
    if (hasMoreFailures && this.#arriving.size < replicasMax) return;
    this.#known = this.#arriving;
    this.#arriving = new Map();
  }

  find(replica: Pick<FailedReplica, 'topicId' | 'partition'>): FailedReplica | undefined {
    return this.#known.get(partitionKey(replica));
  }

  list(): readonly FailedReplica[] {
    return [...this.#known.values()];
  }
}
