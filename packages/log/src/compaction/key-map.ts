/**
 * A memory-bounded map of each key's newest offset in a range of the log. Keys are compared in full, never by hash
 * alone, because a collision would delete a live record.
 *
 * It is a chained hash table whose entries are packed into pages. Pages are added as needed and nothing is ever
 * rehashed, so no call takes long. A key whose chain is full goes into an ordinary Map, so keys that were chosen to
 * collide cannot make a lookup slow. So does a key that is too long for an entry.
 */
import { murmur2, viewOf } from '@fleetmq/shared';

/** An entry has the address of the next one in its chain (4 bytes), the offset (8), the key's length (2) and the key. */
const offsetAt = 4;
const lengthAt = 12;
const keyAt = 14;
const keyLengthMax = 0xffff;

/** An address is a page's number, counted from 1, followed by this many bits for the position in that page. */
const pageBits = 18;
const pageBytes = 2 ** pageBits;
const noEntry = 0;
/** Half of what an address can reach, because the caller finishes its batch after the map has become full. */
const addressableBytes = 2 ** 31;

const chainLengthMax = 16;
/** The buckets take at most an eighth of the memory. Even with tiny keys, the average chain then has two entries. */
const bytesPerBucket = 32;

/** The approximate overhead of an entry in the Map, in addition to its key, which may take two bytes per key byte. */
const overflowEntryBytes = 64;
/** Maps each byte to one character, so that different keys are different strings. */
const text = new TextDecoder('latin1');

export class KeyMap {
  readonly #bytesMax: number;
  readonly #bucketCount: number;
  /** The address of each chain's first entry. It is allocated for the first one, because most checks start no pass. */
  #buckets = new Uint32Array(0);
  readonly #pages: DataView[] = [];
  readonly #overflow = new Map<string, number>();
  /** Where the next entry goes in the last page. */
  #position = pageBytes;
  #bytes: number;
  #size = 0;

  /** `keysMax` is the most keys that the caller may note. It only saves a small log from allocating a large table. */
  constructor(bytesMax: number, keysMax: number = Number.POSITIVE_INFINITY) {
    this.#bytesMax = Math.min(bytesMax, addressableBytes);
    this.#bucketCount = Math.max(1, Math.min(keysMax, Math.floor(this.#bytesMax / bytesPerBucket)));
    this.#bytes = this.#bucketCount * Uint32Array.BYTES_PER_ELEMENT;
  }

  get isFull(): boolean {
    return this.#bytes >= this.#bytesMax;
  }

  get size(): number {
    return this.#size + this.#overflow.size;
  }

  /** Records that `key` was written at `offset`, even if the map is full. Offsets must increase from call to call. */
  note(key: Uint8Array, offset: number): void {
    const bucket = this.#bucketOf(key);
    const found = this.#find(bucket, key);
    if (found === 'overflow') {
      const count = this.#overflow.size;
      this.#overflow.set(text.decode(key), offset);
      if (this.#overflow.size > count) this.#bytes += overflowEntryBytes + 2 * key.length;
      return;
    }
    const address = found ?? this.#add(bucket, key);
    this.#pageOf(address).setFloat64(positionOf(address) + offsetAt, offset);
  }

  /** Returns the key's newest offset, or undefined if the key is not in the map. */
  newest(key: Uint8Array): number | undefined {
    const found = this.#find(this.#bucketOf(key), key);
    if (found === 'overflow') return this.#overflow.get(text.decode(key));
    return found === undefined ? undefined : this.#pageOf(found).getFloat64(positionOf(found) + offsetAt);
  }

  /** Frees the memory at once, so that consecutive passes do not add up. The map cannot be used afterward. */
  release(): void {
    for (const { buffer } of [this.#buckets, ...this.#pages]) (buffer as ArrayBuffer).transfer(0);
  }

  /** Uses the high bits, because the partitioner has chosen this log's keys by the remainder of the same hash. */
  #bucketOf(key: Uint8Array): number {
    return Math.floor(((murmur2(key) >>> 0) / 2 ** 32) * this.#bucketCount);
  }

  /** Returns the address of the key's entry. Chains never shrink, so a key that overflows once always does. */
  #find(bucket: number, key: Uint8Array): number | 'overflow' | undefined {
    if (key.length > keyLengthMax) return 'overflow';
    let chainLength = 0;
    for (let address = this.#buckets[bucket] ?? noEntry; address !== noEntry; chainLength++) {
      const page = this.#pageOf(address);
      const position = positionOf(address);
      if (hasKey(page, position, key)) return address;
      address = page.getUint32(position);
    }
    return chainLength < chainLengthMax ? undefined : 'overflow';
  }

  #add(bucket: number, key: Uint8Array): number {
    if (this.#size++ === 0) this.#buckets = new Uint32Array(this.#bucketCount);
    const entryBytes = keyAt + key.length;
    if (this.#position + entryBytes > pageBytes) {
      this.#pages.push(viewOf(new Uint8Array(pageBytes)));
      this.#bytes += pageBytes;
      this.#position = 0;
    }
    const position = this.#position;
    const address = this.#pages.length * pageBytes + position;
    const page = this.#pageOf(address);
    page.setUint32(position, this.#buckets[bucket] as number);
    page.setUint16(position + lengthAt, key.length);
    for (let i = 0; i < key.length; i++) page.setUint8(position + keyAt + i, key[i] as number);
    this.#buckets[bucket] = address;
    this.#position += entryBytes;
    return address;
  }

  #pageOf(address: number): DataView {
    return this.#pages[(address >>> pageBits) - 1] as DataView;
  }
}

function positionOf(address: number): number {
  return address & (pageBytes - 1);
}

/** Compares from the end, because keys often share a prefix. */
function hasKey(page: DataView, position: number, key: Uint8Array): boolean {
  if (page.getUint16(position + lengthAt) !== key.length) return false;
  for (let i = key.length - 1; i >= 0; i--) if (page.getUint8(position + keyAt + i) !== key[i]) return false;
  return true;
}
