/** Lists the objects of remote logs one page at a time, and encodes and decodes their indexes. */
import { ArchiveIndexSchema } from '@fleetmq/gen/broker/archive';
import type { EndedTransaction } from '@fleetmq/log';
import { equalValues, type RemoteLog } from '@fleetmq/metadata';
import type { Span } from '../../domain/backup/coverage.ts';
import type { PartitionRef } from '../../domain/backup/position.ts';
import { restamp } from '../../domain/backup/restamp.ts';
import type { RemoteSource, RemoteSpan } from '../../domain/tiering/borrowing.ts';
import { formatRemote, parseRemote, pastOffset, type RemoteName, remoteDirectory } from '../../domain/tiering/names.ts';
import { offsetsIn } from '../../domain/tiering/remote-log.ts';
import { openEnvelope, sealEnvelope } from '../../wire/backup/envelope.ts';
import { toPlain } from '../../wire/backup/numbers.ts';
import { type Archive, entriesOf, type IndexEntry, type Part, partMessage } from './archive.ts';
import type { StoredObject } from './object-store.ts';

export type RemoteObject = RemoteName & { readonly object: StoredObject };

/**
 * An object that belongs to a span of a remote log, unlike one that a deposed leader left behind. If the span is
 * borrowed, the object is in the directory of the partition that it was restored from.
 */
export type CountedObject = RemoteObject & { readonly archive: Archive; readonly span: RemoteSpan };

export interface RemoteIndex {
  readonly parts: readonly (IndexEntry & { readonly maxTimeMs: number })[];
  readonly aborted: readonly EndedTransaction[];
}

/** The first page of a listing is small, because most callers need only the first few names. */
export const firstPageSize = 32;

/** Yields all objects in the partition's directory that end after the offset, even those that belong to no span. */
export async function* objectsPast(
  archive: Archive,
  partition: PartitionRef,
  offset: number,
  signal: AbortSignal,
): AsyncGenerator<RemoteObject, undefined> {
  for (let after = pastOffset(offset), limit = firstPageSize; ; limit = Math.min(4 * limit, 1_000)) {
    const page = await archive.list(remoteDirectory(partition), parseRemote, signal, { after, limit });
    yield* page;
    if (page.length < limit) return;
    after = formatRemote(page.at(-1) as RemoteObject);
  }
}

/**
 * Divides the remote log from the offset `from` on into consecutive spans, each with the object that holds it. A span
 * without an object is missing from the store.
 */
export async function* remoteSpans(
  archive: Archive,
  { topicId, partition, remote }: PartitionRef & { readonly remote?: RemoteLog | undefined },
  from: number,
  signal: AbortSignal,
): AsyncGenerator<Span<CountedObject>, undefined> {
  let next = from;
  for (const spans of byDirectory(remote?.spans.filter(({ endOffset }) => endOffset > from) ?? [])) {
    const { source, endOffset } = spans.at(-1) as RemoteSpan;
    const holder = source === undefined ? archive : archive.lender(source);
    const directory = { topicId: source?.topicId ?? topicId, partition };
    for await (const found of holder ? objectsPast(holder, directory, next, signal) : []) {
      const offsets = offsetsIn({ spans }, found, next);
      if (offsets === undefined) continue;
      if (offsets.startOffset > next) yield { startOffset: next, endOffset: offsets.startOffset, chunk: undefined };
      const span = spans.find((each) => each.endOffset > offsets.startOffset) as RemoteSpan;
      yield { ...offsets, chunk: { ...found, archive: holder as Archive, span } };
      next = offsets.endOffset;
      if (next === endOffset) break;
    }
    if (next < endOffset) yield { startOffset: next, endOffset, chunk: undefined };
    next = endOffset;
  }
}

/** Groups consecutive spans whose objects are in the same directory, so that one listing covers each group. */
function byDirectory(spans: readonly RemoteSpan[]): RemoteSpan[][] {
  const groups: RemoteSpan[][] = [];
  for (const span of spans) {
    const last = groups.at(-1);
    if (last !== undefined && equalValues(last[0]?.source, span.source)) last.push(span);
    else groups.push([span]);
  }
  return groups;
}

/**
 * Prepares an object's verified frames for readers. If the object's span was restored, the frames get leader epoch 0
 * and the restore's shifted producer IDs.
 */
export function asRestored({ archive, span: { producerIdShift } }: CountedObject, frames: Uint8Array): Uint8Array {
  if (producerIdShift === undefined) return frames;
  return restamp(frames, { leaderEpoch: 0, producerIdShift, checksum: archive.checksum });
}

/** Returns the reason why no object was found for offsets that a restored topic borrows. */
export function absenceFrom(archive: Archive, source: RemoteSource, partition: number): string {
  const directory = `${source.clusterId}/${remoteDirectory({ topicId: source.topicId, partition })}/`;
  if (archive.lender(source) === undefined)
    return `they have not been copied yet from ${directory} in ${source.store}, so the brokers need that store as backup.restore-url`;
  return `their object is missing from ${directory}${source.store && ` in ${source.store}`}, from which they were being restored`;
}

/**
 * Returns whether the store of a borrowed span has any content. If it is empty, its disk is probably not mounted, and
 * the objects must not be treated as lost.
 */
export async function isLenderMounted(archive: Archive, source: RemoteSource, signal: AbortSignal): Promise<boolean> {
  return (await archive.lender(source)?.store.list('', signal, { limit: 1 }))?.length === 1;
}

export function encodeIndex(
  { checksum }: Archive,
  parts: readonly Part[],
  maxTimesMs: readonly number[],
  aborted: readonly EndedTransaction[],
): Uint8Array {
  const index = {
    parts: parts.map(partMessage),
    maxTimesMs: maxTimesMs.map(BigInt),
    aborted: aborted.map((each) => {
      return { ...each, firstOffset: BigInt(each.firstOffset), markerOffset: BigInt(each.markerOffset) };
    }),
  };
  return sealEnvelope(ArchiveIndexSchema, index, checksum);
}

/** Decodes the index of a remote object. It throws BACKUP_CORRUPT if the index is missing or corrupt. */
export function decodeIndex(archive: Archive, key: string, bytes: Uint8Array | undefined): RemoteIndex {
  const message = openEnvelope(ArchiveIndexSchema, key, bytes, archive.checksum);
  const { maxTimesMs, aborted } = message;
  return {
    parts: entriesOf(message, bytes as Uint8Array).map((entry, index) => ({
      ...entry,
      maxTimeMs: Number(maxTimesMs[index]),
    })),
    aborted: aborted.map((each) => ({ ...toPlain(each), producerId: each.producerId })),
  };
}

/** Returns whether the index has the partition, the series and the offsets that the object's key promises. */
export function isIndexOf(
  { topicId, partition }: PartitionRef,
  { series, startOffset, endOffset, span }: CountedObject,
  { parts }: RemoteIndex,
): boolean {
  const [first, last] = [parts[0], parts.at(-1)];
  if (first?.topicId !== (span.source?.topicId ?? topicId) || first.partition !== partition) return false;
  return first.series === series && first.startOffset === startOffset && last?.endOffset === endOffset;
}
