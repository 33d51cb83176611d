/**
 * Postpones the offloading of small amounts, because an object costs five requests whatever its size. Otherwise
 * tiny segments or a tiny local retention would cost every partition an object in every round of the backup.
 *
 * It never makes records leave earlier, and postpones less than one object's worth of sealed segments.
 */
import { countExpired, type PartitionLog } from '@fleetmq/log';
import type { Clock } from '@fleetmq/shared';
import { smallObjectBytes } from '../../domain/backup/position.ts';
import type { LogAge } from '../maintenance/log-ages.ts';

export interface OffloadPaceOptions {
  readonly objectBytes: number;
  /** The backup's interval. Default: 0, with which nothing waits. */
  readonly intervalMs?: number;
  readonly clock: Clock;
}

export interface Backlog {
  readonly segments: ReturnType<PartitionLog['segmentAges']>;
  /** The first offset that is not in the store. */
  readonly from: number;
  readonly age: LogAge;
  readonly retention: Parameters<typeof countExpired>[2];
}

/** The pause between a partition's small objects doubles up to this many intervals. */
const intervalsMax = 30;

export class OffloadPace {
  readonly #options: OffloadPaceOptions;
  /** Offloading takes several rounds, during which the decision must hold. */
  #admittedEnd = 0;
  #smallAtMs = Number.NEGATIVE_INFINITY;
  #pauseMs = 0;

  constructor(options: OffloadPaceOptions) {
    this.#options = options;
  }

  /** Returns the offset up to which records leave now, if those before `expiredEnd` exceed the local retention. */
  async admit(expiredEnd: number, backlog: Backlog): Promise<number> {
    const { objectBytes } = this.#options;
    const { segments, from } = backlog;
    const start = Math.max(from, this.#admittedEnd);
    if (expiredEnd <= start) return expiredEnd;
    const activeStart = segments.at(-1)?.baseOffset ?? 0;
    const bytesBefore = (end: number): number =>
      segments.reduce((sum, { endOffset, size }) => sum + (endOffset > start && endOffset <= end ? size : 0), 0);
    // The active segment waits for a pause in the writes, since it would be due again with each.
    const sealedEnd = Math.min(expiredEnd, activeStart);
    if (bytesBefore(sealedEnd) >= objectBytes) this.#admittedEnd = sealedEnd;
    const end = Math.min(expiredEnd, await expiredOrQuiet(backlog, this.#pauseMaxMs));
    // The size of an active segment that was admitted before says nothing about what has been added.
    const bytes = bytesBefore(activeStart < start ? Math.min(end, activeStart) : end);
    const isLarge = bytes >= Math.min(smallObjectBytes, objectBytes / 2);
    if (end > Math.max(from, this.#admittedEnd) && (isLarge || this.#takeTurn())) this.#admittedEnd = end;
    return this.#admittedEnd;
  }

  #takeTurn(): boolean {
    const { clock, intervalMs = 0 } = this.#options;
    const [nowMs, pauseMaxMs] = [clock.monotonicMs(), this.#pauseMaxMs];
    if (nowMs < this.#smallAtMs + this.#pauseMs) return false;
    const hasRested = nowMs >= this.#smallAtMs + 2 * pauseMaxMs;
    this.#pauseMs = hasRested ? intervalMs : Math.min(pauseMaxMs, 2 * this.#pauseMs);
    this.#smallAtMs = nowMs;
    return true;
  }

  get #pauseMaxMs(): number {
    return intervalsMax * (this.#options.intervalMs ?? 0);
  }
}

/** Returns the end of the segments that exceed the retention, or have had no append for `quietMs`. */
async function expiredOrQuiet({ segments, from, age, retention }: Backlog, quietMs: number): Promise<number> {
  const limits = { ...retention, retentionMs: Math.min(retention.retentionMs, quietMs) };
  return segments[(await countExpired(segments, { ...age, startOffset: from }, limits)) - 1]?.endOffset ?? 0;
}
