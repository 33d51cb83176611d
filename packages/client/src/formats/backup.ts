/** Describes a backup's status for people. */
import { backupHealthOf } from '@fleetmq/shared';
import type { BackupStatus } from '../admin/backup-types.ts';
import { formatDuration } from './quantities.ts';

export { backupHealthOf };

/** A sentence about what the backup keeps of a topic that is about to be deleted, without its full stop. */
export function describeTopicBackup(status: BackupStatus): string {
  const { backupTimeMs, retentionMs } = status;
  if (backupTimeMs === undefined) return 'The backup has never been complete, so it may be unable to restore the topic';
  const lost = backupHealthOf(status).needsAttention
    ? `what was written after ${new Date(backupTimeMs).toISOString()}`
    : 'its last seconds';
  return `The backup can restore it for ${formatDuration(retentionMs)}, except perhaps for ${lost}`;
}
