/**
 * Compares the timestamps of clients' records with the broker's clock. A backfill, or one client with a wrong clock, looks the
 * same as a wrong broker at first, so a difference counts only once the broker has refused everything for a while.
 */
import type { ClockReadings } from './produce.ts';

/** A batch may wait this long in a healthy producer. */
const agreementMs = 60_000;
/** The offsets of one wrong clock stay this close together, unlike those of most backfills. */
const spreadMs = 30_000;
const refusingMinMs = 30_000;
const refusalGapMaxMs = 60_000;
const rememberedMs = 300_000;

interface Refusals {
  /** The records' time less the broker's. */
  readonly offsetMs: number;
  readonly sinceMs: number;
  readonly atMs: number;
}

export class RecordTimes {
  #agreedAtMs = Number.NEGATIVE_INFINITY;
  #refused: Refusals | undefined;

  /** Notes a batch's largest timestamp, which is 0 if it has none. `nowMs` is monotonic. */
  onBatch(timestampMs: number, clock: ClockReadings, nowMs: number): void {
    if (timestampMs !== 0 && Math.abs(offsetOf(timestampMs, clock)) <= agreementMs) this.#agreedAtMs = nowMs;
  }

  /** Notes that the batch was refused for its timestamp. */
  onRefused(timestampMs: number, clock: ClockReadings, nowMs: number): void {
    const offsetMs = offsetOf(timestampMs, clock);
    const last = this.#refused;
    const continues =
      last !== undefined && nowMs - last.atMs < refusalGapMaxMs && Math.abs(offsetMs - last.offsetMs) <= spreadMs;
    this.#refused = continues ? { ...last, atMs: nowMs } : { offsetMs, atMs: nowMs, sinceMs: nowMs };
  }

  /** The offset for which batches keep being refused, unless some client agrees with the clock. */
  refusedOffsetMs(nowMs: number): number | undefined {
    if (this.#refused === undefined || nowMs - this.#agreedAtMs < rememberedMs) return undefined;
    const { offsetMs, atMs, sinceMs } = this.#refused;
    return atMs - sinceMs >= refusingMinMs && nowMs - atMs < refusalGapMaxMs ? offsetMs : undefined;
  }
}

function offsetOf(timestampMs: number, { earliestMs, latestMs }: ClockReadings): number {
  return timestampMs - Math.min(Math.max(timestampMs, earliestMs), latestMs);
}
