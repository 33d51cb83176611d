/**
 * Checks that the entries of `records` are Record messages that any protobuf client can decode. A single malformed
 * entry would otherwise make every fetch response that contains it permanently unreadable.
 *
 * Only the structure is checked: field types, lengths, UTF-8 in header keys and the range of timestamps. Nothing is
 * allocated per record, and keys and values are never decoded. Only compaction may set `offset_delta`.
 */
import { HeaderTag, RecordTag } from '@fleetmq/gen/fields';
import { WireReader, wireVarint } from '@fleetmq/shared';
import { asCorruptBatch, decodeText } from './header.ts';
import { recordField, recordTag } from './layout.ts';
import { type BatchLimits, corruptBatch } from './limits.ts';
import { readTimestampMs } from './timestamp.ts';

export interface RecordRules extends Pick<BatchLimits, 'headersMax' | 'unknownFieldsMax'> {
  /** Whether records may carry `offset_delta`. */
  readonly offsetDeltaAllowed: boolean;
  /**
   * Whether other fields may appear between the `records` entries. They may in a batch, but not in decompressed data.
   */
  readonly otherFieldsAllowed: boolean;
  /** The check sets this if a record has a `transactional_id`. */
  namesTransaction?: boolean;
}

/**
 * Checks each `records` entry in `bytes[start, end)` and returns their number. Other fields are skipped if the rules
 * allow them. Throws CORRUPT_BATCH with the position of the fault.
 */
export function checkRecords(bytes: Uint8Array, start: number, end: number, rules: RecordRules): number {
  const reader = new WireReader(bytes, start, end);
  let count = 0;
  try {
    while (reader.position < end) {
      const tag = reader.varint();
      if (tag !== recordTag) {
        if (!rules.otherFieldsAllowed)
          throw corruptBatch(`compressed_records may hold only records, but has a field with tag ${tag}`);
        reader.skip(tag & 7);
        continue;
      }
      const recordEnd = lengthEnd(reader, end);
      checkRecord(reader, recordEnd, rules);
      count++;
    }
  } catch (error) {
    throw asCorruptBatch(error);
  }
  return count;
}

function checkRecord(reader: WireReader, end: number, rules: RecordRules): void {
  let headers = 0;
  let unknownFields = 0;
  while (reader.position < end) {
    const tag = reader.varint();
    switch (tag) {
      case RecordTag.key:
      case RecordTag.value:
        reader.position = lengthEnd(reader, end);
        break;
      case RecordTag.transactionalId: {
        const idEnd = lengthEnd(reader, end);
        if (idEnd > reader.position) rules.namesTransaction = true;
        reader.position = idEnd;
        break;
      }
      case RecordTag.headers:
        if (++headers > rules.headersMax) throw corruptBatch(`a record has more than ${rules.headersMax} headers`);
        checkHeader(reader, lengthEnd(reader, end));
        break;
      case RecordTag.timestamp:
        readTimestampMs(reader, lengthEnd(reader, end));
        break;
      case RecordTag.compressionType:
        reader.skip(wireVarint);
        break;
      case RecordTag.offsetDelta:
        if (!rules.offsetDeltaAllowed) throw corruptBatch('a record carries offset_delta, which only compaction sets');
        reader.skip(wireVarint);
        break;
      default:
        if (tag < (recordField.offsetDelta + 1) * 8)
          throw corruptBatch(`a record has an invalid field with tag ${tag}`);
        if (++unknownFields > rules.unknownFieldsMax) throw corruptBatch('a record has too many unknown fields');
        reader.skip(tag & 7);
    }
  }
  if (reader.position !== end)
    throw corruptBatch(`the record before byte ${reader.position} exceeds its declared length`);
}

function checkHeader(reader: WireReader, end: number): void {
  while (reader.position < end) {
    const tag = reader.varint();
    if (tag === HeaderTag.key) checkText(reader, lengthEnd(reader, end));
    else if (tag === HeaderTag.value) reader.position = lengthEnd(reader, end);
    else if (tag < HeaderTag.nullValue) throw corruptBatch(`a record header has an invalid field with tag ${tag}`);
    else reader.skip(tag & 7);
  }
  if (reader.position !== end)
    throw corruptBatch(`the record header before byte ${reader.position} exceeds its declared length`);
}

/** Reads a length and returns the end position of its value, which must be inside the enclosing message. */
function lengthEnd(reader: WireReader, outerEnd: number): number {
  const length = reader.varint();
  if (length > outerEnd - reader.position)
    throw corruptBatch(`a length of ${length} at byte ${reader.position} exceeds the enclosing message`);
  return reader.position + length;
}

/** Validates UTF-8. ASCII text is only scanned, and other text is decoded. */
function checkText(reader: WireReader, end: number): void {
  const { bytes } = reader;
  for (let i = reader.position; i < end; i++) {
    if ((bytes[i] as number) < 0x80) continue;
    decodeText(bytes.subarray(reader.position, end));
    break;
  }
  reader.position = end;
}
