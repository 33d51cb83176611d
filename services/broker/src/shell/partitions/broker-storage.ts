/** Decides which of a broker's files are guarded against deletion, and what the broker does when one is beyond restoring. */
import type { Journal } from '@fleetmq/log';
import type { FileRole, StorageGuard } from '@fleetmq/shared';
import { isDomainError, whenAborted } from '@fleetmq/shared';
import { logAt } from './log-folders.ts';
import type { Partitions } from './partitions.ts';

const keptFile =
  /^(journal\/.+|watermarks|metadata-version|partitions\/[^/]+\/(checkpoint|epochs|compaction|unclean-\d+))$/;
const segmentFile = /^partitions\/[^/]+\/\d+\.log$/;

/** Indexes and producer snapshots are left out, because a log rebuilds them when it needs them. */
export function brokerFileRole(path: string): FileRole {
  if (segmentFile.test(path)) return 'watched';
  return keptFile.test(path) ? 'kept' : undefined;
}

export function handleLosses(guard: StorageGuard, partitions: Partitions, journal: Journal): void {
  whenAborted(guard.lost, () => {
    for (const replica of partitions.all()) replica.onStorageLost(guard.lost.reason);
  });
  guard.onFileLost = (path) => {
    // The journal's entries are in memory too, so it can write them to their segments and start again.
    if (path.startsWith('journal/')) return void journal.scrub().catch(rethrowBug);
    const id = logAt(path);
    const replica = id && partitions.find(id.topicId, id.partition);
    replica?.log?.verifySegment(path).catch((error: unknown) => {
      if (!isDomainError(error)) throw error;
      replica.onReadFailure(error);
    });
  };
}

/** The journal logs a failed checkpoint and retries it. */
function rethrowBug(error: unknown): void {
  if (!isDomainError(error)) throw error;
}
