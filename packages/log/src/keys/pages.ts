/**
 * The pages of a run's B-trees (packages/log/README.md, "The key index"). Whatever refers to a page holds its
 * checksum, so a page is verified without reading anything but its ancestors.
 */
import { assert, type Checksum, WireReader, WireWriter, writeVarint } from '@fleetmq/shared';
import { storedKeyBytesMax } from './key-ranges.ts';

export interface PageRef {
  /** 0 for a leaf. */
  readonly height: number;
  readonly position: number;
  readonly length: number;
  readonly crc: number;
  /** The extremes of the entries below the page, all inclusive. */
  readonly firstKey: Uint8Array;
  readonly lastKey: Uint8Array;
  readonly minOffset: number;
  readonly maxOffset: number;
}

export function writeRef(writer: WireWriter, ref: PageRef): void {
  writer.varint(ref.height).varint(ref.position).varint(ref.length).fixed32(ref.crc);
  writer.varint(ref.firstKey.length).raw(ref.firstKey).varint(ref.lastKey.length).raw(ref.lastKey);
  writer.varint(ref.minOffset).varint(ref.maxOffset);
}

export function readRef(reader: WireReader): PageRef {
  return {
    height: reader.varint(),
    position: reader.varint(),
    length: reader.varint(),
    crc: reader.fixed32(),
    firstKey: reader.view(),
    lastKey: reader.view(),
    minOffset: reader.varint(),
    maxOffset: reader.varint(),
  };
}

export function readChildren(page: Uint8Array): PageRef[] {
  const children: PageRef[] = [];
  for (const reader = new WireReader(page); !reader.done;) children.push(readRef(reader));
  return children;
}

/** One entry. It is overwritten with the next one, so that building, merging and searching allocate nothing per entry. */
export class Entry {
  readonly key: Uint8Array = new Uint8Array(storedKeyBytesMax);
  keyLength = 0;
  offset = 0;
  /** The payload is `bytes[payloadStart, payloadEnd)`. */
  bytes: Uint8Array = this.key;
  payloadStart = 0;
  payloadEnd = 0;
  #reader = new WireReader(this.key, 0, 0);

  get payload(): WireReader {
    return new WireReader(this.bytes, this.payloadStart, this.payloadEnd);
  }

  /** Moves to before the first entry of a verified leaf. */
  open(leaf: Uint8Array): this {
    this.bytes = leaf;
    this.#reader = new WireReader(leaf);
    return this;
  }

  /** Returns false at the end of the leaf. */
  next(): boolean {
    const reader = this.#reader;
    if (reader.done) return false;
    const { key, bytes } = this;
    const shared = reader.varint();
    this.keyLength = shared + reader.varint();
    for (let at = shared; at < this.keyLength; at++) key[at] = bytes[reader.position++] as number;
    this.offset = reader.varint();
    const payloadLength = reader.varint();
    this.payloadStart = reader.position;
    this.payloadEnd = reader.position + payloadLength;
    reader.position = this.payloadEnd;
    return true;
  }
}

/** With long keys, an inner page grows instead of making the tree deep. */
const childrenMin = 8;
/** The size of an entry without its key. */
const entryOverheadMax = 64;

/** Writes trees one after another, bottom-up, from entries in the order of key and offset. */
export class TreeWriter {
  readonly #checksum: Checksum;
  readonly #pageBytes: number;
  readonly #leaf: Uint8Array;
  readonly #lastKey = new Uint8Array(storedKeyBytesMax);
  #lastKeyLength = 0;
  #firstKey: Uint8Array = this.#lastKey;
  #leafLength = 0;
  #minOffset = 0;
  #maxOffset = 0;
  /** The unfinished inner page above each height. */
  #parents: { readonly children: PageRef[]; readonly writer: WireWriter }[] = [];
  #output = new WireWriter();
  #takenBytes = 0;

  constructor(checksum: Checksum, pageBytes: number) {
    this.#checksum = checksum;
    this.#pageBytes = pageBytes;
    this.#leaf = new Uint8Array(pageBytes + storedKeyBytesMax + entryOverheadMax);
  }

  get pendingBytes(): number {
    return this.#output.length;
  }

  add({ key, keyLength, offset, bytes, payloadStart, payloadEnd }: Entry): void {
    const leaf = this.#leaf;
    const lastKey = this.#lastKey;
    if (this.#leafLength === 0) {
      this.#firstKey = key.slice(0, keyLength);
      this.#lastKeyLength = 0;
      this.#minOffset = offset;
      this.#maxOffset = offset;
    }
    const sharedMax = Math.min(keyLength, this.#lastKeyLength);
    let shared = 0;
    while (shared < sharedMax && key[shared] === lastKey[shared]) shared++;
    const isAfter = shared < sharedMax ? (key[shared] as number) > (lastKey[shared] as number) : undefined;
    assert(isAfter ?? keyLength >= this.#lastKeyLength, 'index entries must be sorted by key');
    let end = writeVarint(leaf, writeVarint(leaf, this.#leafLength, shared), keyLength - shared);
    for (let at = shared; at < keyLength; at++) {
      lastKey[at] = key[at] as number;
      leaf[end++] = key[at] as number;
    }
    end = writeVarint(leaf, writeVarint(leaf, end, offset), payloadEnd - payloadStart);
    for (let at = payloadStart; at < payloadEnd; at++) leaf[end++] = bytes[at] as number;
    this.#lastKeyLength = keyLength;
    this.#leafLength = end;
    this.#minOffset = Math.min(this.#minOffset, offset);
    this.#maxOffset = Math.max(this.#maxOffset, offset);
    if (end >= this.#pageBytes) this.#closeLeaf();
  }

  /** Returns the root, or undefined if the tree has no entries. The next entry begins another tree. */
  endTree(): PageRef | undefined {
    if (this.#leafLength > 0) this.#closeLeaf();
    for (let height = 0; height < this.#parents.length; height++) {
      const children = this.#parents[height]?.children ?? [];
      if (height === this.#parents.length - 1 && children.length === 1) {
        this.#parents = [];
        return children[0];
      }
      if (children.length > 0) this.#closeParent(height);
    }
    return undefined;
  }

  /** Returns the pages that were completed since the last call. */
  take(): Uint8Array {
    const bytes = this.#output.finish();
    this.#takenBytes += bytes.length;
    this.#output = new WireWriter();
    return bytes;
  }

  #closeLeaf(): void {
    const page = this.#leaf.subarray(0, this.#leafLength);
    this.#leafLength = 0;
    this.#emit(page, {
      height: 0,
      firstKey: this.#firstKey,
      lastKey: this.#lastKey.slice(0, this.#lastKeyLength),
      minOffset: this.#minOffset,
      maxOffset: this.#maxOffset,
    });
  }

  #closeParent(height: number): void {
    const parent = this.#parents[height];
    assert(parent !== undefined, 'an inner page must have children');
    const { children, writer } = parent;
    this.#parents[height] = { children: [], writer: new WireWriter() };
    this.#emit(writer.finish(), {
      height: height + 1,
      firstKey: (children[0] as PageRef).firstKey,
      lastKey: (children.at(-1) as PageRef).lastKey,
      minOffset: Math.min(...children.map(({ minOffset }) => minOffset)),
      maxOffset: Math.max(...children.map(({ maxOffset }) => maxOffset)),
    });
  }

  #emit(page: Uint8Array, summary: Omit<PageRef, 'position' | 'length' | 'crc'>): void {
    const position = this.#takenBytes + this.#output.length;
    const ref = { ...summary, position, length: page.length, crc: this.#checksum.crc32(page) };
    this.#output.raw(page);
    const parent = this.#parents[ref.height] ?? { children: [], writer: new WireWriter() };
    this.#parents[ref.height] = parent;
    parent.children.push(ref);
    writeRef(parent.writer, ref);
    if (parent.writer.length >= this.#pageBytes && parent.children.length >= childrenMin) this.#closeParent(ref.height);
  }
}
