import { backupHealthOf } from '@fleetmq/client/formats';
import type { BackupStatus, ClusterDescription, TopicUsage } from '@fleetmq/client/web';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { plural } from '../format.ts';

export interface Health {
  readonly tone: 'good' | 'warning' | 'danger';
  readonly sentence: string;
}

/** For a cluster that has stopped responding, whatever it reported last. */
export const unknownHealth: Health = {
  tone: 'danger',
  sentence: 'The cluster is not responding, so its health is unknown.',
};

/** Describes the cluster's health in one sentence, with the worst problem first. */
export function healthOf(
  {
    brokers,
    controllers,
    failedReplicas,
    slowBrokers,
    offlinePartitionCount,
    underReplicatedPartitionCount,
  }: ClusterDescription,
  backup: BackupStatus | undefined,
  topics: readonly TopicUsage[] = [],
): Health {
  const brokersIn = (state: BrokerState): number => brokers.filter((broker) => broker.state === state).length;
  const problems = (
    [
      [offlinePartitionCount, 'partition', 'offline'],
      [failedReplicas.length, 'replica', 'in a failed state'],
      [brokersIn(BrokerState.FENCED), 'broker', 'out of service'],
      [brokersIn(BrokerState.DRAINING), 'broker', 'draining'],
      [slowBrokers.length, 'broker', 'slow'],
      [controllers.filter(({ active, leader }) => !active && !leader).length, 'controller', 'unreachable'],
      [underReplicatedPartitionCount, 'partition', 'under-replicated'],
    ] as const
  )
    .filter(([count]) => count > 0)
    .map(([count, noun, state]) => `${plural(count, noun)} ${count === 1 ? 'is' : 'are'} ${state}`);
  const { needsAttention, state } = backupHealthOf(backup);
  if (needsAttention) problems.push(`${problems.length === 0 ? 'The' : 'the'} backup is ${state}`);
  const [failing, ...others] = topics.filter(({ tieringFailure }) => tieringFailure !== undefined);
  if (failing !== undefined) {
    const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
    problems.push(
      `${problems.length === 0 ? 'Tiered' : 'tiered'} storage is failing for topic ${failing.topic}${more}`,
    );
  }
  if (brokers.length === 0) return { tone: 'danger', sentence: 'No broker has joined the cluster.' };
  if (problems.length === 0)
    return {
      tone: 'good',
      sentence: 'The cluster is healthy: every node is up and every partition is fully replicated.',
    };
  const isDown = offlinePartitionCount > 0 || brokersIn(BrokerState.ACTIVE) === 0;
  return { tone: isDown ? 'danger' : 'warning', sentence: `${new Intl.ListFormat('en-GB').format(problems)}.` };
}
