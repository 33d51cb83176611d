/**
 * How a remote log changes, and how it meets the local log. A change returns undefined if it has already happened or no
 * longer applies, so the leader can repeat it on the newest state until then.
 */
import { hasRemoteRecords, noRemoteLog, type RemoteLog, type TopicConfig } from '@fleetmq/metadata';
import type { FollowerLog } from '../follower.ts';
import type { RemoteName } from './names.ts';

/** An object that has been verified, and what the remote log's state needs to know about it. */
export interface Extension extends Pick<RemoteLog, 'lastEpoch' | 'uncleanEpoch' | 'store' | 'transactions'> {
  readonly name: RemoteName;
  /** The first offset that it adds. The object's first frame may start earlier. */
  readonly from: number;
}

const mib = 1024 * 1024;

/** Returns the offset at which the next object starts. */
export function nextOffsetOf(remote: RemoteLog, localStartOffset: number): number {
  return hasRemoteRecords(remote) ? remote.endOffset : Math.max(remote.endOffset, localStartOffset);
}

export function extend(remote: RemoteLog, localStartOffset: number, extension: Extension): RemoteLog | undefined {
  const { name, from, ...facts } = extension;
  if (from !== nextOffsetOf(remote, localStartOffset)) return undefined;
  const { series, endOffset, startBytes, endBytes, peakTimeMs } = name;
  const earlier = remote.spans.at(-1)?.series === series ? remote.spans.slice(0, -1) : remote.spans;
  return {
    ...remote,
    ...(!hasRemoteRecords(remote) && { startOffset: from, startBytes }),
    ...facts,
    endOffset,
    endBytes,
    peakTimeMs,
    spans: [...earlier, { series, endOffset }],
  };
}

/** Deletes the records before `offset`, which may be in the local log. `bytes` is the new `startBytes`, if it is known. */
export function trim(remote: RemoteLog, offset: number, bytes: number = remote.startBytes): RemoteLog | undefined {
  if (offset < remote.startOffset) return undefined;
  if (offset === remote.startOffset && (bytes <= remote.startBytes || !hasRemoteRecords(remote))) return undefined;
  if (offset >= remote.endOffset) return { ...noRemoteLog, startOffset: offset, endOffset: offset };
  const spans = remote.spans.filter(({ endOffset }) => endOffset > offset);
  return { ...remote, startOffset: offset, startBytes: bytes, spans };
}

/** Returns the series that the next object continues, or undefined if objects of another history could have it too. */
export function continuedSeries(remote: RemoteLog, uncleanEpoch: number, hasStrays: boolean): number | undefined {
  const last = remote.spans.at(-1);
  const isRestored = last?.producerIdShift !== undefined;
  return hasStrays || isRestored || uncleanEpoch !== remote.uncleanEpoch ? undefined : last?.series;
}

/** Returns the offsets from `from` on for which the object counts, or undefined if there are none. */
export function offsetsIn(
  { spans }: Pick<RemoteLog, 'spans'>,
  name: RemoteName,
  from: number,
): { readonly startOffset: number; readonly endOffset: number } | undefined {
  const startOffset = Math.max(from, name.startOffset);
  const span = spans.find(({ endOffset }) => endOffset > startOffset);
  if (span?.series !== name.series || name.endOffset <= startOffset) return undefined;
  return { startOffset, endOffset: Math.min(span.endOffset, name.endOffset) };
}

/** Adds the object's earlier offsets to `offsets` if it counts for those too, so that reading backward needs no new listing. */
export function widened<Offsets extends { readonly startOffset: number; readonly endOffset: number }>(
  remote: RemoteLog | undefined,
  name: RemoteName,
  offsets: Offsets,
): Offsets {
  const all = offsetsIn(remote ?? noRemoteLog, name, name.startOffset);
  return all?.endOffset === offsets.endOffset ? { ...offsets, ...all } : offsets;
}

/** Whether a log may lead as it is. Otherwise it would assign offsets that the remote log already has. */
export function continuesRemote(remote: RemoteLog, log: FollowerLog): boolean {
  if (log.endOffset < remote.endOffset) return false;
  if (remote.lastEpoch === 0 || log.startOffset >= remote.endOffset) return true;
  return log.epochAt(remote.endOffset - 1) === remote.lastEpoch;
}

/** Without a local retention, a tiered topic keeps its new records on the disks. */
export function mayLeaveDisk({ localRetention }: TopicConfig): boolean {
  return (localRetention?.ms ?? localRetention?.bytes) !== undefined;
}

/** Tiered logs may take three quarters of the space that is available to them, which stays below the warning of a low disk. */
export function isShortOfSpace(tieredBytes: number, spareBytes: number): boolean {
  return tieredBytes > 3 * Math.max(0, spareBytes);
}

/**
 * Returns the offset up to which a log is offloaded for a broker that is short of space: its oldest MiB or more, in whole
 * segments. A smaller log stays, so that the number of objects follows the bytes.
 */
export function earlyEnd(segments: readonly { readonly size: number; readonly endOffset: number }[]): number {
  let bytes = 0;
  for (const { size, endOffset } of segments) {
    bytes += size;
    if (bytes >= mib) return endOffset;
  }
  return 0;
}

/** Only whole segments leave a disk, so they must be small compared with the local retention. */
export function withTieredSegments(config: TopicConfig): TopicConfig {
  if (!mayLeaveDisk(config)) return config;
  const { ms, bytes } = config.localRetention ?? {};
  return {
    ...config,
    segmentBytes: Math.min(config.segmentBytes, bytes === undefined ? 64 * mib : Math.max(mib, Math.floor(bytes / 4))),
    segmentMs: Math.min(config.segmentMs, Math.max(ms ?? Number.POSITIVE_INFINITY, 60_000)),
  };
}

/**
 * Retention by size keeps at least its limit, and with that any large segment from before tiering was turned on. Returns
 * the end of the segments that must go nevertheless, or 0.
 */
export function oversizedEnd(
  segments: readonly { readonly size: number; readonly endOffset: number }[],
  { localRetention, segmentBytes, maxMessageBytes }: TopicConfig,
): number {
  let left = (localRetention?.bytes ?? Number.POSITIVE_INFINITY) + 2 * Math.max(segmentBytes, maxMessageBytes);
  for (const { size, endOffset } of segments.toReversed()) {
    left -= size;
    if (left < 0) return endOffset;
  }
  return 0;
}
