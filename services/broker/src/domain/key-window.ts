/** The newest offset of each key in a range of a log. Invariant: every record that was written in [from, to) has been added. */
import type { UnchangedKeys } from '@fleetmq/shared';

/** The memory of an entry, without its key. */
const entryBytes = 80;

export class KeyWindow {
  from: number;
  to: number;
  /** The window is never extended to before this offset, so no record is read twice. */
  floor = 0;
  bytes = 0;
  readonly #offsets = new Map<string, number>();

  constructor(offset: number) {
    this.from = offset;
    this.to = offset;
  }

  /** The caller extends the range once it has added all of its records. */
  add(key: string, offset: number): void {
    const known = this.#offsets.get(key);
    if (known === undefined) this.bytes += entryBytes + key.length;
    if (offset > (known ?? -1)) this.#offsets.set(key, offset);
  }

  /** Returns the offset of the newest record that violates the condition, whose offset must be in the window. */
  conflictOf({ offset, keys }: UnchangedKeys): number | undefined {
    const newest = Math.max(...keys.map((key) => this.#offsets.get(key) ?? -1));
    return newest >= offset ? newest : undefined;
  }

  raiseFloor(offset: number): void {
    this.floor = Math.max(this.floor, offset);
    this.from = Math.max(this.from, offset);
    this.to = Math.max(this.to, offset);
  }

  /** Forgets the older keys if they take more than `bytesMax`, until half of that is free. */
  shrink(bytesMax: number): void {
    if (this.bytes <= bytesMax) return;
    const offsets = Float64Array.from(this.#offsets.values()).sort();
    this.raiseFloor((offsets[Math.floor(offsets.length * (1 - bytesMax / 2 / this.bytes))] as number) + 1);
    for (const [key, offset] of this.#offsets) {
      if (offset < this.floor && this.#offsets.delete(key)) this.bytes -= entryBytes + key.length;
    }
  }
}
