/**
 * Reads a leader's remote and local logs as one. Records can leave the disk during a read, and the local log then forgets
 * their aborted transactions too, so such a read is repeated from the store.
 */

import type { EndedTransaction, PartitionLog, ReadAnswer, ReadRequest, TimeAnswer } from '@fleetmq/log';
import { hasRemoteRecords } from '@fleetmq/metadata';
import { ordinaryBytesMax } from '@fleetmq/record';
import { type DomainError, isDomainError, type Offset } from '@fleetmq/shared';
import type { Replica } from '../partitions/replica.ts';
import type { Loading } from '../tiering/read-cache.ts';
import { type RemoteReader, stillLoading } from '../tiering/remote-reader.ts';

export interface LogRead extends ReadAnswer {
  /** The aborted transactions among the frames, if the reader wants only committed ones. */
  readonly aborted: readonly EndedTransaction[];
  /** Set if there are no frames because they are not in memory yet. */
  readonly loading?: Loading;
  /** Set if there are no frames because the store is unavailable. */
  readonly error?: DomainError;
}

const noneAborted: readonly EndedTransaction[] = [];

/** Returns the offsets by which `readableFrom` judges a request. */
export function extentOf(replica: Replica): Pick<PartitionLog, 'startOffset' | 'deletedEndOffset' | 'endOffset'> {
  const log = replica.openLog();
  const startOffset = replica.startOffset as Offset;
  return startOffset === log.startOffset
    ? log
    : { startOffset, deletedEndOffset: startOffset, endOffset: log.endOffset };
}

export function isRemote(replica: Replica, offset: number): boolean {
  return offset < replica.openLog().startOffset && offset >= replica.startOffset;
}

/** Returns undefined unless the frames are in memory. */
export function readRecent(
  log: PartitionLog,
  request: ReadRequest,
  call: { readonly isCommittedOnly: boolean },
): LogRead | undefined {
  const read = log.readRecent(request);
  return read && withAborted(log, read, call.isCommittedOnly);
}

function withAborted(log: PartitionLog, read: ReadAnswer, isCommittedOnly: boolean): LogRead {
  const { bytes, baseOffset, nextOffset, lease } = read;
  const aborted = isCommittedOnly ? log.abortedTransactions(baseOffset, nextOffset) : noneAborted;
  return { bytes, baseOffset, nextOffset, lease, aborted };
}

/** Waits for the disk, but never for the store. `call` also identifies the reader to the cache. */
export async function readWhole(
  remote: RemoteReader,
  replica: Replica,
  request: ReadRequest,
  call: { readonly isCommittedOnly: boolean },
): Promise<LogRead> {
  const { from } = request;
  if (!isRemote(replica, from)) {
    const log = replica.openLog();
    try {
      const read = withAborted(log, await log.read(request), call.isCommittedOnly);
      if (!hasLeftDisk(replica, log, from)) return read;
      read.lease?.release();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      replica.onReadFailure(error);
      if (!hasLeftDisk(replica, log, from)) throw replica.errorForReaders(error);
    }
  }
  const none = { bytes: new Uint8Array(0), baseOffset: from, nextOffset: from, aborted: noneAborted };
  try {
    const read = remote.read(replica, request, call);
    if (read instanceof Promise) return { ...none, loading: read };
    return call.isCommittedOnly ? read : { ...read, aborted: noneAborted };
  } catch (error) {
    // The result keeps its watermarks, by which readers tell an outage of the store from one of the leader.
    if (isDomainError(error) && error.code === 'NOT_AVAILABLE') return { ...none, error };
    throw error;
  }
}

export async function offsetForTime(
  remote: RemoteReader,
  replica: Replica,
  timestampMs: number,
  upTo: Offset,
): Promise<TimeAnswer | undefined> {
  const log = replica.openLog();
  for (let from = replica.startOffset; ; from = Math.max(from, replica.startOffset)) {
    if (isRemote(replica, from)) {
      const endOffset = replica.remote?.endOffset ?? 0;
      if (endOffset <= from) throw stillLoading();
      const found = await remote.offsetForTime(replica, timestampMs, from);
      if (found !== undefined) return found;
      from = endOffset;
    }
    const found = await log.offsetForTime(timestampMs, upTo).catch((error: unknown) => {
      if (isDomainError(error)) replica.onReadFailure(error);
      throw error;
    });
    if (from >= log.startOffset || !hasRemoteRecords(replica.remote)) return found;
  }
}

/** A deposed leader follows its successor's log start, and may not know yet that the records are in the store. */
function hasLeftDisk(replica: Replica, log: PartitionLog, offset: number): boolean {
  if (offset >= log.startOffset) return false;
  return (
    offset >= replica.startOffset || (replica.state.leader === undefined && replica.config.localRetention !== undefined)
  );
}

/** Whether a read of this replica may find a large record. Few such reads run at once. */
export function mayFindLarge(replica: Replica | undefined): boolean {
  return replica !== undefined && replica.config.maxMessageBytes > ordinaryBytesMax;
}
