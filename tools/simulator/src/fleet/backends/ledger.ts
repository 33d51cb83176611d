/** Judges what the callers of Publish and Pull observe. The topic keeps all records and has no gaps. */
import type { FleetWorld } from '../world.ts';

interface Place {
  readonly partition: number;
  readonly offset: number | bigint;
}

export class MessageLedger {
  readonly #world: FleetWorld;
  /** The partitions whose committed records a disk has destroyed. Nothing is judged once there is one. */
  readonly #lost: ReadonlySet<string>;
  readonly #isOrderly: boolean;
  readonly #places = new Map<string, string>();
  readonly #handled = new Set<string>();
  /** By partition, the offset after the last handled message. */
  readonly #ends = new Map<number, number>();

  constructor(world: FleetWorld, lost: ReadonlySet<string>, isOrderly: boolean) {
    this.#world = world;
    this.#lost = lost;
    this.#isOrderly = isOrderly;
  }

  get unhandledCount(): number {
    return this.#places.size - this.#handled.size;
  }

  stored(text: string, { partition, offset }: Place): void {
    const place = `${partition}:${offset}`;
    const known = this.#places.get(text) ?? place;
    if (known !== place) this.fail('a published message is stored once', `${text} is at ${known} and ${place}`);
    this.#places.set(text, place);
  }

  handled(text: string, place: Place): void {
    const { partition, offset } = place;
    const end = this.#ends.get(partition) ?? 0;
    this.stored(text, place);
    this.#world.counts.add(offset < end ? 'messages: repeated' : 'messages: handled');
    if (offset > end) this.fail('a group skips no message', `${partition}:${offset} is handled before offset ${end}`);
    if (offset < end && this.#isOrderly) this.fail('joining and leaving repeat no message', `${partition}:${offset}`);
    this.#handled.add(text);
    this.#ends.set(partition, Math.max(end, Number(offset) + 1));
  }

  fail(rule: string, detail: string): void {
    if (this.#lost.size === 0) this.#world.fail('safety', rule, detail);
  }
}
