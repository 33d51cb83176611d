/**
 * Splits the records of a fetch response into batches, checks their checksums, and decides which a committed read delivers.
 *
 * Source: CompletedFetch in Kafka's Java consumer. Each response lists every aborted transaction that overlaps it, so no
 * state is carried from one to the next.
 */
import { corruptBatch } from '@fleetmq/record';
import { DomainError, viewOf } from '@fleetmq/shared';
import { attributeBits, header, magic, type TranscodingPorts } from '../batch-layout.ts';
import { RecordReader } from '../record-reader.ts';

export interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: bigint;
}

export interface FetchedBatch {
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly recordCount: number;
  /** False for a marker, an aborted batch, and one that compaction has emptied. */
  readonly isDelivered: boolean;
  readonly compression: number;
  readonly usesAppendTime: boolean;
  readonly baseTimestampMs: number;
  readonly maxTimestampMs: number;
  readonly records: Uint8Array;
}

/** A response may end inside a batch, which is left out. Throws CORRUPT_BATCH or UNSUPPORTED_VERSION. */
export function* fetchedBatches(
  bytes: Uint8Array,
  aborted: readonly AbortedTransaction[],
  { crc32c }: Pick<TranscodingPorts, 'crc32c'>,
): Generator<FetchedBatch> {
  const upcoming = aborted.toSorted((left, right) => Number(right.firstOffset - left.firstOffset));
  const aborting = new Set<bigint>();
  const view = viewOf(bytes);
  for (let at = 0; at + header.magic < bytes.length;) {
    const baseOffset = Number(view.getBigInt64(at + header.baseOffset));
    const end = at + header.leaderEpoch + view.getInt32(at + header.length);
    if (end > bytes.length) return;
    if (bytes[at + header.magic] !== magic) {
      const text = `offset ${baseOffset} has message format ${bytes[at + header.magic]}, from before Kafka 0.11, which cannot be imported`;
      throw new DomainError('UNSUPPORTED_VERSION', text);
    }
    if (
      end < at + header.records ||
      crc32c(bytes.subarray(at + header.attributes, end)) !== view.getUint32(at + header.crc)
    )
      throw corruptBatch(`Kafka's batch at offset ${baseOffset} fails its checksum`);

    const attributes = view.getInt16(at + header.attributes);
    const endOffset = baseOffset + view.getInt32(at + header.lastOffsetDelta) + 1;
    const recordCount = view.getInt32(at + header.recordCount);
    const producerId = view.getBigInt64(at + header.producerId);
    const records = bytes.subarray(at + header.records, end);
    while ((upcoming.at(-1)?.firstOffset ?? endOffset) < endOffset)
      aborting.add((upcoming.pop() as AbortedTransaction).producerId);
    const isControl = (attributes & attributeBits.control) !== 0;
    if (isControl && recordCount > 0 && isAbortMarker(records)) aborting.delete(producerId);
    const isAborted = (attributes & attributeBits.transactional) !== 0 && aborting.has(producerId);
    yield {
      baseOffset,
      endOffset,
      recordCount,
      isDelivered: recordCount > 0 && !isControl && !isAborted,
      compression: attributes & attributeBits.compression,
      usesAppendTime: (attributes & attributeBits.logAppendTime) !== 0,
      baseTimestampMs: Number(view.getBigInt64(at + header.baseTimestamp)),
      maxTimestampMs: Number(view.getBigInt64(at + header.maxTimestamp)),
      records,
    };
    at = end;
  }
}

/** A marker's key is a 2-byte version and a 2-byte type, which is 0 for an abort. */
function isAbortMarker(records: Uint8Array): boolean {
  const marker = new RecordReader(records);
  marker.next(0);
  return marker.keyLength >= 4 && viewOf(records).getInt16(marker.keyStart + 2) === 0;
}
