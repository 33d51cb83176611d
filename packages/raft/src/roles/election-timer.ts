/** Counts the ticks since a node last had a reason to wait for a leader. Its timeout is random, so that split votes are rare. */
import type { RaftConfig } from '../options.ts';

type TimerOptions = Pick<RaftConfig, 'electionTicks' | 'random'>;

export class ElectionTimer {
  readonly #options: TimerOptions;
  #timeoutTicks = 0;
  #elapsedTicks = 0;

  constructor(options: TimerOptions) {
    this.#options = options;
    this.redraw();
  }

  /** Whether less than the shortest timeout has passed. */
  get isFresh(): boolean {
    return this.#elapsedTicks < this.#options.electionTicks;
  }

  /** Returns whether the timeout has passed, and then starts again. */
  tick(): boolean {
    this.#elapsedTicks++;
    if (this.#elapsedTicks < this.#timeoutTicks) return false;
    this.restart();
    return true;
  }

  restart(): void {
    this.#elapsedTicks = 0;
  }

  /** Restarts with a new timeout. */
  redraw(): void {
    const { electionTicks, random } = this.#options;
    this.#timeoutTicks = electionTicks + Math.floor(random() * electionTicks);
    this.restart();
  }
}
