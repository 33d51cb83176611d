/**
 * How the metadata marks the topics of an import, and what follows from that mark. An import closes and opens topics as a
 * restore does, so it uses the same two fields, with values that no restore has:
 *
 *     restoreId    import-START-RANDOM/SOURCE            while the topic is closed
 *     restoredBy   import-START-RANDOM/SOURCE/OPENED     afterwards
 *
 * START and OPENED are milliseconds since 1970, and SOURCE identifies the original topic.
 *
 * `importPositions` says how much of the source each partition has. While the topic is closed, compaction stays below that
 * offset. Once it is open, the source's records from that offset on are late.
 */

/** See `ImportPosition` in proto/controller/metadata_log.proto. */
export interface ImportPosition {
  readonly offset: number;
  readonly pendingFrom?: number;
}

export interface ImportMark {
  readonly importId: string;
  readonly sourceId: string;
  readonly startedAtMs: number;
  readonly openedAtMs: number | undefined;
}

interface MarkedTopic {
  readonly restoreId?: string;
  readonly restoredBy?: string;
}

const markPattern = /^(import-(\d{1,15})-[0-9a-f]{8})\/([0-9a-f]{1,64})(?:\/(\d+))?$/;

export function formatImportMark(importId: string, sourceId: string): string {
  return `${importId}/${sourceId}`;
}

/** Returns undefined for the ID of a restore. */
export function parseImportMark(mark: string | undefined): ImportMark | undefined {
  const [, importId, started, sourceId, opened] = markPattern.exec(mark ?? '') ?? [];
  if (importId === undefined || sourceId === undefined) return undefined;
  const openedAtMs = opened === undefined ? undefined : Number(opened);
  return { importId, sourceId, startedAtMs: Number(started), openedAtMs };
}

/** Returns the ID of the import that keeps the topic closed. */
export function importIdOf(topic: MarkedTopic | undefined): string | undefined {
  return parseImportMark(topic?.restoreId)?.importId;
}

/** Returns the ID of the restore from a backup that keeps the topic closed. */
export function backupRestoreIdOf(topic: MarkedTopic): string | undefined {
  return importIdOf(topic) === undefined ? topic.restoreId : undefined;
}

/** Whether a restore from a backup is filling the topic, or has filled it. */
export function isFromBackup({ restoreId, restoredBy }: MarkedTopic): boolean {
  const mark = restoreId ?? restoredBy;
  return mark !== undefined && parseImportMark(mark) === undefined;
}

/** Says why a closed topic cannot be used. */
export function describeClosedTopic(name: string, isImport: boolean): string {
  if (!isImport) return `topic ${name} is being restored from a backup`;
  return `topic ${name} is closed until its import finishes: run "fleetmq import kafka" again to resume it, or add --abandon`;
}

/**
 * Whether no record of an imported topic may expire by age yet. A copy can have the source's append time, but is kept for
 * the whole retention, like any other record that was just stored.
 */
export function holdsExpiry(topic: MarkedTopic | undefined, retentionMs: number, nowMs: number): boolean {
  const openedAtMs = parseImportMark(topic?.restoredBy)?.openedAtMs;
  return openedAtMs !== undefined && nowMs < openedAtMs + retentionMs;
}

/** Whether tombstones must stay. The consumers of an imported topic get the whole grace period after it has opened. */
export function holdsTombstones(topic: MarkedTopic | undefined, deleteRetentionMs: number, nowMs: number): boolean {
  if (importIdOf(topic) !== undefined) return true;
  const openedAtMs = parseImportMark(topic?.restoredBy)?.openedAtMs;
  return openedAtMs !== undefined && nowMs < openedAtMs + deleteRetentionMs;
}

/** Returns the later position of each partition, so that updates may be repeated or arrive in any order. */
export function laterPositions(left: readonly ImportPosition[], right: readonly ImportPosition[]): ImportPosition[] {
  return Array.from({ length: Math.max(left.length, right.length) }, (_, partition) => {
    const one = left[partition] ?? { offset: 0 };
    const other = right[partition] ?? { offset: 0 };
    const order = one.offset - other.offset || (one.pendingFrom ?? -1) - (other.pendingFrom ?? -1);
    return order >= 0 ? one : other;
  });
}

interface StoredPosition {
  readonly offset: bigint;
  readonly pendingFrom?: bigint | undefined;
}

export function importPositionToProto({ offset, pendingFrom }: ImportPosition): StoredPosition {
  return { offset: BigInt(offset), ...(pendingFrom !== undefined && { pendingFrom: BigInt(pendingFrom) }) };
}

export function importPositionFromProto({ offset, pendingFrom }: StoredPosition): ImportPosition {
  return { offset: Number(offset), ...(pendingFrom !== undefined && { pendingFrom: Number(pendingFrom) }) };
}
