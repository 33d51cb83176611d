/** Fills the response of one Pull from runs of encoded messages, within its limits. */
import { assert } from '@fleetmq/shared';
import { type KnownPosition, moveTo } from './cursor.ts';

/** All messages of a partition from offset `from` up to `to`, as entries of `PullResponse.messages`. There may be none. */
export interface MessageRun {
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
  /** Each message's offset, and where it ends in `bytes`. */
  readonly offsets: readonly number[];
  readonly ends: readonly number[];
}

/** Returns the offset and size of the run's first message at or after `from`. The size is 0 if there is none. */
export function nextMessageOf({ offsets, ends }: MessageRun, from: number): { offset: number; bytes: number } {
  const index = offsets.findIndex((offset) => offset >= from);
  return { offset: offsets[index] ?? from, bytes: (ends[index] ?? 0) - (ends[index - 1] ?? 0) };
}

export class Page {
  readonly pieces: Uint8Array[] = [];
  /** The partition of the first message. */
  firstPartition: number | undefined;
  #spareMessages: number;
  #spareBytes: number;

  constructor({ messagesMax, bytesMax }: { readonly messagesMax: number; readonly bytesMax: number }) {
    this.#spareMessages = messagesMax;
    this.#spareBytes = bytesMax;
  }

  get isEmpty(): boolean {
    return this.pieces.length === 0;
  }

  get isFull(): boolean {
    return this.#spareMessages === 0;
  }

  /** Adds the messages that fit, and moves the position past them. The first message of a page always fits. */
  take({ from, to, bytes, offsets, ends }: MessageRun, position: KnownPosition): void {
    assert(from <= position.offset && position.offset < to, 'a position would skip messages or move backward');
    const first = offsets.findLastIndex((offset) => offset < position.offset) + 1;
    const start = ends[first - 1] ?? 0;
    let next = first;
    for (; next < offsets.length && next - first < this.#spareMessages; next++) {
      const fits = (ends[next] as number) - start <= this.#spareBytes || (this.isEmpty && next === first);
      if (!fits) break;
    }
    this.#spareMessages = next < offsets.length ? 0 : this.#spareMessages - (next - first);
    moveTo(position, offsets[next] ?? to);
    if (next === first) return;
    const piece = bytes.subarray(start, ends[next - 1]);
    this.pieces.push(piece);
    this.#spareBytes -= piece.length;
    this.firstPartition ??= position.partition;
  }
}
