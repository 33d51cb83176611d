/**
 * Encoded map entries in one buffer, in insertion order, with a hash index. They take a fraction of the memory of
 * objects, and the garbage collector never visits them. Keys are compared exactly, so a hash collision costs only time.
 *
 * A key can be in any of a few consecutive slots. If all are taken, it goes into an ordinary Map, so keys that were
 * chosen to collide cannot make a lookup slow.
 */
import { viewOf, WireReader, type WireWriter } from '@fleetmq/shared';

export interface EntryCodec<Key, Value> {
  /** Returns a 32-bit integer. */
  hash(key: Key): number;
  write(writer: WireWriter, key: Key, value: Value): void;
  read(reader: WireReader): [Key, Value];
}

/** An entry's position is that of its encoding, which follows its hash and its length. A deletion negates the length. */
const headerBytes = 8;
const probes = 8;
const freeSlot = 0;

export class PackedEntries<Key, Value> {
  size = 0;
  readonly #codec: EntryCodec<Key, Value>;
  #bytes: Uint8Array;
  #view: DataView;
  #slots: Uint32Array;
  #collided = new Map<Key, number>();
  /** The positions of the first entry and of the next one to be added. */
  #first = headerBytes;
  #next = headerBytes;
  #liveBytes = 0;

  /** Reserves space for `count` entries whose encodings total `bytes`. */
  constructor(codec: EntryCodec<Key, Value>, count = 0, bytes = 0) {
    this.#bytes = new Uint8Array(bytes + count * headerBytes);
    this.#view = viewOf(this.#bytes);
    this.#slots = new Uint32Array(2 * count + probes);
    this.#codec = codec;
  }

  get(key: Key): Value | undefined {
    const position = this.#slots[this.#slotOf(key)] ?? this.#collided.get(key);
    return position === undefined ? undefined : this.#read(position)[1];
  }

  /** Adds an entry whose key is not present. */
  add(key: Key, encoded: Uint8Array): void {
    const isFull = this.#next + encoded.length > this.#bytes.length || 2 * this.size > this.#slots.length;
    const isMostlyDeleted = 4 * (this.#liveBytes + (this.size + 1) * headerBytes) < this.#next;
    if (isFull || isMostlyDeleted) this.#rebuild(encoded.length);
    this.#append(this.#codec.hash(key), encoded);
    this.#liveBytes += encoded.length;
    this.size++;
  }

  delete(key: Key): boolean {
    const slot = this.#slotOf(key);
    const position = this.#slots[slot] ?? this.#collided.get(key);
    if (position === undefined) return false;
    if (!this.#collided.delete(key)) this.#slots[slot] = freeSlot;
    const length = this.#lengthAt(position);
    this.#view.setInt32(position - 4, -length);
    this.#liveBytes -= length;
    this.size--;
    this.#first = this.#skipDeleted(this.#first);
    return true;
  }

  /** Entries may be deleted during the iteration, but not added. */
  *entries(): Generator<[Key, Value]> {
    for (let at = this.#first; at < this.#next; at = this.#after(at)) yield this.#read(at);
  }

  write(writer: WireWriter): void {
    for (let at = this.#first; at < this.#next; at = this.#after(at)) writer.raw(this.#encodedAt(at));
  }

  copy(): PackedEntries<Key, Value> {
    const copy = Object.assign(new PackedEntries(this.#codec), { size: this.size });
    [copy.#first, copy.#next, copy.#liveBytes] = [this.#first, this.#next, this.#liveBytes];
    [copy.#bytes, copy.#slots, copy.#collided] = [this.#bytes.slice(), this.#slots.slice(), new Map(this.#collided)];
    copy.#view = viewOf(copy.#bytes);
    return copy;
  }

  /** Drops the deleted entries, and leaves space for half as many again as remain. */
  #rebuild(extraBytes: number): void {
    const next = new PackedEntries(
      this.#codec,
      Math.ceil(1.5 * this.size) + 1,
      Math.ceil(1.5 * this.#liveBytes) + extraBytes,
    );
    for (let at = this.#first; at < this.#next; at = this.#after(at))
      next.#append(this.#hashAt(at), this.#encodedAt(at));
    [this.#bytes, this.#view, this.#slots, this.#collided] = [next.#bytes, next.#view, next.#slots, next.#collided];
    [this.#first, this.#next] = [next.#first, next.#next];
  }

  #append(hash: number, encoded: Uint8Array): void {
    const position = this.#next;
    this.#view.setInt32(position - headerBytes, hash);
    this.#view.setInt32(position - 4, encoded.length);
    this.#bytes.set(encoded, position);
    this.#next += encoded.length + headerBytes;
    for (let first = this.#firstSlot(hash), slot = first; slot < first + probes; slot++) {
      if (this.#slots[slot] !== freeSlot) continue;
      this.#slots[slot] = position;
      return;
    }
    this.#collided.set(this.#read(position)[0], position);
  }

  /** Returns an index past the end if no slot has the key. */
  #slotOf(key: Key): number {
    const hash = this.#codec.hash(key) | 0;
    for (let first = this.#firstSlot(hash), slot = first; slot < first + probes; slot++) {
      const position = this.#slots[slot] ?? freeSlot;
      if (position !== freeSlot && this.#hashAt(position) === hash && this.#read(position)[0] === key) return slot;
    }
    return this.#slots.length;
  }

  /** Multiplying by the golden ratio spreads consecutive hashes evenly. */
  #firstSlot(hash: number): number {
    return Math.floor(((Math.imul(hash, 0x9e3779b9) >>> 0) / 2 ** 32) * (this.#slots.length - probes));
  }

  #after(position: number): number {
    return this.#skipDeleted(position + Math.abs(this.#lengthAt(position)) + headerBytes);
  }

  #skipDeleted(position: number): number {
    let at = position;
    while (at < this.#next && this.#lengthAt(at) < 0) at += headerBytes - this.#lengthAt(at);
    return at;
  }

  #hashAt(position: number): number {
    return this.#view.getInt32(position - headerBytes);
  }

  #lengthAt(position: number): number {
    return this.#view.getInt32(position - 4);
  }

  #encodedAt(position: number): Uint8Array {
    return this.#bytes.subarray(position, position + this.#lengthAt(position));
  }

  #read(position: number): [Key, Value] {
    return this.#codec.read(new WireReader(this.#bytes, position));
  }
}
