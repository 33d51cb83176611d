/**
 * Decides whether a produced batch is a retry of a stored one. Their keys, values and headers must be equal. Timestamps, compression
 * and the order of a record's fields may differ, because a caller may build its request again for each attempt.
 */
import { equalBytes, StepMeter, type Steps } from '@fleetmq/shared';
import type { OpenBatch } from './decode.ts';
import { type RecordView, viewRecords } from './record-view.ts';

/** Compaction or an erasure may have removed some of the stored records, and only the remaining ones are compared. */
export function* hasSameRecords(stored: OpenBatch, produced: OpenBatch): Steps<boolean> {
  if (stored.endOffset - stored.baseOffset !== produced.recordCount) return false;
  const meter = new StepMeter();
  const originals = viewRecords(stored);
  let original = originals.next();
  for (const record of viewRecords(produced)) {
    if (original.done) break;
    if (original.value.offset - stored.baseOffset === record.offset - produced.baseOffset) {
      if (!isSameRecord(original.value, record)) return false;
      original = originals.next();
    }
    if (meter.add(record.bytes.length)) yield;
  }
  return true;
}

function isSameRecord(left: RecordView, right: RecordView): boolean {
  if (!equalBytes(left.key, right.key) || !equalBytes(left.value, right.value)) return false;
  const leftHeaders = left.headers;
  const rightHeaders = right.headers;
  if (leftHeaders.length !== rightHeaders.length) return false;
  // Many languages keep headers in a map, whose order can differ between attempts.
  const unmatched = new Map<string, (typeof rightHeaders)[number][]>(rightHeaders.map(({ key }) => [key, []]));
  for (const header of rightHeaders) unmatched.get(header.key)?.push(header);
  return leftHeaders.every(({ key, value }) => {
    const other = unmatched.get(key)?.shift();
    return other !== undefined && equalBytes(value, other.value);
  });
}
