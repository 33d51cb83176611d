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

const scanBytes = 256 * 1024;

/** Reads frames from the offset `from` on, until it reaches `upTo` or has read at least `bytesMin` bytes. */
export async function readRun(
  { replica, log }: { readonly replica: Replica; readonly log: PartitionLog },
  series: number,
  from: number,
  upTo: number,
  bytesMin = Number.POSITIVE_INFINITY,
  partBytes = 1024 * 1024,
): Promise<Run> {
  const { topicId, partition } = replica;
  const run: Run = { parts: [], leases: [], bytes: 0 };
  for (let next = from; next < upTo && run.bytes < bytesMin; ) {
    const maxBytes = Math.min(partBytes, bytesMin - run.bytes);
    const read = await log.read({ from: next as Offset, upTo: upTo as Offset, maxBytes }).catch((error: unknown) => {
      if (isDomainError(error)) replica.onReadFailure(error);
      throw error;
    });
    if (read.nextOffset <= next) throw new DomainError('NOT_AVAILABLE', `its log has no frame at offset ${next}`);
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

/** Yields the frames of these offsets in parts. A part's memory is reused once the next is requested. */
export async function* eachPart(
  source: Parameters<typeof readRun>[0],
  from: number,
  upTo: number,
): AsyncGenerator<Part> {
  for (let next = from; next < upTo; ) {
    const { parts, leases } = await readRun(source, 0, next, upTo, scanBytes);
    yield* parts;
    for (const lease of leases) lease?.release();
    next = parts.at(-1)?.endOffset ?? upTo;
  }
}

export function countRecords(parts: readonly Part[]): number {
  let count = 0;
  for (const { frames } of parts)
    for (const cursor = new FrameCursor(frames); cursor.next() === 'frame'; ) count += cursor.trailer.recordCount;
  return count;
}
