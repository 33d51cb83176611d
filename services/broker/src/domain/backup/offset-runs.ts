/** A set of offsets that is built in ascending order. Its size depends on the number of gaps, and not on that of the offsets. */
import { assert, firstWhere } from '@fleetmq/shared';

export class OffsetRuns {
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];

  /** Adds the offsets from `start` up to `end`, which is exclusive. */
  add(start: number, end: number): void {
    if (start >= end) return;
    const lastEnd = this.#ends.at(-1) ?? -1;
    assert(lastEnd <= start, 'offsets must be added in ascending order');
    if (lastEnd === start) this.#ends.pop();
    else this.#starts.push(start);
    this.#ends.push(end);
  }

  hasAll(start: number, end: number): boolean {
    const run = firstWhere(this.#ends, (runEnd) => runEnd >= end);
    return (this.#starts[run] ?? end) <= start;
  }
}
