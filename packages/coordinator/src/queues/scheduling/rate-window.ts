/**
 * Counts the attempts that a queue has started within the sliding window of its rate limit. Starts that are close together share
 * a bucket, which has the time of the last of them. That keeps the state small, and never lets too many attempts start.
 *
 * The buckets are stored, so that the limit holds across a failover. Each is a pair of varints: a wall-clock time and a count.
 */
import type { JobTable } from '../storage/job-table.ts';
import { attachmentKind, attachmentWriter } from '../storage/record-codec.ts';
import type { QueueMoment } from '../values.ts';

const bucketsPerWindow = 64;

export class RateWindow {
  readonly #table: JobTable;
  readonly #buckets: { atMs: number; count: number; readonly closesAtMs: number }[] = [];
  #slot: number | undefined;

  constructor(table: JobTable) {
    this.#table = table;
    for (const { slot, reader } of table.take(attachmentKind.rate)) {
      this.#slot = slot;
      while (!reader.done) this.#buckets.push({ atMs: reader.varint(), count: reader.varint(), closesAtMs: 0 });
    }
  }

  /** Returns how many attempts may start now. */
  allowance({ wallMs, settings: { rateLimit } }: QueueMoment): number {
    if (rateLimit === undefined) return Number.POSITIVE_INFINITY;
    const buckets = this.#buckets;
    // A bucket from a clock that was ahead would otherwise stop the queue until that time has come.
    for (const bucket of buckets) bucket.atMs = Math.min(bucket.atMs, wallMs);
    while ((buckets[0]?.atMs ?? wallMs) + rateLimit.perMs < wallMs) buckets.shift();
    return Math.max(
      0,
      buckets.reduce((left, { count }) => left - count, rateLimit.max),
    );
  }

  /** Returns when another attempt may start if the limit has been reached, and otherwise infinity. */
  reopensAtMs(moment: QueueMoment): number {
    if (this.allowance(moment) > 0) return Number.POSITIVE_INFINITY;
    return (this.#buckets[0]?.atMs ?? 0) + (moment.settings.rateLimit?.perMs ?? 0) + 1;
  }

  /**
   * Moves the newest bucket to the time when its jobs were sent. After a slow commit, they would otherwise start too close to
   * those of the next window.
   */
  onDelivered(wallMs: number): void {
    const last = this.#buckets.at(-1);
    if (last !== undefined) last.atMs = wallMs;
  }

  record(count: number, { wallMs, settings: { rateLimit } }: QueueMoment): void {
    if (rateLimit === undefined || count === 0) return;
    const closesAtMs = wallMs + rateLimit.perMs / bucketsPerWindow;
    const last = this.#buckets.at(-1);
    if (last === undefined || wallMs >= last.closesAtMs || last.closesAtMs > closesAtMs)
      this.#buckets.push({ atMs: wallMs, count, closesAtMs });
    else [last.atMs, last.count] = [wallMs, last.count + count];
    this.#slot ??= this.#table.newSlot();
    this.#table.attach(this.#slot, () => {
      const writer = attachmentWriter(attachmentKind.rate);
      for (const bucket of this.#buckets) writer.varint(bucket.atMs).varint(bucket.count);
      return writer.finish();
    });
  }
}
