/**
 * Splits a stored batch into batches of one record each, for readers that may see only some keys. These show nothing of the
 * batch's other records or of its producer. An erasure marker stays one batch, and counts as a record of its key.
 */
import { FetchPartitionResponseField, RecordBatchTag, RecordTag } from '@fleetmq/gen/fields';
import { WireWriter } from '@fleetmq/shared';
import type { OpenBatch } from './decode.ts';
import { type Erasure, erasureOf } from './erasure.ts';
import { attribute, batchField, batchMagic } from './layout.ts';
import { viewRecords } from './record-view.ts';

export interface SingleRecord {
  /** A view of the stored batch. */
  readonly key: Uint8Array | undefined;
  readonly offset: number;
  /** The new batch, as an entry of `FetchPartitionResponse.batches`. It shares no memory with the stored one. */
  readonly frame: Uint8Array;
  /** Present for an erasure marker. */
  readonly erasure?: Erasure;
}

/** About what a batch of its own adds to a record. */
const batchOverhead = 32;
const frameField = FetchPartitionResponseField.batches;

/** Yields the records from this offset on, if their keys are selected. */
export function* singleRecordsOf(
  batch: OpenBatch,
  from: number,
  isSelected: (key: Uint8Array | undefined) => boolean = () => true,
): Generator<SingleRecord> {
  const erasure = erasureOf(batch.header);
  if (erasure !== undefined) {
    if (batch.baseOffset >= from && isSelected(erasure.key))
      yield { key: erasure.key, offset: batch.baseOffset, frame: markerOf(batch), erasure };
    return;
  }
  const { appendTimeMs, usesAppendTime } = batch.header;
  const isThinned = batch.endOffset - batch.baseOffset !== batch.recordCount;
  // These come last, so that no value can pass for a leader's trailer.
  const shared = new WireWriter(24);
  if (usesAppendTime) shared.varintField(batchField.usesAppendTime, 1);
  writeAppendTime(shared, appendTimeMs);
  const suffix = shared.varintField(batchField.magic, batchMagic).varintField(batchField.recordCount, 1).finish();
  // The last value of a field wins.
  const noDelta = Uint8Array.from(isThinned ? [RecordTag.offsetDelta, 0] : []);
  const writer = new WireWriter(batch.end - batch.start + batchOverhead * batch.recordCount);
  for (const record of viewRecords(batch)) {
    const { offset, key } = record;
    if (offset < from || !isSelected(key)) continue;
    const { bytes } = record;
    const start = writer.length;
    const content = writer.beginMessage(frameField);
    writer.varintField(batchField.baseOffset, offset).bytesHeader(batchField.records, bytes.length + noDelta.length);
    const frame = writer.raw(bytes).raw(noDelta).raw(suffix).endMessage(content).finish().subarray(start);
    yield { key, offset, frame };
  }
}

function markerOf({ baseOffset, header }: OpenBatch): Uint8Array {
  const writer = new WireWriter();
  const content = writer.beginMessage(frameField);
  writer.varintField(batchField.baseOffset, baseOffset);
  writer.bytesField(batchField.erasure, header.erasure as Uint8Array);
  writeAppendTime(writer, header.appendTimeMs);
  writer.varintField(batchField.magic, batchMagic);
  writer.varintField(batchField.attributes, attribute.control);
  return writer.endMessage(content).finish();
}

export function writeAppendTime(writer: WireWriter, appendTimeMs: number): void {
  writer.varint(RecordBatchTag.appendTimeMs).fixed64(BigInt(appendTimeMs));
}
