/**
 * Applies a log's erasure markers to what consumers read, until the log itself has lost the records. Readers get the frames
 * that the log will have then. Replication and the backup need the stored bytes, and must not come through here.
 */
import type { PartitionLog, ReadAnswer } from '@fleetmq/log';
import { type FrameMeans, type MarkerSet, openFrame, thinFrame } from '@fleetmq/log';
import { FrameCursor } from '@fleetmq/record';
import { concatBytes, isDomainError, nextSlice, StepMeter } from '@fleetmq/shared';
import type { Replica } from '../partitions/replica.ts';

type Pending = NonNullable<PartitionLog['erasures']>['pending'];

/** Whether a marker that the log has not applied may follow this offset. */
export function mayHaveErased({ config }: Replica, { erasures }: PartitionLog, from: number): boolean {
  if (config.isErasable !== true || erasures === undefined) return false;
  return Math.max(from, erasures.completeTo) < erasures.markersEnd;
}

/** Call this before the read, because a pass that ends meanwhile no longer knows what the read's bytes have. */
export async function pendingErasures(replica: Replica, from: number): Promise<Pending | undefined> {
  const log = replica.openLog();
  const pending = mayHaveErased(replica, log, from) ? log.erasures?.pending : undefined;
  try {
    await pending?.load(log, from, replica.state.highWatermark);
    return pending;
  } catch (error) {
    if (!isDomainError(error)) throw error;
    replica.onReadFailure(error);
    throw replica.errorForReaders(error);
  }
}

/** Returns the number of committed erasure markers from this offset on. It may be too low, but never too high. */
export async function countMarkers(replica: Replica, from: number): Promise<number> {
  const counts = replica.config.isErasable ? replica.log?.erasures?.counts : undefined;
  if (counts === undefined) return 0;
  const { end } = counts;
  const appliedCount = counts.countFrom(from);
  const pending = await pendingErasures(replica, from);
  const { highWatermark } = replica.state;
  const pendingCount = pending?.markers.count(Math.max(from, end), highWatermark) ?? 0;
  return Math.min(appliedCount + pendingCount, Math.max(0, highWatermark - from));
}

/** A batch that cannot be rewritten stays as it is, as in the log, where a condition reports it. */
export async function withoutErased<Read extends ReadAnswer>(
  read: Read,
  erased: MarkerSet,
  means: FrameMeans,
): Promise<Read> {
  if (!erased.mayHave(read.baseOffset, read.nextOffset)) return read;
  const frames: Uint8Array[] = [];
  const meter = new StepMeter();
  let hasChanged = false;
  for (const cursor = new FrameCursor(read.bytes); cursor.next() === 'frame';) {
    const { recordCount, baseOffset, endOffset } = cursor.trailer;
    const mayHave = recordCount > 0 && erased.mayHave(baseOffset, endOffset);
    const batch = mayHave ? await openFrame(cursor, means.codecs) : undefined;
    const thinned = batch && (await thinFrame(cursor, batch, (record) => erased.has(record), means)).frame;
    hasChanged ||= thinned !== undefined;
    frames.push(thinned ?? read.bytes.subarray(cursor.start, cursor.end));
    if (meter.add(cursor.end - cursor.start)) await nextSlice(means.timers);
  }
  if (!hasChanged) return read;
  const bytes = concatBytes(frames);
  read.lease?.release();
  return { ...read, bytes, lease: undefined };
}
