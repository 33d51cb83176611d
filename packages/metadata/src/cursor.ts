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
import {
  type Checksum,
  DomainError,
  type TopicId,
  varintSize,
  viewOf,
  WireReader,
  WireWriter,
  writeVarint,
} from '@fleetmq/shared';

export interface CursorEntry {
  readonly topicId: TopicId;
  readonly partition: number;
  readonly nextOffset: number;
}

const cursorVersion = 2;
const topicIdBytes = 16;
const checksumBytes = 4;

/** A cursor with more entries than this is rejected. */
export const cursorEntriesMax = 100_000;

/** Encodes a cursor. Without entries, the result is a valid cursor that covers no partition. */
export function encodeCursor(entries: Iterable<CursorEntry>, checksum: Checksum): Uint8Array {
  const writer = writeEntries(entries);
  return writer.fixed32(checksum.crc32(writer.finish())).finish();
}

/** Writes everything but the checksum. `onOffset` receives the position at which each entry's offset starts. */
function writeEntries<Entry extends CursorEntry>(
  entries: Iterable<Entry>,
  onOffset?: (entry: Entry, position: number) => void,
): WireWriter {
  const byTopic = Map.groupBy(entries, (entry) => entry.topicId);
  const writer = new WireWriter(64).varint(cursorVersion).varint(byTopic.size);
  for (const [topicId, partitions] of byTopic) {
    writer.raw(Uint8Array.fromHex(topicId)).varint(partitions.length);
    for (const entry of partitions) {
      writer.varint(entry.partition);
      onOffset?.(entry, writer.length);
      writer.varint(entry.nextOffset);
    }
  }
  return writer;
}

type CursorKey = Omit<CursorEntry, 'nextOffset'>;

interface PlacedEntry extends CursorKey {
  nextOffset: number;
  /** The byte position of the offset in the encoded cursor. */
  position: number;
}

/**
 * The cursor of a stream, which sends one in every response although few offsets change between two. It overwrites
 * those offsets in the previous encoding, and encodes all entries again only when the layout changes.
 */
export class CursorEncoder {
  readonly #checksum: Checksum;
  readonly #topics = new Map<TopicId, Map<number, PlacedEntry>>();
  /** Undefined after a change of the layout. */
  #body: Uint8Array | undefined;

  constructor(entries: Iterable<CursorEntry>, checksum: Checksum) {
    this.#checksum = checksum;
    for (const entry of entries) this.set(entry);
  }

  set({ topicId, partition, nextOffset }: CursorEntry): void {
    const known = this.#topics.get(topicId)?.get(partition);
    if (known === undefined || varintSize(known.nextOffset) !== varintSize(nextOffset)) {
      const partitions = this.#topics.get(topicId) ?? new Map<number, PlacedEntry>();
      this.#topics.set(topicId, partitions.set(partition, { topicId, partition, nextOffset, position: 0 }));
      this.#body = undefined;
      return;
    }
    known.nextOffset = nextOffset;
    if (this.#body !== undefined) writeVarint(this.#body, known.position, nextOffset);
  }

  delete({ topicId, partition }: CursorKey): void {
    if (this.#topics.get(topicId)?.delete(partition) === true) this.#body = undefined;
  }

  /** Returns the cursor in memory that later changes do not touch. */
  encode(): Uint8Array {
    this.#body ??= writeEntries(this.#entries(), (entry, position) => {
      entry.position = position;
    }).finish();
    const body = this.#body;
    return WireWriter.transient(body.length + checksumBytes)
      .raw(body)
      .fixed32(this.#checksum.crc32(body))
      .finish();
  }

  *#entries(): Iterable<PlacedEntry> {
    for (const partitions of this.#topics.values()) yield* partitions.values();
  }
}

/** Reverses `encodeCursor`, and returns the entries grouped by topic. Throws INVALID_REQUEST for a malformed cursor. */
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
  return reader.bytes.subarray(start, reader.position).toHex() as TopicId;
}

function damaged(): DomainError {
  return new DomainError(
    'INVALID_REQUEST',
    'the cursor is corrupt or has an unsupported version: start again without a cursor',
  );
}
