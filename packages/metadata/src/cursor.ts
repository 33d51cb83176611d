/**
 * The cursor of Subscribe and FetchBatch, which holds the next offset of each partition that a reader has seen. It is
 * opaque to clients, so its version, structure and CRC-32 are validated when it comes back. The layout is:
 *
 *   version (one byte, 2) | topic count | topics | CRC-32 of everything before it
 *   topic:     topic ID (16 bytes) | partition count | partitions
 *   partition: number | next offset
 *
 * Numbers are varints, and the checksum is little-endian. Topics are identified by ID because old offsets are
 * meaningless once a topic has been deleted and recreated. Any gateway or broker in the cluster can read another's
 * cursor.
 */
import { type Checksum, DomainError, type TopicId, viewOf, WireReader, WireWriter } from '@fleetmq/shared';

export interface CursorEntry {
  readonly topicId: TopicId;
  readonly partition: number;
  readonly nextOffset: number;
}

const cursorVersion = 2;
const topicIdBytes = 16;
const checksumBytes = 4;

/** Entries of a cursor, above which it is refused. */
export const cursorEntriesMax = 100_000;

/** The bytes of a cursor; no entries give a cursor that knows no partition. */
export function encodeCursor(entries: Iterable<CursorEntry>, checksum: Checksum): Uint8Array {
  const byTopic = Map.groupBy(entries, (entry) => entry.topicId);
  const writer = new WireWriter(64).varint(cursorVersion).varint(byTopic.size);
  for (const [topicId, partitions] of byTopic) {
    writer.raw(bytesOfHex(topicId)).varint(partitions.length);
    for (const { partition, nextOffset } of partitions) writer.varint(partition).varint(nextOffset);
  }
  return writer.fixed32(checksum.crc32(writer.finish())).finish();
}

/** The reverse of `encodeCursor`, entries grouped by topic. INVALID_REQUEST for what no server of ours has made. */
export function decodeCursor(cursor: Uint8Array, checksum: Checksum): CursorEntry[] {
  const end = cursor.length - checksumBytes;
  if (end < 1 || viewOf(cursor).getUint32(end, true) !== checksum.crc32(cursor.subarray(0, end))) throw damaged();
  const reader = new WireReader(cursor, 0, end);
  if (reader.varint() !== cursorVersion) throw damaged();
  const entries: CursorEntry[] = [];
  for (let topics = reader.varint(); topics > 0; topics--) {
    const topicId = readTopicId(reader);
    for (let partitions = reader.varint(); partitions > 0; partitions--) {
      if (entries.length === cursorEntriesMax) throw damaged();
      entries.push({ topicId, partition: reader.varint(), nextOffset: reader.varint() });
    }
  }
  if (!reader.done) throw damaged();
  return entries;
}

function readTopicId(reader: WireReader): TopicId {
  const start = reader.position;
  if (reader.end - start < topicIdBytes) throw damaged();
  reader.position = start + topicIdBytes;
  return hexOfBytes(reader.bytes.subarray(start, reader.position)) as TopicId;
}

function bytesOfHex(hex: string): Uint8Array {
  const bytes = new Uint8Array(hex.length / 2);
  for (let i = 0; i < bytes.length; i++) bytes[i] = Number.parseInt(hex.slice(2 * i, 2 * i + 2), 16);
  return bytes;
}

function hexOfBytes(bytes: Uint8Array): string {
  let hex = '';
  for (const byte of bytes) hex += byte.toString(16).padStart(2, '0');
  return hex;
}

function damaged(): DomainError {
  return new DomainError(
    'INVALID_REQUEST',
    'the cursor is corrupt or has an unsupported version: start again without a cursor',
  );
}
