/** Reads a run of consecutive frames from a local log, divided into the parts of an object. */
import type { PartitionLog } from '@fleetmq/log';
import { FrameCursor } from '@fleetmq/record';
import { DomainError, isDomainError, type Lease, type Offset } from '@fleetmq/shared';
import type { Replica } from '../partitions/replica.ts';
import type { Part } from './archive.ts';

export interface Run {
  readonly parts: Part[];
  readonly leases: (Lease | undefined)[];
  bytes: number;
}

interface Source {
  readonly replica: Replica;
  readonly log: PartitionLog;
}

/** A frame that does not fit at the end of a read is read again, so smaller reads would waste much on large batches. */
const scanBytes = 2 * 1024 * 1024;

/** Reads frames from the offset `from` on, until it reaches `upTo` or has read at least `bytesMin` bytes. */
export async function readRun(
  source: Source,
  series: number,
  from: number,
  upTo: number,
  bytesMin = Number.POSITIVE_INFINITY,
  partBytes = 1024 * 1024,
): Promise<Run> {
  const { topicId, partition } = source.replica;
  const run: Run = { parts: [], leases: [], bytes: 0 };
  for (let next = from; next < upTo && run.bytes < bytesMin;) {
    const maxBytes = Math.min(partBytes, bytesMin - run.bytes);
    const read = await readLog(source, next, upTo, maxBytes);
    if (read.nextOffset <= next) throw noFrameAt(next);
    run.parts.push({
      topicId,
      partition,
      series,
      startOffset: read.baseOffset,
      endOffset: read.nextOffset,
      frames: read.bytes,
    });
    run.leases.push(read.lease);
    run.bytes += read.bytes.length;
    next = read.nextOffset;
  }
  return run;
}

/** Yields the frames that have these offsets. The memory of each piece is reused once the next is requested. */
export async function* scanLog(
  source: Source,
  from: number,
  upTo: number,
  pieceBytes: number = scanBytes,
): AsyncGenerator<Uint8Array> {
  for (let next = from; next < upTo;) {
    let read = await readLog(source, next, upTo, pieceBytes);
    // Compaction merges gaps, so the last frame can end after `upTo`.
    if (read.nextOffset <= next) read = await readLog(source, next, source.log.endOffset, 1);
    if (read.nextOffset <= next) throw noFrameAt(next);
    try {
      yield read.bytes;
    } finally {
      read.lease?.release();
    }
    next = read.nextOffset;
  }
}

/** Adds these frames to an `ArchiveIndex.fingerprint`. */
export function addFingerprint(fingerprint: number, frames: Uint8Array): number {
  let sum = fingerprint >>> 0;
  for (const cursor = new FrameCursor(frames); cursor.next() === 'frame';) {
    if (cursor.trailer.recordCount > 0) sum = (sum + cursor.trailer.batchChecksum) >>> 0;
  }
  return sum;
}

function readLog(
  { replica, log }: Source,
  from: number,
  upTo: number,
  maxBytes: number,
): ReturnType<PartitionLog['read']> {
  return log.read({ from: from as Offset, upTo: upTo as Offset, maxBytes }).catch((error: unknown) => {
    if (isDomainError(error)) replica.onReadFailure(error);
    throw error;
  });
}

function noFrameAt(offset: number): DomainError {
  return new DomainError('NOT_AVAILABLE', `its log has no frame at offset ${offset}`);
}
