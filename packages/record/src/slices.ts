/**
 * Cuts a stored batch into smaller, uncompressed ones, for a reader that must not get all of its records at once. Each record keeps
 * its offset, timestamp and bytes. A slice begins and ends with a record, so it shows exactly which offsets its reader has received.
 */
import { RecordBatchTag, RecordTag } from '@fleetmq/gen/fields';
import { WireWriter } from '@fleetmq/shared';
import type { OpenBatch } from './decode.ts';
import { encodeHeader } from './encode.ts';
import { batchField, codecId, sequenceModulus } from './layout.ts';
import { type RecordView, viewRecords } from './record-view.ts';
import { writeAppendTime } from './single-records.ts';

export interface BatchSlice {
  /** A RecordBatch, which shares no memory with the stored one. */
  readonly bytes: Uint8Array;
  /** The offset after its last record. */
  readonly endOffset: number;
}

/** The methods throw CORRUPT_BATCH. */
export class BatchSlices {
  readonly #batch: OpenBatch;
  readonly #records: Generator<RecordView, void, undefined>;
  #next: RecordView | undefined;

  /** Leaves out the records before `from`. */
  constructor(batch: OpenBatch, from: number) {
    this.#batch = batch;
    this.#records = viewRecords(batch);
    do this.#advance();
    while (this.#next !== undefined && this.#next.offset < from);
  }

  get isEmpty(): boolean {
    return this.#next === undefined;
  }

  /** Returns the next records, which span at most `offsetsMax` offsets, or undefined if none is left. */
  take(offsetsMax: number): BatchSlice | undefined {
    const first = this.#next;
    if (first === undefined) return undefined;
    const records = [first];
    for (
      let next = this.#advance();
      next !== undefined && next.offset < first.offset + offsetsMax;
      next = this.#advance()
    )
      records.push(next);
    return encodeSlice(this.#batch, records);
  }

  #advance(): RecordView | undefined {
    this.#next = this.#records.next().value ?? undefined;
    return this.#next;
  }
}

function encodeSlice(batch: OpenBatch, records: readonly RecordView[]): BatchSlice {
  const { header } = batch;
  const first = records[0] as RecordView;
  const endOffset = (records.at(-1) as RecordView).offset + 1;
  const isThinned = batch.endOffset - batch.baseOffset !== batch.recordCount;
  const writer = new WireWriter();
  for (const { bytes, offset } of records) {
    const start = writer.beginMessage(batchField.records);
    writer.raw(bytes);
    // The last value of a field wins.
    if (isThinned) writer.varint(RecordTag.offsetDelta).varint(offset - first.offset);
    writer.endMessage(start);
  }
  // The header comes last, so that no value can pass for a leader's trailer.
  writer.varintField(batchField.baseOffset, first.offset);
  writer.varint(RecordBatchTag.leaderEpoch).fixed32(header.leaderEpoch);
  writeAppendTime(writer, header.appendTimeMs);
  const fields = encodeHeader({
    ...header,
    compressionType: codecId.none,
    recordCount: records.length,
    lastOffsetDelta: endOffset - first.offset - 1,
    firstTimestampMs: first.hasTimestamp ? first.timestampMs : 0,
    crc: 0,
    baseSequence:
      header.producerId === 0n ? 0 : (header.baseSequence + first.offset - batch.baseOffset) % sequenceModulus,
  });
  return { bytes: writer.raw(fields).finish(), endOffset };
}
