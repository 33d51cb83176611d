/**
 * Decides how much of one remote log `retention.ms` and `retention.bytes` delete, by the rules for segments. It remembers
 * the oldest object, so it uses the store only once that has expired.
 */
import { countExpired, type PartitionLog } from '@fleetmq/log';
import { noRemoteLog } from '@fleetmq/metadata';
import type { Semaphore } from '@fleetmq/shared';
import type { RemoteName } from '../../domain/tiering/names.ts';
import type { LogAge } from '../maintenance/log-ages.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Archive } from '../store/archive.ts';
import { remoteSpans } from '../store/remote-objects.ts';

interface RetentionPorts {
  readonly backup: { archive(): Archive };
  readonly workers: Semaphore;
  readonly signal: AbortSignal;
}

type Extent = Pick<RemoteName, 'endOffset' | 'startBytes' | 'endBytes' | 'lastAppendMs'>;

interface Start {
  readonly offset: number;
  readonly bytes: number;
}

/** Missing objects may be put back, and must then expire too. */
const holeValidMs = 3_600_000;

export class RemoteRetention {
  /** The result of the last listing, and the first object that it kept. That is undefined if all up to `endOffset` are missing. */
  #last:
    | (Start & { readonly oldest: Extent | undefined; readonly endOffset: number; readonly untilMs: number })
    | undefined;

  /** Returns the remote log's new `startOffset` and `startBytes`. */
  async newStart(replica: Replica, age: LogAge, { backup, workers, signal }: RetentionPorts): Promise<Start> {
    const { remote = noRemoteLog } = replica;
    const log = replica.openLog();
    const totalBytes = remote.endBytes + bytesFrom(log, remote.endOffset);
    const isExpired = async (extent: Extent): Promise<boolean> => {
      const own = { size: extent.endBytes - extent.startBytes, endOffset: extent.endOffset, times: async () => extent };
      const rest = { ...own, size: totalBytes - extent.endBytes, endOffset: Number.POSITIVE_INFINITY };
      return (await countExpired([own, rest], { ...age, startOffset: remote.startOffset }, log.config)) > 0;
    };
    const whole = { ...remote, lastAppendMs: await laterAppendMs(log, remote.endOffset) };
    if (await isExpired(whole)) return { offset: remote.endOffset, bytes: remote.endBytes };
    let start = { offset: remote.startOffset, bytes: remote.startBytes };
    const last = this.#last;
    if (last?.offset === start.offset && last.bytes <= start.bytes && age.nowMs < last.untilMs) {
      if (last.oldest ? !(await isExpired(last.oldest)) : last.endOffset === remote.endOffset) return start;
    }
    return workers.run(async () => {
      let [oldest, hasHole]: [Extent | undefined, boolean] = [undefined, false];
      for await (const { chunk, endOffset } of remoteSpans(backup.archive(), replica, start.offset, signal)) {
        // A missing object may be put back, so its offsets expire only with the next one.
        if (chunk === undefined) hasHole = true;
        else if (await isExpired(chunk)) [start, hasHole] = [{ offset: endOffset, bytes: chunk.endBytes }, false];
        else {
          oldest = chunk;
          if (!hasHole) start = { ...start, bytes: chunk.startBytes };
          break;
        }
      }
      const untilMs = hasHole ? age.nowMs + holeValidMs : Number.POSITIVE_INFINITY;
      this.#last = { ...start, oldest, endOffset: remote.endOffset, untilMs };
      return start;
    });
  }
}

/** Returns a time by which all records before the offset had been appended, or Infinity if no local record shows one. */
async function laterAppendMs(log: PartitionLog, offset: number): Promise<number> {
  const next = log.segmentAges().find(({ endOffset, size }) => endOffset >= offset && size > 0);
  return (await next?.times())?.lastAppendMs ?? Number.POSITIVE_INFINITY;
}

/** A segment that starts before the offset is left out, because counting its records twice would delete too much. */
function bytesFrom(log: PartitionLog, offset: number): number {
  return log.segmentAges().reduce((sum, { baseOffset, size }) => sum + (baseOffset >= offset ? size : 0), 0);
}
