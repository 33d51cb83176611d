/**
 * Decides which reassignments cannot finish: those that wait for a broker that is down, and those whose remaining bytes have
 * stopped shrinking. A reassignment is judged as a whole, because its partitions take turns under one throttle.
 */
import { addingReplicas, type MetadataImage } from '@fleetmq/metadata';
import type { BrokerId, Finding } from '@fleetmq/shared';
import type { CopiedBytes } from './copy-progress.ts';

interface Sample {
  readonly atMs: number;
  readonly remainingBytes: number;
}

const windowMs = 20_000;
const sampleGapMs = 1_000;

export class StalledReassignments {
  /** By reassignment ID, oldest first. Only the first may be older than the window. */
  #samples = new Map<string, readonly Sample[]>();

  /** Call this every few seconds. `nowMs` is monotonic. */
  findings(image: MetadataImage, progressOf: (reassignmentId: string) => CopiedBytes, nowMs: number): Finding[] {
    const known = this.#samples;
    const findings: Finding[] = [];
    this.#samples = new Map();
    for (const [id, partitions] of Map.groupBy(image.movingPartitions(), ({ move }) => move?.reassignmentId ?? '')) {
      const targets = new Set(partitions.flatMap(addingReplicas));
      const down = [...targets].find((brokerId) => (image.broker(brokerId)?.state ?? 'fenced') === 'fenced');
      if (down !== undefined) {
        findings.push(targetDown(id, down));
        continue;
      }
      const { copiedBytes, totalBytes } = progressOf(id);
      if (totalBytes === 0) continue;
      const latest = { atMs: nowMs, remainingBytes: totalBytes - copiedBytes };
      const samples = withSample(known.get(id) ?? [], latest);
      this.#samples.set(id, samples);
      if (isStalled(samples, latest)) findings.push(notCatchingUp(id, image.reassignment(id)?.bytesPerSecondMax));
    }
    return findings;
  }
}

/** After a gap, as when this controller was paused or did not lead, the samples start again. */
function withSample(samples: readonly Sample[], latest: Sample): readonly Sample[] {
  const gapMs = latest.atMs - (samples.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY);
  if (gapMs < sampleGapMs) return samples;
  if (gapMs > windowMs / 2) return [latest];
  const first = samples.findLastIndex(({ atMs }) => latest.atMs - atMs >= windowMs);
  return [...samples.slice(Math.max(0, first)), latest];
}

/** It compares with the whole older half of the window, so that one burst of writes does not count as a stall. */
function isStalled(samples: readonly Sample[], latest: Sample): boolean {
  const older = samples.filter(({ atMs }) => latest.atMs - atMs >= windowMs / 2);
  const coversWindow = older.some(({ atMs }) => latest.atMs - atMs >= windowMs);
  return coversWindow && older.every(({ remainingBytes }) => remainingBytes <= latest.remainingBytes);
}

function targetDown(id: string, brokerId: BrokerId): Finding {
  return {
    code: 'REASSIGNMENT_STALLED',
    subject: 'cluster',
    key: id,
    message: `reassignment ${id} cannot finish, because its target broker ${brokerId} is down`,
    remedy: `bring broker ${brokerId} back, or cancel the reassignment`,
  };
}

function notCatchingUp(id: string, throttle: number | undefined): Finding {
  const limit = throttle === undefined ? "the brokers' throttle" : `its throttle of ${throttle} bytes per second`;
  const message = `reassignment ${id} is not catching up: the write rate may exceed ${limit}`;
  return { code: 'REASSIGNMENT_STALLED', subject: 'cluster', key: id, message, ageMs: windowMs };
}
