/**
 * A map in the order of its entries' last changes, which can hold millions of them. The newest are objects, and the
 * others are packed in their snapshot encoding. Only `recent` shows which are which, so replicas need not agree on that.
 */
import { type WireReader, WireWriter } from '@fleetmq/shared';
import { type EntryCodec, PackedEntries } from './packed-entries.ts';

export class RecencyMap<Key, Value> {
  readonly #codec: EntryCodec<Key, Value>;
  readonly #recentMin: number;
  #recent = new Map<Key, Value>();
  #packed: PackedEntries<Key, Value> | undefined;

  constructor(codec: EntryCodec<Key, Value>, recentMin = 10_000) {
    this.#codec = codec;
    this.#recentMin = recentMin;
  }

  get size(): number {
    return this.#recent.size + (this.#packed?.size ?? 0);
  }

  /** The newest entries, which are all of them unless the map has exceeded `recentMin`. */
  get recent(): ReadonlyMap<Key, Value> {
    return this.#recent;
  }

  get(key: Key): Value | undefined {
    return this.#recent.get(key) ?? this.#packed?.get(key);
  }

  /** Makes this the newest entry. */
  set(key: Key, value: Value): void {
    // Deleting a map's only entry would make V8 reallocate its table.
    if (this.size > 1 || this.#packed !== undefined) this.delete(key);
    this.#recent.set(key, value);
    if (this.#recent.size > 1.1 * this.#recentMin) this.#packOldest();
  }

  delete(key: Key): boolean {
    const wasPresent = this.#recent.delete(key) || this.#packed?.delete(key) === true;
    if (this.#packed?.size === 0) this.#packed = undefined;
    return wasPresent;
  }

  clear(): void {
    this.#recent.clear();
    this.#packed = undefined;
  }

  /** Starts with the oldest. Entries may be deleted during the iteration, but not set. */
  entries(): IterableIterator<[Key, Value]> {
    return this.#packed === undefined ? this.#recent.entries() : concat(this.#packed.entries(), this.#recent);
  }

  replaceWith(other: RecencyMap<Key, Value>): void {
    this.#recent = new Map(other.#recent);
    this.#packed = other.#packed?.copy();
  }

  /** Writes the count and the entries. */
  write(writer: WireWriter): void {
    writer.varint(this.size);
    this.#packed?.write(writer);
    for (const [key, value] of this.#recent) this.#codec.write(writer, key, value);
  }

  /** Fills an empty map from the output of `write`. */
  read(reader: WireReader, onEntry: (key: Key, value: Value) => void): void {
    const count = reader.varint();
    const bytes = reader.end - reader.position;
    if (count > this.#recentMin) this.#packed = new PackedEntries(this.#codec, Math.min(count, bytes), bytes);
    for (let left = count; left > 0; left--) {
      const start = reader.position;
      const [key, value] = this.#codec.read(reader);
      if (left > this.#recentMin) this.#pack(key, reader.bytes.subarray(start, reader.position));
      else this.#recent.set(key, value);
      onEntry(key, value);
    }
  }

  #packOldest(): void {
    const scratch = new Uint8Array(512);
    for (const [key, value] of this.#recent) {
      if (this.#recent.size <= this.#recentMin) return;
      const writer = new WireWriter(scratch);
      this.#codec.write(writer, key, value);
      this.#pack(key, writer.finish());
      this.#recent.delete(key);
    }
  }

  #pack(key: Key, encoded: Uint8Array): void {
    this.#packed ??= new PackedEntries(this.#codec);
    this.#packed.add(key, encoded);
  }
}

function* concat<Item>(first: Iterable<Item>, second: Iterable<Item>): Generator<Item> {
  yield* first;
  yield* second;
}
