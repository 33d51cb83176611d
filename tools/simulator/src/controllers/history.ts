/**
 * Checks clients' responses in real-time order. A read must cover every write acknowledged before it began (ReadIndex),
 * and every acknowledged write must be in the history.
 */
import type { Reference } from './reference.ts';
import type { World } from './world.ts';

export class History {
  readonly #world: World;
  readonly #reference: Reference;
  /** The highest version that a write has returned. */
  #answered = 0;

  constructor(world: World, reference: Reference) {
    this.#world = world;
    this.#reference = reference;
  }

  /** Returns the version that a read starting now must cover. */
  begin(): number {
    return this.#answered;
  }

  wrote(version: bigint): void {
    this.#answered = Math.max(this.#answered, Number(version));
    if (Number(version) > this.#reference.appliedIndex) {
      this.#fail('an acknowledged write is committed', `version ${version} after ${this.#reference.appliedIndex}`);
    }
  }

  /** Records that a unique value was set and acknowledged at this version. */
  wroteSetting(value: string, version: bigint): void {
    this.wrote(version);
    const index = this.#reference.indexOfSetting(value);
    if (index === undefined || index > Number(version)) {
      this.#fail('an acknowledged write is committed', `value ${value}, acknowledged at ${version}, is at ${index}`);
    }
  }

  read(begin: number, version: bigint, what: string): void {
    this.#world.counts.add('linearizable reads');
    if (Number(version) < begin) {
      this.#fail(
        'a read covers every write before it',
        `${what} returned version ${version}, but ${begin} had already been returned`,
      );
    }
  }

  #fail(name: string, text: string): void {
    this.#world.fail('safety', name, text);
  }
}
