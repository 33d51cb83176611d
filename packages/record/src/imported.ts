/**
 * Turns the batches of an import into frames, and digests stored batches for it.
 *
 * Invariant: nothing that the sender declares is stored unchecked. The records pass the checks of a produced batch, except
 * that their offsets may have holes, and the header is derived from them, so it has no producer and no control bit.
 */
import { HeaderTag, RecordTag } from '@fleetmq/gen/fields';
import { type Checksum, concatBytes, DomainError, WireReader, WireWriter, wireBytes } from '@fleetmq/shared';
import {
  type Codecs,
  inflateRecords,
  inflateRecordsInBackground,
  inflatesInBackground,
  requireCodec,
} from './compression.ts';
import type { OpenBatch } from './decode.ts';
import type { DigestBuilder } from './digest.ts';
import { encodeHeader } from './encode.ts';
import { headersMaxOf, largeBytesMax } from './large-records.ts';
import { batchField, codecId } from './layout.ts';
import { corruptBatch, defaultBatchLimits, storedInflationLimits } from './limits.ts';
import { checkRecords } from './record-check.ts';
import { RecordCursor } from './record-view.ts';
import type { SealableBatch } from './seal.ts';
import { readTimestampMs } from './timestamp.ts';

/** See `ImportBatch` in proto/client/import.proto. */
export interface ImportedBatch {
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly compressionType: number;
  readonly records: Uint8Array;
  readonly logAppendTimeMs?: number | undefined;
}

export interface CheckedImport extends SealableBatch {
  readonly plainBytes: number;
}

interface ImportCheckOptions {
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly mayHaveLargeRecords?: boolean;
}

const rules = { ...defaultBatchLimits, offsetDeltaAllowed: true, otherFieldsAllowed: false };

/** Adds the batch's records to `digest`. Rejects with CORRUPT_BATCH, RECORD_TOO_LARGE or UNSUPPORTED_CODEC. */
export async function checkImportedBatch(
  batch: ImportedBatch,
  digest: DigestBuilder,
  options: ImportCheckOptions,
  idempotencyKey = '',
): Promise<CheckedImport> {
  const { codecs, checksum } = options;
  const plainBytesMax = options.mayHaveLargeRecords ? largeBytesMax : storedInflationLimits.inflatedBytesMax;
  const { baseOffset, endOffset, compressionType, records, logAppendTimeMs } = batch;
  const plain = await plainRecords(batch, codecs);
  const recordCount = checkRecords(plain, 0, plain.length, { ...rules, headersMax: headersMaxOf(options) });
  if (recordCount === 0) throw corruptBatch('the batch is empty');
  if (recordCount > rules.recordsMax || plain.length > plainBytesMax)
    throw new DomainError(
      'RECORD_TOO_LARGE',
      `a batch of ${recordCount} records and ${plain.length} bytes is too large`,
    );

  const record = new RecordFields(plain);
  const reader = new WireReader(plain);
  let firstTimestampMs: number | undefined;
  let maxTimestampMs = 0;
  let nextOffset = baseOffset;
  while (!reader.done) {
    reader.varint();
    const end = reader.varint() + reader.position;
    record.read(reader.position, end);
    reader.position = end;
    const offset = record.offsetDelta === undefined ? nextOffset : baseOffset + record.offsetDelta;
    if (offset < nextOffset || offset >= endOffset)
      throw corruptBatch(`record offset ${offset} must be at least ${nextOffset} and below ${endOffset}`);
    const timestampMs = logAppendTimeMs ?? record.timestampMs;
    if (timestampMs === undefined) throw corruptBatch(`the record at offset ${offset} has no timestamp`);
    record.addTo(digest, offset, timestampMs);
    firstTimestampMs ??= timestampMs;
    maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    nextOffset = offset + 1;
  }

  const lastOffsetDelta = endOffset - baseOffset - 1;
  const header = encodeHeader({
    compressionType,
    recordCount,
    lastOffsetDelta,
    firstTimestampMs: Math.max(0, firstTimestampMs ?? 0),
    maxTimestampMs,
    crc: checksum.crc32(records),
    producerId: 0n,
    producerEpoch: 0,
    baseSequence: 0,
    attributes: 0,
    idempotencyKey,
  });
  const lead = new WireWriter(16);
  if (compressionType !== codecId.none) lead.bytesHeader(batchField.compressedRecords, records.length);
  const bytes = concatBytes([header, lead.finish(), records]);
  return {
    bytes,
    recordCount,
    lastOffsetDelta,
    usesAppendTime: logAppendTimeMs !== undefined,
    plainBytes: plain.length,
  };
}

async function plainRecords({ compressionType, records }: ImportedBatch, codecs: Codecs): Promise<Uint8Array> {
  if (compressionType === codecId.none) return records;
  const codec = requireCodec(codecs, compressionType);
  const inflate = inflatesInBackground(codec, records.length) ? inflateRecordsInBackground : inflateRecords;
  const plain = await inflate(codec, records, storedInflationLimits);
  codec.checkPortable?.(records);
  return plain;
}

/** Adds the records from offset `from` up to, but excluding, `to`, with the offsets and timestamps that readers get. */
export function digestStoredBatch(batch: OpenBatch, from: number, to: number, digest: DigestBuilder): void {
  const { usesAppendTime, appendTimeMs } = batch.header;
  const record = new RecordFields(batch.bytes);
  const cursor = new RecordCursor(batch);
  while (cursor.next() && cursor.offset < to) {
    if (cursor.offset < from) continue;
    record.read(cursor.start, cursor.end);
    record.addTo(digest, cursor.offset, usesAppendTime ? appendTimeMs : (record.timestampMs ?? appendTimeMs));
  }
}

/** Locates the fields of one valid record after another, without allocating. A length of -1 means null. */
class RecordFields {
  timestampMs: number | undefined;
  offsetDelta: number | undefined;
  readonly #reader: WireReader;
  #keyStart = 0;
  #keyLength = -1;
  #valueStart = 0;
  #valueLength = -1;
  #headersStart = 0;
  #headersEnd = 0;

  constructor(bytes: Uint8Array) {
    this.#reader = new WireReader(bytes);
  }

  read(start: number, end: number): void {
    const reader = this.#reader;
    this.timestampMs = undefined;
    this.offsetDelta = undefined;
    this.#keyLength = -1;
    this.#valueLength = -1;
    this.#headersStart = end;
    this.#headersEnd = end;
    for (reader.position = start; reader.position < end;) {
      const fieldStart = reader.position;
      const tag = reader.varint();
      if (tag === RecordTag.offsetDelta) this.offsetDelta = reader.varint();
      else if ((tag & 7) === wireBytes) this.#readBytesField(tag, fieldStart);
      else reader.skip(tag & 7);
    }
  }

  addTo(digest: DigestBuilder, offset: number, timestampMs: number): void {
    const reader = this.#reader;
    digest.beginRecord(offset, timestampMs);
    digest.addField(reader.bytes, this.#keyStart, this.#keyLength);
    digest.addField(reader.bytes, this.#valueStart, this.#valueLength);
    for (reader.position = this.#headersStart; reader.position < this.#headersEnd;) {
      const tag = reader.varint();
      if (tag === RecordTag.headers) this.#addHeader(digest, reader.varint() + reader.position);
      else reader.skip(tag & 7);
    }
    digest.endRecord();
  }

  #readBytesField(tag: number, fieldStart: number): void {
    const reader = this.#reader;
    const length = reader.varint();
    const start = reader.position;
    if (tag === RecordTag.key) {
      this.#keyStart = start;
      this.#keyLength = length;
    } else if (tag === RecordTag.value) {
      this.#valueStart = start;
      this.#valueLength = length;
    } else if (tag === RecordTag.headers) {
      this.#headersStart = Math.min(this.#headersStart, fieldStart);
      this.#headersEnd = start + length;
    } else if (tag === RecordTag.timestamp) {
      this.timestampMs = readTimestampMs(reader, start + length);
    }
    reader.position = start + length;
  }

  #addHeader(digest: DigestBuilder, end: number): void {
    const reader = this.#reader;
    let nameStart = 0;
    let nameLength = 0;
    let valueStart = 0;
    let valueLength = 0;
    let isNull = false;
    while (reader.position < end) {
      const tag = reader.varint();
      if (tag === HeaderTag.key) {
        nameLength = reader.varint();
        nameStart = reader.position;
        reader.position += nameLength;
      } else if (tag === HeaderTag.value) {
        valueLength = reader.varint();
        valueStart = reader.position;
        reader.position += valueLength;
      } else if (tag === HeaderTag.nullValue) isNull = reader.varint64() !== 0n;
      else reader.skip(tag & 7);
    }
    digest.addField(reader.bytes, nameStart, nameLength);
    digest.addField(reader.bytes, valueStart, isNull ? -1 : valueLength);
  }
}
