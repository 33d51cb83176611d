/** Maps the broker's configuration to the limits of its components. Limits without a setting keep their defaults. */
import {
  defaultGroupLimits,
  defaultTransactionLimits,
  type GroupLimits,
  type TransactionLimits,
} from '@fleetmq/coordinator';
import type { BrokerConfig } from '../config.ts';
import { defaultPartitionLimits, type PartitionLimits } from './partitions/partition-limits.ts';
import { defaultLinkLimits, type LinkLimits } from './replication/link-options.ts';

export function linkLimits({ replica }: BrokerConfig): LinkLimits {
  const windowBytes = replica['window-bytes'];
  return {
    ...defaultLinkLimits,
    windowBytes,
    linkWindowBytes: replica['link-window-bytes'],
    catchUpWindowBytes: replica['link-window-bytes'] / 32,
    heartbeatMs: replica['heartbeat-ms'],
    heartbeatTimeoutMs: replica['heartbeat-timeout-ms'],
  };
}

export function partitionLimits({ limits }: BrokerConfig): PartitionLimits {
  return {
    ...defaultPartitionLimits,
    partitionsMax: limits.partitions,
    openSegmentsMax: limits['open-segments'],
    tailBytesMax: limits['tail-bytes'],
    ackWaitersMax: limits['ack-waiters'],
    pendingBytesPerLog: limits['pending-bytes-per-log'],
    recoveryBytesPerLog: limits['recovery-bytes-per-log'],
  };
}

const kafkaHeartbeatMs = 5_000;

export function groupLimits({ groups }: BrokerConfig): GroupLimits {
  const heartbeatMs = groups['heartbeat-ms'];
  const consumerMs =
    groups['consumer-heartbeat-ms'] ?? (heartbeatMs === defaultGroupLimits.heartbeatMs ? kafkaHeartbeatMs : undefined);
  return {
    ...defaultGroupLimits,
    groupsMax: groups['per-partition'],
    membersMax: groups.members,
    offsetsMax: groups.offsets,
    offsetBytesMax: groups['offset-bytes'],
    sessionTimeoutMs: groups['session-timeout-ms'],
    heartbeatMs,
    handoverHeartbeatMs: Math.ceil(heartbeatMs / 5),
    consumerHeartbeatMs: consumerMs && Math.min(consumerMs, Math.floor(groups['session-timeout-ms'] / 3)),
    rebalanceTimeoutMaxMs: groups['rebalance-timeout-max-ms'],
    offsetsRetentionMs: groups['offsets-retention-ms'],
  };
}

export const workerHeartbeatMs = 1_000;
const disconnectGraceMs = 5_000;

/** How long a suspect may be silent, which is at least three heartbeats. Undefined if there are no suspects. */
export function gracePeriods({ groups }: BrokerConfig): Record<'memberMs' | 'workerMs', number | undefined> {
  const graceOf = (defaultMs: number, heartbeatMs: number): number | undefined => {
    const graceMs = groups['disconnect-grace-ms'] ?? defaultMs;
    return graceMs === 0 ? undefined : Math.max(graceMs, 3 * heartbeatMs);
  };
  const isSessionChosen = groups['session-timeout-ms'] !== defaultGroupLimits.sessionTimeoutMs;
  return {
    memberMs: graceOf(isSessionChosen ? 0 : disconnectGraceMs, groups['heartbeat-ms']),
    workerMs: graceOf(disconnectGraceMs, workerHeartbeatMs),
  };
}

export function transactionLimits({ transactions }: BrokerConfig): TransactionLimits {
  const timeoutMaxMs = transactions['timeout-max-ms'];
  return {
    ...defaultTransactionLimits,
    producersMax: transactions['per-partition'],
    timeoutMs: Math.min(defaultTransactionLimits.timeoutMs, timeoutMaxMs),
    timeoutMaxMs,
    idleMaxMs: transactions['idle-max-ms'],
  };
}
