/** A set of offsets in an array. They arrive nearly in order, so it is sorted only when it is next searched. */
import { firstWhere } from '@fleetmq/shared';

export class OffsetSet {
  #offsets: number[] = [];
  #isSorted = true;

  add(offset: number): void {
    this.#isSorted &&= offset > (this.#offsets.at(-1) ?? -1);
    this.#offsets.push(offset);
  }

  /** `toOffset` is exclusive. */
  count(fromOffset: number, toOffset: number): number {
    if (!this.#isSorted) this.#sort();
    const indexOf = (offset: number): number => firstWhere(this.#offsets, (each) => each >= offset);
    return Math.max(0, indexOf(toOffset) - indexOf(fromOffset));
  }

  #sort(): void {
    const sorted = this.#offsets.sort((left, right) => left - right);
    this.#offsets = sorted.filter((offset, index) => offset !== sorted[index - 1]);
    this.#isSorted = true;
  }
}
