/**
 * Chooses the command to propose when a broker reports a failed log, in a form that every controller at the current
 * metadata.version understands.
 */
import { noBroker } from '@fleetmq/metadata';
import { brokerStatesOf } from './apply/apply-brokers.ts';
import type { BrokerLife, ElectLeader, FailReplica } from './commands.ts';
import { withFailedLog } from './elect.ts';
import type { FailedReplica } from './heartbeat.ts';
import type { FailedLogs } from './planning/balance.ts';
import { type MetadataView, metadataLevel } from './view.ts';

/** Undefined: nothing would change. */
export function planGivingUp(
  view: MetadataView,
  { brokerId, brokerEpoch }: BrokerLife,
  failed: FailedReplica,
  logs: FailedLogs,
): FailReplica | ElectLeader | undefined {
  const { topicId, partition } = failed;
  const now = view.partition(topicId, partition);
  if (now === undefined) return undefined;
  const level = metadataLevel(view);
  // Only a working leader takes a replica out of the ISR: two that have failed would hand the lead to each other for ever.
  const others = level >= 5 && now.leaderId === brokerId ? now.replicas.filter((id) => id !== brokerId) : [];
  const alsoFailed = others.filter((id) => logs.hasFailed(id, now));
  const failure = { brokerId, alsoFailed, needsNewEpoch: failed.needsNewEpoch && level >= 3 };
  const next = withFailedLog(now, failure, brokerStatesOf(view));
  if (next === now) return undefined;
  if (level >= 3) return { kind: 'fail-replica', ...failure, brokerEpoch, topicId, partition };
  // Before that level nobody is elected by the end of a log.
  if (next.leaderId === noBroker) return undefined;
  return { kind: 'elect-leader', topicId, partition, targetId: next.leaderId, leaderEpoch: now.leaderEpoch };
}
