/** The life cycle of a client that is restarted repeatedly: it leaves, is killed or is paused, and then comes back. */

import { exponential } from '@fleetmq/faults/harness';
import type { Random } from '@fleetmq/shared';
import { SimProcess } from '../../process.ts';
import type { FleetWorld } from '../world.ts';

/** The mean time until an incarnation leaves, is killed or is paused. */
const lastsMs = 15_000;

export interface LivesOptions {
  readonly random: Random;
  /** The prefix of the counter names. */
  readonly kind: string;
  readonly awayMaxMs: number;
  /** Starts the next incarnation. */
  readonly start: () => void;
  /** Whether a paused incarnation may be replaced before it resumes. */
  readonly hasDoubles: boolean;
  /** No incarnation is killed or paused. Default false. */
  readonly onlyLeaves?: boolean;
}

/** The handle through which faults act on one incarnation. */
export interface Life {
  readonly process: SimProcess;
  /** Asks it to leave cleanly. It calls `later` once it has left. */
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
  /** `waiting` means that the next incarnation is due, but `close` has suspended restarts. */
  #next: 'none' | 'due' | 'waiting' = 'none';
  #isClosed = false;
  readonly #crashed = new WeakSet<Life>();

  constructor(world: FleetWorld, options: LivesOptions) {
    this.#world = world;
    this.#options = options;
  }

  newProcess(name: string): SimProcess {
    this.#newest = new SimProcess({ name, time: this.#world.scheduler.time });
    return this.#newest;
  }

  /** Whether no later incarnation has replaced this process. */
  isNewest(process: SimProcess): boolean {
    return process === this.#newest;
  }

  /** Stops injecting faults. */
  rest(): void {
    this.#isCalm = true;
  }

  /** Call this when an incarnation starts. */
  befall(life: Life): void {
    const { scheduler, counts, network, seed } = this.#world;
    const { random, kind, hasDoubles, onlyLeaves } = this.#options;
    const { process } = life;
    this.#current = life;
    scheduler.time.after(exponential(random, lastsMs), () => {
      if (this.#isCalm || this.#crashed.has(life)) return;
      const fate = random.next();
      if (onlyLeaves || fate < 0.3) {
        counts.add(`${kind} that leave`);
        life.leave();
      } else if (fate < 0.6) {
        counts.add(`${kind} killed`);
        this.#kill(life);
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

  /** Kills this process now, unless it has already been killed or replaced. */
  crash(process: SimProcess): void {
    const life = this.#current;
    if (life?.process !== process) return;
    this.#world.counts.add(`${this.#options.kind} crashed`);
    this.#crashed.add(life);
    this.#kill(life);
  }

  /** Called when an incarnation exits on its own. Schedules the next one, unless that has already started. */
  ended(process: SimProcess): void {
    if (this.isNewest(process)) this.later();
  }

  /** Starts the next incarnation after a random delay. */
  later(): void {
    const { random, awayMaxMs } = this.#options;
    if (this.#next !== 'none') return;
    this.#next = 'due';
    this.#world.scheduler.time.after(random.next() * awayMaxMs, () => {
      if (this.#isClosed) this.#next = 'waiting';
      else this.#begin();
    });
  }

  /** Asks the current incarnation to leave cleanly, and suspends restarts until `open` is called. */
  close(): void {
    this.#isClosed = true;
    this.#current?.leave();
  }

  open(): void {
    this.#isClosed = false;
    if (this.#next === 'waiting') this.#begin();
  }

  #kill(life: Life): void {
    life.end();
    life.process.kill();
    this.#current = undefined;
    this.#world.network.ended(life.process, this.#options.random.next() < 0.5);
    this.later();
  }

  #begin(): void {
    this.#next = 'none';
    this.#options.start();
  }
}
