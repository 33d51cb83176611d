/**
 * Merges the copies of a restore's record. A stalled coordinator can write an outdated record after its successor has
 * written a newer one. Most steps are then simply repeated, but nothing could rediscover the skipped offsets.
 */
import type { RestoreRecord } from '@fleetmq/gen/broker/archive';
import { toPlain } from '../../../wire/backup/numbers.ts';
import { Problems } from '../problems.ts';

/** Returns the record with everything that any of the `others` lists as skipped. Only a partial restore skips offsets. */
export function withAllSkips(record: RestoreRecord, others: readonly RestoreRecord[]): RestoreRecord {
  const all = [...others, record];
  const skipped = new Problems(all.flatMap((each) => each.skipped.map(toPlain)));
  return { ...record, partial: record.partial || skipped.size > 0, skipped: skipped.toMessages() };
}
