import { brokerStatesOf } from './apply/apply-brokers.ts';
import type { BrokerLife, FailReplica } from './commands.ts';
import { withFailedLog } from './elect.ts';
import type { FailedReplica } from './heartbeat.ts';
import type { FailedLogs } from './planning/balance.ts';
import type { MetadataView } from './view.ts';

/** Returns undefined if no command would change anything. */
export function planGivingUp(
  view: MetadataView,
  { brokerId, brokerEpoch }: BrokerLife,
  failed: FailedReplica,
  logs: FailedLogs,
): FailReplica | undefined {
  const { topicId, partition } = failed;
  const now = view.partition(topicId, partition);
  if (now === undefined) return undefined;
  // Only a working leader shrinks the ISR, so two failed replicas would otherwise pass leadership back and forth
  // forever.
  const others = now.leaderId === brokerId ? now.replicas.filter((id) => id !== brokerId) : [];
  const alsoFailed = others.filter((id) => logs.hasFailed(id, now));
  const failure = { brokerId, alsoFailed, needsNewEpoch: failed.needsNewEpoch };
  const next = withFailedLog(now, failure, brokerStatesOf(view));
  if (next === now) return undefined;
  return { kind: 'fail-replica', ...failure, brokerEpoch, topicId, partition };
}
