/**
 * The ten topic names that all clients currently use. A name that has seen enough operations is retired, to be read at
 * the end, and replaced, so that each name's history stays short enough to check.
 */
import type { Random } from '@fleetmq/shared';

const slots = 10;
const operationsMax = 800;
/** Operations with an unknown outcome make every later response ambiguous. */
const unknownMax = 25;

interface Used {
  readonly name: string;
  operations: number;
  unknown: number;
}

export class TopicNames {
  readonly #used: Used[] = Array.from({ length: slots }, (_, slot) => ({
    name: `t${slot}-1`,
    operations: 0,
    unknown: 0,
  }));
  /** Every name that was ever given out. */
  readonly all: string[] = this.#used.map(({ name }) => name);
  #next = 2;

  pick(random: Random): string {
    const slot = Math.floor(random.next() * slots);
    const used = this.#used[slot] as Used;
    if (used.operations++ < operationsMax && used.unknown < unknownMax) return used.name;
    const name = this.add(`t${slot}-${this.#next++}`);
    this.#used[slot] = { name, operations: 1, unknown: 0 };
    return name;
  }

  /** Registers a name without adding it to the rotation. */
  add(name: string): string {
    this.all.push(name);
    return name;
  }

  noteUnknown(name: string): void {
    const used = this.#used.find((each) => each.name === name);
    if (used !== undefined) used.unknown++;
  }
}
