/** Lists the objects of remote logs, a page at a time, and encodes and decodes their indexes. */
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

/** An object that counts for a span of a remote log. It is in another partition's directory if the span is borrowed. */
export type CountedObject = RemoteObject & { readonly archive: Archive; readonly span: RemoteSpan };

export interface RemoteIndex {
  readonly parts: readonly (IndexEntry & { readonly maxTimeMs: number })[];
  readonly aborted: readonly EndedTransaction[];
}

/** Most callers need only the first few names. */
export const firstPageSize = 32;

/** Yields all of the partition's objects that end after the offset, whether or not they count. */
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

/** Divides the remote log from `from` on into consecutive spans. A span without an object is missing from the store. */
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

/** Groups the consecutive spans that one listing covers. */
function byDirectory(spans: readonly RemoteSpan[]): RemoteSpan[][] {
  const groups: RemoteSpan[][] = [];
  for (const span of spans) {
    const last = groups.at(-1);
    if (last !== undefined && equalValues(last[0]?.source, span.source)) last.push(span);
    else groups.push([span]);
  }
  return groups;
}

/** Returns an object's verified frames as its partition's readers must get them. */
export function asRestored({ archive, span: { producerIdShift } }: CountedObject, frames: Uint8Array): Uint8Array {
  if (producerIdShift === undefined) return frames;
  return restamp(frames, { leaderEpoch: 0, producerIdShift, checksum: archive.checksum });
}

/** Says why borrowed offsets have no object. */
export function absenceFrom(archive: Archive, source: RemoteSource, partition: number): string {
  const directory = `${source.clusterId}/${remoteDirectory({ topicId: source.topicId, partition })}/`;
  if (archive.lender(source) === undefined)
    return `they have not been copied yet from ${directory} in ${source.store}, so the brokers need that store as backup.restore-url`;
  return `their object is missing from ${directory}${source.store && ` in ${source.store}`}, from which they were being restored`;
}

/** Whether the store of a borrowed span has anything at all. An unmounted disk must not pass for lost objects. */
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

/** Throws BACKUP_CORRUPT. */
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

/** Whether an index describes what the object's key says. */
export function isIndexOf(
  { topicId, partition }: PartitionRef,
  { series, startOffset, endOffset, span }: CountedObject,
  { parts }: RemoteIndex,
): boolean {
  const [first, last] = [parts[0], parts.at(-1)];
  if (first?.topicId !== (span.source?.topicId ?? topicId) || first.partition !== partition) return false;
  return first.series === series && first.startOffset === startOffset && last?.endOffset === endOffset;
}
