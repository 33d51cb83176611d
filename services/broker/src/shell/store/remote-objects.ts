/** Lists the objects of remote logs, a page at a time, and encodes and decodes their indexes. */
import { ArchiveIndexSchema } from '@fleetmq/gen/broker/archive';
import type { EndedTransaction } from '@fleetmq/log';
import type { RemoteLog } from '@fleetmq/metadata';
import type { Span } from '../../domain/backup/coverage.ts';
import type { PartitionRef } from '../../domain/backup/position.ts';
import { formatRemote, parseRemote, pastOffset, type RemoteName, remoteDirectory } from '../../domain/tiering/names.ts';
import { offsetsIn } from '../../domain/tiering/remote-log.ts';
import { openEnvelope, sealEnvelope } from '../../wire/backup/envelope.ts';
import { toPlain } from '../../wire/backup/numbers.ts';
import { type Archive, entriesOf, type IndexEntry, type Part, partMessage } from './archive.ts';
import type { StoredObject } from './object-store.ts';

export type RemoteObject = RemoteName & { readonly object: StoredObject };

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
  partition: PartitionRef & { readonly remote?: RemoteLog | undefined },
  from: number,
  signal: AbortSignal,
): AsyncGenerator<Span<RemoteObject>, undefined> {
  const { remote } = partition;
  if (remote === undefined || from >= remote.endOffset) return;
  let next = from;
  for await (const chunk of objectsPast(archive, partition, from, signal)) {
    const offsets = offsetsIn(remote, chunk, next);
    if (offsets === undefined) continue;
    if (offsets.startOffset > next) yield { startOffset: next, endOffset: offsets.startOffset, chunk: undefined };
    yield { ...offsets, chunk };
    next = offsets.endOffset;
    if (next === remote.endOffset) return;
  }
  yield { startOffset: next, endOffset: remote.endOffset, chunk: undefined };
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
