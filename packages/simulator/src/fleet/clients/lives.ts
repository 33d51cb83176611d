/** The life cycle of a client that is restarted repeatedly: it leaves, is killed or is paused, and then comes back. */
import type { Random } from '@fleetmq/shared';
import { exponential } from '@fleetmq/testkit/harness';
import { SimProcess } from '../../process.ts';
import type { FleetWorld } from '../world.ts';

/** Mean time after which something happens to it. */
const lastsMs = 15_000;

export interface LivesOptions {
  readonly random: Random;
  /** For what is counted. */
  readonly kind: string;
  readonly awayMaxMs: number;
  /** Begins the next life. */
  readonly start: () => void;
  /** Some of those that are paused find somebody else in their place when they go on. */
  readonly hasDoubles: boolean;
}

/** One of them, as far as what happens to it goes. */
export interface Life {
  readonly process: SimProcess;
  /** It is to go in order, and says by `later` when it has. */
  leave(): void;
  /** Its process is about to be killed. */
  end(): void;
}

export class Lives {
  readonly #world: FleetWorld;
  readonly #options: LivesOptions;
  #isCalm = false;
  #newest: SimProcess | undefined;
  #current: Life | undefined;
  /** `waiting`: it would begin now, but nobody may come. */
  #next: 'none' | 'due' | 'waiting' = 'none';
  #isClosed = false;

  constructor(world: FleetWorld, options: LivesOptions) {
    this.#world = world;
    this.#options = options;
  }

  newProcess(name: string): SimProcess {
    this.#newest = new SimProcess({ name, time: this.#world.scheduler.time });
    return this.#newest;
  }

  /** Nobody has come in its place. */
  isNewest(process: SimProcess): boolean {
    return process === this.#newest;
  }

  /** From now on nothing happens to it. */
  rest(): void {
    this.#isCalm = true;
  }

  /** To be called when a life begins. */
  befall(life: Life): void {
    const { scheduler, counts, network, seed } = this.#world;
    const { random, kind, hasDoubles } = this.#options;
    const { process } = life;
    this.#current = life;
    scheduler.time.after(exponential(random, lastsMs), () => {
      if (this.#isCalm) return;
      const fate = random.next();
      if (fate < 0.3) {
        counts.add(`${kind} that leave`);
        life.leave();
      } else if (fate < 0.6) {
        counts.add(`${kind} killed`);
        life.end();
        process.kill();
        this.#current = undefined;
        network.ended(process, random.next() < 0.5);
        this.later();
      } else {
        counts.add(`${kind} paused`);
        process.pause();
        network.paused(process);
        scheduler.time.after(random.next() * 2 * seed.groupSessionMs, () => process.resume());
        if (hasDoubles && random.next() < 0.5) {
          counts.add(`${kind} with a double`);
          this.later();
        } else {
          this.befall(life);
        }
      }
    });
  }

  /** It is over by itself: the next one begins, unless it has. */
  ended(process: SimProcess): void {
    if (this.isNewest(process)) this.later();
  }

  /** The next life begins after a while. */
  later(): void {
    const { random, awayMaxMs } = this.#options;
    if (this.#next !== 'none') return;
    this.#next = 'due';
    this.#world.scheduler.time.after(random.next() * awayMaxMs, () => {
      if (this.#isClosed) this.#next = 'waiting';
      else this.#begin();
    });
  }

  /** Whoever lives is to go in order, and nobody comes before `open`. */
  close(): void {
    this.#isClosed = true;
    this.#current?.leave();
  }

  open(): void {
    this.#isClosed = false;
    if (this.#next === 'waiting') this.#begin();
  }

  #begin(): void {
    this.#next = 'none';
    this.#options.start();
  }
}
