/** Reads a run of consecutive frames from a local log, divided into the parts of an object. */
import type { PartitionLog } from '@fleetmq/log';
import { DomainError, isDomainError, type Lease, type Offset } from '@fleetmq/shared';
import type { Replica } from '../partitions/replica.ts';
import type { Part } from './archive.ts';

export interface Run {
  readonly parts: Part[];
  readonly leases: (Lease | undefined)[];
  bytes: number;
}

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
