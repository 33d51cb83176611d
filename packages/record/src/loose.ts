/**
 * Converts the records of a batch to unbatched ones. A record is the same message in ProduceRequest (field 4) as in
 * RecordBatch (field 7), so the bytes are copied and only the tags change.
 */
import { WireReader } from '@fleetmq/shared';
import { batchField, looseRecordTag } from './layout.ts';

/** Returns the batch's records, in order, as entries of `ProduceRequest.records`, or undefined if it is compressed. */
export function looseRecords(batch: Uint8Array): Uint8Array | undefined {
  const reader = new WireReader(batch);
  let from = batch.length;
  while (!reader.done) {
    const start = reader.position;
    const field = reader.next();
    if (field === batchField.compressedRecords) return undefined;
    if (field === batchField.records) {
      from = start;
      break;
    }
    reader.skip(reader.wireType);
  }
  return retagged(batch.slice(from));
}

/** Rewrites the tags in place. In a batch from BatchBuilder, the records are contiguous and nothing follows them. */
function retagged(records: Uint8Array): Uint8Array {
  const reader = new WireReader(records);
  while (!reader.done) {
    records[reader.position] = looseRecordTag;
    reader.next();
    reader.skip(reader.wireType);
  }
  return records;
}
