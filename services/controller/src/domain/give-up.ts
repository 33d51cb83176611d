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

/** Returns undefined if no command would change anything. */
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
  // Only a working leader shrinks the ISR, so two failed replicas would otherwise pass leadership back and forth
  // forever.
  const others = level >= 5 && now.leaderId === brokerId ? now.replicas.filter((id) => id !== brokerId) : [];
  const alsoFailed = others.filter((id) => logs.hasFailed(id, now));
  const failure = { brokerId, alsoFailed, needsNewEpoch: failed.needsNewEpoch && level >= 3 };
  const next = withFailedLog(now, failure, brokerStatesOf(view));
  if (next === now) return undefined;
  if (level >= 3) return { kind: 'fail-replica', ...failure, brokerEpoch, topicId, partition };
  // Below level 3, no leader is elected by comparing log ends, so the partition must not become leaderless.
  if (next.leaderId === noBroker) return undefined;
  return { kind: 'elect-leader', topicId, partition, targetId: next.leaderId, leaderEpoch: now.leaderEpoch };
}
