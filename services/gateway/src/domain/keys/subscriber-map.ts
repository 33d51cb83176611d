/** Finds the subscribers of a key with one lookup, and one more for each length of prefix in use, however many there are. */
import type { KeySelection } from '@fleetmq/shared';

export class SubscriberMap<Subscriber extends { readonly selection: KeySelection }> {
  readonly all = new Set<Subscriber>();
  readonly #byKey = new Map<string, Set<Subscriber>>();
  readonly #byPrefix = new Map<string, Set<Subscriber>>();
  readonly #byPrefixLength = new Map<number, Set<Subscriber>>();

  add(subscriber: Subscriber): void {
    this.all.add(subscriber);
    for (const [map, key] of this.#placesOf(subscriber)) map.set(key, (map.get(key) ?? new Set()).add(subscriber));
  }

  delete(subscriber: Subscriber): void {
    this.all.delete(subscriber);
    for (const [map, key] of this.#placesOf(subscriber)) {
      const set = map.get(key);
      if (set?.delete(subscriber) && set.size === 0) map.delete(key);
    }
  }

  /** Visits a subscriber once for each of its keys and prefixes that matches. */
  forEachOf(key: string, visit: (subscriber: Subscriber) => void): void {
    this.#byKey.get(key)?.forEach(visit);
    for (const length of this.#byPrefixLength.keys()) {
      if (length <= key.length) this.#byPrefix.get(key.slice(0, length))?.forEach(visit);
    }
  }

  *#placesOf({ selection }: Subscriber): Generator<[Map<string | number, Set<Subscriber>>, string | number]> {
    for (const key of selection.keys) yield [this.#byKey, key];
    for (const prefix of selection.prefixes) {
      yield [this.#byPrefix, prefix];
      yield [this.#byPrefixLength, prefix.length];
    }
  }
}
