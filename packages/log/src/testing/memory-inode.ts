/** The content of a file on the in-memory disk, both as readers see it and as it would survive a power failure. */
import type { FileStatus } from '@fleetmq/shared';

/** Decides whether an unsynced piece survives. It is called once per piece, in order. */
export type Survives = (piece: { readonly path: string; readonly what: 'data' | 'size' | 'name' }) => boolean;

const pieceBytes = 512;

interface Write {
  readonly position: number;
  readonly bytes: Uint8Array;
}

type Change = Write | { readonly size: number };

let inodeCount = 0;

/**
 * A file's content, independent of its names. Bytes that a reader has seen are never overwritten. A change allocates a
 * new array, unless it is an append that fits in the spare capacity.
 */
export class Inode {
  /** The content as readers see it: the durable bytes plus all changes, including those that a failed sync dropped. */
  content: Uint8Array = new Uint8Array(0);
  durable: Uint8Array = new Uint8Array(0);
  /** The unsynced changes, in order. */
  changes: Change[] = [];
  readonly #number = inodeCount++;
  #changeCount = 0;
  #hasGivenUp = false;
  /** The buffer in which `content` can grow, and how much of it is in use. */
  #room: ArrayBuffer = new ArrayBuffer(0);
  #usedBytes = 0;

  get status(): FileStatus {
    const inode = String(this.#number);
    return { device: '', inode, size: this.content.length, stamp: `${inode} ${this.#changeCount}` };
  }

  apply(change: Change): void {
    this.#changeCount++;
    const isAppended = 'bytes' in change && change.position >= this.content.length;
    this.content = isAppended ? this.#appended(change) : applied(this.content, change);
    this.changes.push(change);
  }

  sync(): void {
    if (!this.#hasGivenUp) this.durable = this.content;
    else for (const change of this.changes) this.durable = applied(this.durable, change);
    this.changes = [];
  }

  /** Drops the unsynced changes. Readers still see them, but no later sync makes them durable. */
  giveUpUnsynced(): void {
    this.#hasGivenUp ||= this.changes.length > 0;
    this.changes = [];
  }

  /** Corrupts the bytes on the storage medium. */
  damage(change: (bytes: Uint8Array) => Uint8Array): void {
    this.content = change(this.content);
    this.durable = change(this.durable);
  }

  #appended({ position, bytes }: Write): Uint8Array {
    const { content } = this;
    const end = position + bytes.length;
    if (content.buffer !== this.#room || content.length !== this.#usedBytes || end > this.#room.byteLength) {
      this.#room = new ArrayBuffer(2 * end);
      new Uint8Array(this.#room).set(content);
    }
    this.#usedBytes = end;
    const appended = new Uint8Array(this.#room, 0, end);
    appended.set(bytes, position);
    return appended;
  }

  /** Returns what remains of the file after a power failure. */
  survivor(path: string, survives: Survives): Inode {
    let bytes = this.durable;
    for (const change of this.changes) {
      if ('size' in change) {
        if (survives({ path, what: 'size' })) bytes = applied(bytes, change);
        continue;
      }
      for (const piece of piecesOf(change)) if (survives({ path, what: 'data' })) bytes = applied(bytes, piece);
      const end = change.position + change.bytes.length;
      if (end > bytes.length && survives({ path, what: 'size' })) bytes = applied(bytes, { size: end });
    }
    const inode = new Inode();
    inode.content = bytes;
    inode.durable = bytes;
    return inode;
  }
}

function applied(content: Uint8Array, change: Change): Uint8Array {
  if ('size' in change) {
    const resized = new Uint8Array(change.size);
    resized.set(content.subarray(0, change.size));
    return resized;
  }
  const resized = new Uint8Array(Math.max(content.length, change.position + change.bytes.length));
  resized.set(content);
  resized.set(change.bytes, change.position);
  return resized;
}

/** Splits a write into the aligned pieces that a disk stores or loses atomically. */
function piecesOf(write: Write): Write[] {
  const pieces: Write[] = [];
  const end = write.position + write.bytes.length;
  for (let at = write.position; at < end;) {
    const next = Math.min(end, (Math.floor(at / pieceBytes) + 1) * pieceBytes);
    pieces.push({ position: at, bytes: write.bytes.subarray(at - write.position, next - write.position) });
    at = next;
  }
  return pieces;
}
