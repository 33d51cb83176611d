/** Reads part of a log from disk, so that all the corruption in that part is in the log's `damaged`. */
import type { PartitionLog } from '@fleetmq/log';
import { DamagedRangeError } from '@fleetmq/log';
import { isDomainError, type Offset } from '@fleetmq/shared';

const pieceBytes = 1024 * 1024;
/** One step takes a few seconds on a slow disk. */
const stepBytes = 64 * pieceBytes;

/**
 * Verifies the durable frames from `from` up to `to`, or one step of them if `to` is 0. Returns the offset at which to
 * continue, or 0 at the end of the log.
 */
export async function verifyLog(log: PartitionLog, from: number, to: number): Promise<number> {
  const upTo = log.durableEndOffset;
  let bytes = 0;
  for (let next = from; ;) {
    next = Math.max(next, log.startOffset);
    if (next >= Math.min(upTo, log.durableEndOffset)) return 0;
    if (to === 0 ? bytes >= stepBytes : next >= to) return next;
    try {
      const read = await log.read({ from: next as Offset, upTo, maxBytes: pieceBytes, fromDisk: true });
      bytes += read.bytes.length;
      read.lease?.release();
      // The log was truncated and has grown again, so a frame now extends past `upTo`.
      if (read.nextOffset === next) return 0;
      next = read.nextOffset;
    } catch (error) {
      if (error instanceof DamagedRangeError) next = error.resumeOffset;
      else if (!isDomainError(error) || error.code !== 'OFFSET_OUT_OF_RANGE') throw error;
    }
  }
}
