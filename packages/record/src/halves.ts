/**
 * Splits a batch in two, as a producer does when a batch is too large for its topic. The records keep their bytes and
 * order, and only the headers are rebuilt.
 */
import { ClosedRecords, headerRoom } from './closed-records.ts';
import { type Codecs, noCodecs } from './compression.ts';
import { type OpenBatch, openBatch } from './decode.ts';
import { RecordCursor, RecordView } from './record-view.ts';

/** A summary of the records on one side of the split. */
interface Side {
  recordCount: number;
  firstTimestampMs: number;
  maxTimestampMs: number;
}

/**
 * Splits the records of the RecordBatch in `bytes` into two parts of about equal byte size, ready to be built again.
 * Returns undefined if there is only one record. `codecs` and the errors are those of `openBatch`.
 */
export function halveBatch(
  bytes: Uint8Array,
  codecs: Codecs = noCodecs,
): readonly [ClosedRecords, ClosedRecords] | undefined {
  const batch = openBatch(bytes, { codecs });
  if (batch.recordCount < 2) return undefined;
  const { start, end } = batch;
  const first: Side = { recordCount: 0, firstTimestampMs: 0, maxTimestampMs: 0 };
  const second: Side = { ...first };
  let cut = start;
  const cursor = new RecordCursor(batch);
  while (cursor.next()) {
    const isBeforeCut = first.recordCount === 0 || cursor.end <= (start + end) / 2;
    if (isBeforeCut) cut = cursor.end;
    note(isBeforeCut ? first : second, new RecordView(batch, cursor).timestampMs);
  }
  return [closed(batch, start, cut, first), closed(batch, cut, end, second)];
}

function note(side: Side, timestampMs: number): void {
  side.recordCount++;
  if (side.firstTimestampMs === 0) side.firstTimestampMs = timestampMs;
  side.maxTimestampMs = Math.max(side.maxTimestampMs, timestampMs);
}

function closed({ bytes }: OpenBatch, start: number, end: number, side: Side): ClosedRecords {
  const memory = new Uint8Array(headerRoom + end - start);
  memory.set(bytes.subarray(start, end), headerRoom);
  return new ClosedRecords(memory, undefined, { byteLength: end - start, ...side });
}
