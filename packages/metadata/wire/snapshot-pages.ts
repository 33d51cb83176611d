/**
 * Caches an image's encoded snapshot in pages, so that a large snapshot does not stall the node that takes it. Only
 * changed pages are encoded, a few at a time and between other work. The snapshot is then a concatenation of pages.
 *
 * A page holds the topics whose IDs share a prefix. Pages are ordered by prefix and their topics by ID, which is the
 * snapshot's order. The bytes therefore equal the protobuf encoding of `snapshotToProto`, regardless of when each page
 * was encoded.
 */

import { create, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { type MetadataSnapshot, MetadataSnapshotSchema } from '@fleetmq/gen/controller/metadata_log';
import { MetadataSnapshotField } from '@fleetmq/gen/fields';
import {
  type BrokerImage,
  compareText,
  type MetadataEvent,
  type MetadataImage,
  type PartitionImage,
  type SecurityEntry,
} from '@fleetmq/metadata';
import { chunksOf, concatBytes, type TopicId, WireWriter } from '@fleetmq/shared';
import { PartitionWriter } from './partition-bytes.ts';
import { securityEntryToProto } from './security.ts';
import { brokerStateMessage, clusterStateMessage, reassignmentStateMessage, topicStateMessage } from './values.ts';

interface Page {
  readonly topics: Uint8Array;
  /** Split into pieces of at most `piecePartitions` partitions. */
  readonly partitions: readonly Uint8Array[];
}

/** The field's number in MetadataSnapshot. */
const piecePartitions = 1_000;
const pieceSecurityEntries = 200;

export class SnapshotPages {
  readonly #image: MetadataImage;
  readonly #topicIds = new Map<number, Set<TopicId>>();
  /** The pages that are up to date. */
  readonly #pages = new Map<number, Page>();
  /** The pages that must be encoded again. */
  readonly #stale = new Set<number>();
  /** Undefined after a security entry has changed. */
  #security: readonly Uint8Array[] | undefined;
  /** The pieces of the last encoding by their first entry, so that a new revocation does not encode all others again. */
  #securityPages = new WeakMap<SecurityEntry, { readonly entries: SecurityEntry[]; readonly bytes: Uint8Array }>();

  constructor(image: MetadataImage) {
    this.#image = image;
    for (const { topicId } of image.topics()) this.#noteTopic(topicId);
  }

  /** Invalidates the pages that these events affect. The image must already have applied them. */
  changed(events: readonly MetadataEvent[]): void {
    let noted: TopicId | undefined;
    for (const event of events) {
      if (event.kind === 'partition-changed') {
        // Events for one topic often come in long runs.
        const { topicId } = event.partition;
        if (topicId !== noted) this.#noteStale(pageOf(topicId));
        noted = topicId;
      } else if (event.kind === 'topic-changed') this.#noteTopic(event.topic.topicId);
      else if (event.kind === 'topic-removed') this.#forgetTopic(event.topicId);
      else if (event.kind === 'security-changed' || event.kind === 'security-removed') this.#security = undefined;
    }
  }

  /**
   * Encodes stale pages until about `itemsMax` topics and partitions are done. Returns the number of items encoded,
   * which is 0 if no page was stale.
   */
  prepare(itemsMax: number): number {
    let items = 0;
    for (const page of this.#stale) {
      if (items >= itemsMax) break;
      items += this.#encodePage(page);
    }
    return items;
  }

  /** Returns the complete current snapshot. Controllers pass the quorum's `membership` for their own snapshots. */
  encode(membership?: MetadataSnapshot['membership']): Uint8Array {
    const pages = this.#upToDate();
    return concatBytes([
      this.#head(this.#image.brokers()),
      ...pages.map(({ topics }) => topics),
      ...pages.flatMap(({ partitions }) => partitions),
      encodeFields({
        ...(membership === undefined ? {} : { membership }),
        reassignments: this.#image.reassignments().map(reassignmentStateMessage),
      }),
      ...this.#securityPieces(),
    ]);
  }

  /**
   * Returns the snapshot in one or more parts of about `bytesMax` bytes, for messages that must not grow with the
   * cluster. Each part is a list of pieces that together encode a snapshot with some of the items. The pieces share
   * memory across parts and calls, and are never modified.
   */
  parts(bytesMax: number): readonly (readonly Uint8Array[])[] {
    const head = this.#head([]);
    const brokers = encodeFields({ brokers: this.#image.brokers().map(brokerStateMessage) });
    const reassignments = encodeFields({ reassignments: this.#image.reassignments().map(reassignmentStateMessage) });
    const parts: Uint8Array[][] = [[head, brokers, reassignments]];
    let bytes = brokers.length + reassignments.length;
    const pages = this.#upToDate().flatMap(({ topics, partitions }) => [topics, ...partitions]);
    for (const piece of [...pages, ...this.#securityPieces()]) {
      if (bytes > 0 && bytes + piece.length > bytesMax) {
        parts.push([head]);
        bytes = 0;
      }
      parts.at(-1)?.push(piece);
      bytes += piece.length;
    }
    return parts;
  }

  #securityPieces(): readonly Uint8Array[] {
    if (this.#security !== undefined) return this.#security;
    const known = this.#securityPages;
    this.#securityPages = new WeakMap();
    this.#security = securityPagesOf(this.#image.security.all()).map((entries) => {
      const first = entries[0] as SecurityEntry;
      const old = known.get(first);
      const isSame = old?.entries.length === entries.length && entries.every((entry, at) => entry === old.entries[at]);
      const bytes = isSame ? old.bytes : encodeFields({ security: entries.map(securityEntryToProto) });
      this.#securityPages.set(first, { entries, bytes });
      return bytes;
    });
    return this.#security;
  }

  #head(brokers: readonly BrokerImage[]): Uint8Array {
    const { version, cluster } = this.#image;
    return encodeFields({
      version: BigInt(version),
      cluster: clusterStateMessage(cluster),
      brokers: brokers.map(brokerStateMessage),
    });
  }

  /** Encodes any stale pages and returns all pages in order. */
  #upToDate(): readonly Page[] {
    this.prepare(Number.POSITIVE_INFINITY);
    return [...this.#pages].sort(([left], [right]) => left - right).map(([, page]) => page);
  }

  /** Returns the number of topics and partitions encoded, plus 1 for the page itself. */
  #encodePage(page: number): number {
    const image = this.#image;
    const topicIds = [...(this.#topicIds.get(page) ?? [])].sort(compareText);
    const topics = topicIds.flatMap((topicId) => image.topicById(topicId) ?? []);
    const partitions = topicIds.flatMap((topicId) => image.partitions(topicId));
    this.#stale.delete(page);
    if (topics.length === 0) {
      this.#pages.delete(page);
    } else {
      this.#pages.set(page, {
        topics: encodeFields({ topics: topics.map(topicStateMessage) }),
        partitions: encodePartitions(partitions),
      });
    }
    return 1 + topics.length + partitions.length;
  }

  #noteTopic(topicId: TopicId): void {
    const page = pageOf(topicId);
    this.#topicIds.getOrInsertComputed(page, () => new Set()).add(topicId);
    this.#noteStale(page);
  }

  #forgetTopic(topicId: TopicId): void {
    const page = pageOf(topicId);
    const topicIds = this.#topicIds.get(page);
    topicIds?.delete(topicId);
    if (topicIds?.size === 0) this.#topicIds.delete(page);
    this.#noteStale(page);
  }

  /** Marks a page as stale and discards its bytes. */
  #noteStale(page: number): void {
    this.#stale.add(page);
    this.#pages.delete(page);
  }
}

/** The page number is the ID's first three hexadecimal digits, which gives 4,096 pages. */
function pageOf(topicId: TopicId): number {
  return Number.parseInt(topicId.slice(0, 3), 16);
}

/** Revoked subjects are grouped by version, so that removing one does not move the others to another page. */
function securityPagesOf(entries: readonly SecurityEntry[]): SecurityEntry[][] {
  const groups = Map.groupBy(entries, (entry) =>
    entry.kind === 'subject-revocation' ? Math.floor(entry.version / pieceSecurityEntries) : -1,
  );
  return [...groups.values()].flatMap((group) => [...chunksOf(group, pieceSecurityEntries)].map((page) => [...page]));
}

function encodeFields(fields: MessageInitShape<typeof MetadataSnapshotSchema>): Uint8Array {
  return toBinary(MetadataSnapshotSchema, create(MetadataSnapshotSchema, fields));
}

function encodePartitions(partitions: readonly PartitionImage[]): readonly Uint8Array[] {
  const pieces: Uint8Array[] = [];
  for (let from = 0; from < partitions.length; from += piecePartitions) {
    const writer = new WireWriter(256);
    const partitionWriter = new PartitionWriter(writer);
    for (const partition of partitions.slice(from, from + piecePartitions)) {
      partitionWriter.writeField(MetadataSnapshotField.partitions, partition);
    }
    pieces.push(writer.finish().slice());
  }
  return pieces;
}
