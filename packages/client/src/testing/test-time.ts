/** A fake clock and timers that advance only when a test calls `pass`. */
import { setImmediate as turn } from 'node:timers/promises';
import { seededRandom, type Timer } from '@fleetmq/shared';
import type { ClientPorts } from '../rpc/ports.ts';

interface Due {
  atMs: number;
  readonly periodMs: number | undefined;
  readonly run: () => void;
}

export class TestTime implements ClientPorts {
  #nowMs = 0;
  readonly #due = new Set<Due>();
  readonly random = seededRandom(1);
  readonly clock = { monotonicMs: (): number => this.#nowMs, wallMs: (): number => this.#nowMs };
  readonly timers = {
    after: (delayMs: number, run: () => void): Timer =>
      this.#add({ atMs: this.#nowMs + delayMs, periodMs: undefined, run }),
    every: (periodMs: number, run: () => void): Timer => this.#add({ atMs: this.#nowMs + periodMs, periodMs, run }),
  };

  /** Advances time, and runs the due timers in order. Each timer's microtasks finish before the next one fires. */
  async pass(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms;
    for (;;) {
      await turn();
      const next = [...this.#due].sort((a, b) => a.atMs - b.atMs)[0];
      if (next === undefined || next.atMs > endMs) break;
      this.#nowMs = next.atMs;
      if (next.periodMs === undefined) this.#due.delete(next);
      else next.atMs += next.periodMs;
      next.run();
    }
    this.#nowMs = endMs;
  }

  #add(due: Due): Timer {
    this.#due.add(due);
    return { cancel: () => void this.#due.delete(due) };
  }
}
