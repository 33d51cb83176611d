/**
 * Applies a leader's change to its partition's remote log. The leader epoch fences deposed leaders, so a new leader has
 * seen every change before it starts. The partition epoch stays as it is, because replication is not affected.
 */
import { hasRemoteRecords, isTiered, noRemoteLog } from '@fleetmq/metadata';
import { DomainError, formatTopicPartition } from '@fleetmq/shared';
import type { AlterRemoteLog } from '../commands.ts';
import type { Applied, MetadataView } from '../view.ts';
import { requirePartition } from './apply-partitions.ts';

export function applyAlterRemoteLog(view: MetadataView, command: AlterRemoteLog): Applied<undefined> {
  const { topic, partition } = requirePartition(view, command.topicId, command.partition);
  const { remote, leaderEpoch } = command;
  const before = partition.remote ?? noRemoteLog;
  const name = formatTopicPartition(topic.name, partition.partition);
  if (leaderEpoch !== partition.leaderEpoch)
    throw new DomainError('STALE_EPOCH', `${name} is in leader epoch ${partition.leaderEpoch}, not ${leaderEpoch}`);
  if (remote.revision !== before.revision + 1) return { events: [], result: undefined };
  if (remote.startOffset < before.startOffset || remote.endOffset < Math.max(before.endOffset, remote.startOffset))
    throw new DomainError('INVALID_REQUEST', `the offsets of the remote log of ${name} must not decrease`);
  // Turning tiered storage off deletes the remote log, which must not gain records that were local at the time.
  if (hasRemoteRecords(remote) && remote.endOffset > before.endOffset && !isTiered(topic.config))
    throw new DomainError('INVALID_CONFIG', `topic ${topic.name} does not have remote.storage.enable=true`);
  return { events: [{ kind: 'partition-changed', partition: { ...partition, remote } }], result: undefined };
}
