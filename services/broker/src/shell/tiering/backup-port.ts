/** What tiered storage needs from the backup, whose store it shares. `Backup` describes each member. */
import type { Replica } from '../partitions/replica.ts';
import type { Archive } from '../store/archive.ts';

export interface BackupPort {
  readonly isOn: boolean;
  readonly isBehind: boolean;
  readonly uploader: { requestChunks(replica: Replica, offset: number): void };
  archive(): Archive;
  writableArchive(): Archive;
  removableEnd(replica: Replica): number;
}
