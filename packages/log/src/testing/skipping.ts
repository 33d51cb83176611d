/** Reads logs that have corrupt ranges. */
import { toOffset } from '@fleetmq/shared';
import type { PartitionLog } from '../index.ts';
import { DamagedRangeError, type OffsetRange } from '../index.ts';
import { recordsOf } from './batches.ts';

/** Reads the whole log as a consumer that skips corruption does. */
export async function skipping(log: PartitionLog): Promise<{ records: string[]; skipped: OffsetRange[] }> {
  const [records, skipped] = [[] as string[], [] as OffsetRange[]];
  for (let from = log.startOffset; from < log.endOffset;) {
    try {
      const { bytes, nextOffset } = await log.read({ from, upTo: log.endOffset, maxBytes: 200, fromDisk: true });
      records.push(...recordsOf(bytes));
      from = nextOffset;
    } catch (error) {
      if (!(error instanceof DamagedRangeError)) throw error;
      skipped.push({ startOffset: error.startOffset, endOffset: error.resumeOffset });
      from = toOffset(error.resumeOffset);
    }
  }
  return { records, skipped };
}

export function without(content: readonly string[], ...ranges: OffsetRange[]): string[] {
  return content.filter((_, offset) => !ranges.some((each) => offset >= each.startOffset && offset < each.endOffset));
}
