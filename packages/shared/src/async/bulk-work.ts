/**
 * How work that can take longer than a millisecond shares the event loop. A pure core writes it as `Steps`, which a shell
 * runs with `inSlices`. A loop that also waits for I/O calls `nextSlice` before each piece of work instead.
 *
 * Anything may change between two steps, so steps must own or retain the memory that they read, and must not keep a
 * shared scratch buffer across a `yield`.
 */
import type { Timers } from '../ports/ports.ts';

/** A computation that yields wherever it may be interrupted. Small work must finish without yielding. */
export type Steps<Result> = Generator<void, Result, void>;

/** Returns undefined if bulk work may continue now, and otherwise resolves when it may. Without timers, it never waits. */
export function nextSlice(timers: Timers | undefined): Promise<void> | undefined {
  if (timers === undefined) return undefined;
  if (timers.slice !== undefined) return timers.slice();
  return new Promise((resolve) => timers.after(0, resolve));
}

/** Runs the first step at once, so that small work costs no promise, and the others as bulk work. Without timers, all run at once. */
export function inSlices<Result>(timers: Timers | undefined, steps: Steps<Result>): Result | Promise<Result> {
  if (timers === undefined) return atOnce(steps);
  const first = steps.next();
  return first.done ? first.value : finishInSlices(timers, steps);
}

export function atOnce<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

async function finishInSlices<Result>(timers: Timers, steps: Steps<Result>): Promise<Result> {
  for (;;) {
    const waiting = nextSlice(timers);
    if (waiting !== undefined) await waiting;
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** Divides work into steps of about a quarter of a millisecond. It counts, because a clock costs as much as a record. */
export class StepMeter {
  readonly #itemsMax: number;
  readonly #bytesMax: number;
  #items = 0;
  #bytes = 0;

  /** The defaults suit a loop that creates a few objects for each record, and copies its bytes. */
  constructor(itemsMax = 128, bytesMax: number = 128 * 1024) {
    this.#itemsMax = itemsMax;
    this.#bytesMax = bytesMax;
  }

  /** Counts an item, and returns true if it ends a step. */
  add(bytes = 0): boolean {
    this.#items++;
    this.#bytes += bytes;
    if (this.#items < this.#itemsMax && this.#bytes < this.#bytesMax) return false;
    this.#items = 0;
    this.#bytes = 0;
    return true;
  }
}
