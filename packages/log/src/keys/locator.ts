/**
 * A locator lets a lookup read one record of a large frame. Its checksum covers the record and the frame's trailer,
 * which includes the offsets and the checksum of the whole frame. It therefore fails once the frame has been thinned or
 * replaced, even if the same bytes are at the record's old position.
 */
import { batchField, type FrameCursor, type OpenBatch, openBatch, readTrailer, trailerBytes } from '@fleetmq/record';
import { type Checksum, isDomainError, type WireReader, WireWriter } from '@fleetmq/shared';
import type { PartitionLog } from '../partition-log.ts';

export type LocatorWriter = (writer: WireWriter, record: { readonly start: number; readonly end: number }) => void;

/** Returns undefined if the batch's records cannot be read individually. */
export function locatorWriter(batch: OpenBatch, frame: FrameCursor, checksum: Checksum): LocatorWriter | undefined {
  const { header, buffer, byteOffset, bytes } = batch;
  if (header.compressedEntries > 0 || batch.endOffset - batch.baseOffset !== batch.recordCount) return undefined;
  const seed = checksum.crc32(frame.bytes.subarray(frame.end - trailerBytes, frame.end));
  const usesAppendTime = header.usesAppendTime ? 1 : 0;
  return (writer, { start, end }) => {
    writer.varint(bytes.length - start).varint(2 * (end - start) + usesAppendTime);
    writer.fixed32(checksum.crc32(new Uint8Array(buffer, byteOffset + start, end - start), seed));
  };
}

/** Returns a batch of only that record, or undefined if it cannot be verified. The caller must then read the frame. */
export async function readLocated(
  log: PartitionLog,
  offset: number,
  locator: WireReader,
  checksum: Checksum,
): Promise<OpenBatch | undefined> {
  // A repair can reveal that a transaction was aborted after it has been indexed.
  if (locator.done || log.abortedTransactions(offset, offset + 1).length > 0) return undefined;
  const distance = locator.varint();
  const lengthAndFlag = locator.varint();
  const part = await log.readPart({ offset, distance, length: lengthAndFlag >>> 1 }).catch((error: unknown) => {
    if (!isDomainError(error)) throw error;
    return undefined;
  });
  if (part === undefined || checksum.crc32(part.bytes, checksum.crc32(part.trailer)) !== locator.fixed32()) {
    return undefined;
  }
  const writer = new WireWriter(part.bytes.length + 48);
  writer.varintField(batchField.baseOffset, offset).bytesField(batchField.records, part.bytes);
  writer.varintField(batchField.usesAppendTime, lengthAndFlag & 1);
  const batch = openBatch(writer.finish());
  batch.header.appendTimeMs = readTrailer(part.trailer).appendTimeMs;
  return batch;
}
