/** Decodes the records of an internal topic, such as the groups' offsets, from frames that were read from a backup. */
import type { StoredRecord } from '@fleetmq/coordinator';
import { type FrameCursor, openBatch, viewRecords } from '@fleetmq/record';

/** Yields each record of the cursor's current frame with its offset. It skips those for which `decode` returns undefined. */
export function* recordsOf<Record>(
  { bytes, batchStart, end, trailer }: FrameCursor,
  decode: (stored: StoredRecord) => Record | undefined,
): Generator<[record: Record, offset: number]> {
  if (trailer.recordCount === 0) return;
  for (const { key, value, offset } of viewRecords(openBatch(bytes.subarray(batchStart, end)))) {
    const record = key && decode({ key, value });
    if (record !== undefined) yield [record, offset];
  }
}
