/**
 * Checks the "tables" scenario (P27). A counter's value is the list of its increments, so that a lost one and a
 * repeated one cannot cancel out.
 */
import type { DomainError } from '@fleetmq/shared';
import type { FleetWorld } from '../world.ts';

export type Counter = readonly number[];

export class CounterLedger {
  readonly #world: FleetWorld;
  /** The partitions whose committed records a disk has destroyed. Nothing is judged once there is one. */
  readonly #lost: ReadonlySet<string>;
  /** By increment: its counter, and its index in the value that `update` returned. */
  readonly #confirmed = new Map<number, { readonly key: string; readonly index: number }>();
  readonly #refused = new Set<number>();
  #started = 0;

  constructor(world: FleetWorld, lost: ReadonlySet<string>) {
    this.#world = world;
    this.#lost = lost;
  }

  /** Returns a new increment. */
  start(): number {
    return this.#started++;
  }

  confirmed(increment: number, key: string, counter: Counter, readBack: Counter | undefined): void {
    this.#world.counts.add('updates: confirmed');
    this.#confirmed.set(increment, { key, index: counter.length - 1 });
    this.#judgeRepeats(key, counter);
    if (!readBack?.includes(increment)) this.fail('no update is lost', `its own table lacks ${increment} of ${key}`);
  }

  failed(increment: number, { code, outcomeUnknown }: DomainError): void {
    this.#world.counts.add(`updates: ${outcomeUnknown ? 'unknown' : 'refused'} with ${code}`);
    // If the network replays requests, only a conflict says anything about the copies.
    const isBinding = this.#world.seed.doubledRate === 0 || code === 'OFFSET_CONFLICT';
    if (!outcomeUnknown && isBinding) this.#refused.add(increment);
  }

  /** `fresh` was loaded after the last write, and the others have synced since. */
  judge(fresh: ReadonlyMap<string, Counter>, followed: readonly ReadonlyMap<string, Counter>[]): void {
    for (const [key, counter] of fresh) {
      this.#judgeRepeats(key, counter);
      const refused = counter.find((increment) => this.#refused.has(increment));
      if (refused !== undefined) this.fail('a refused update is never applied', `${key} has ${refused}`);
    }
    for (const [increment, { key, index }] of this.#confirmed) {
      if (fresh.get(key)?.[index] !== increment)
        this.fail('no update is lost', `${key} lacks ${increment} at ${index}`);
    }
    for (const table of followed) {
      const key = [...fresh.keys(), ...table.keys()].find((each) => `${table.get(each)}` !== `${fresh.get(each)}`);
      if (key !== undefined) this.fail('all tables agree', `${key} is [${table.get(key)}], not [${fresh.get(key)}]`);
    }
  }

  fail(check: string, detail: string): void {
    if (this.#lost.size === 0) this.#world.fail('safety', check, detail);
  }

  #judgeRepeats(key: string, counter: Counter): void {
    const repeated = counter.find((increment, index) => counter.indexOf(increment) !== index);
    if (repeated !== undefined) this.fail('no update is applied twice', `${key} has ${repeated} twice`);
  }
}
