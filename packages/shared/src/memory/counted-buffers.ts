/**
 * Adds up the memory of messages that may share buffers, as the responses of a broadcast do. A buffer counts with the lengths of
 * its views that are in use, but never with more than its own length. So a shared one counts once, and a small view of a large
 * one counts only itself.
 */
import { assert } from '../assert.ts';
import { BusyMap } from '../collections/busy-collections.ts';
import { ordinaryBufferBytesMax } from './large-buffers.ts';

/** A part of a buffer. */
export interface Span {
  /** Undefined for memory that is neither shared nor large. Any object can stand for a buffer that does not exist yet. */
  readonly buffer: object | undefined;
  readonly bufferBytes: number;
  readonly bytes: number;
}

/** Shorter views are added up without looking at their buffers, which would cost more than it could save. */
const sharedBytesMin = 2_048;

export function spanOf(bytes: number): Span {
  return { buffer: bytes > ordinaryBufferBytesMax ? {} : undefined, bufferBytes: bytes, bytes };
}

export function spansOf(views: readonly Uint8Array[]): Span[] {
  const spans: Span[] = [];
  let shortBytes = 0;
  for (const view of views) {
    if (view.length < sharedBytesMin) shortBytes += view.length;
    else spans.push({ buffer: view.buffer, bufferBytes: view.buffer.byteLength, bytes: view.length });
  }
  spans.push(spanOf(shortBytes));
  return spans;
}

export class CountedBuffers {
  /** The sum of the spans in each buffer. */
  readonly #used = new BusyMap<object, number>();
  /** What the buffers with a large record count. */
  readonly #large = new Map<object, number>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** What the buffers with a large record count together. */
  get largeBytes(): number {
    return [...this.#large.values()].reduce((sum, bytes) => sum + bytes, 0);
  }

  /** What the largest of those counts, or 0. */
  get largestBytes(): number {
    return this.#large.size === 0 ? 0 : Math.max(...this.#large.values());
  }

  /** Returns by how much the total has grown. */
  add(spans: readonly Span[]): number {
    const before = this.#bytes;
    for (const span of spans) this.#change(span, span.bytes);
    return this.#bytes - before;
  }

  remove(spans: readonly Span[]): void {
    for (const span of spans) this.#change(span, -span.bytes);
  }

  #change({ buffer, bufferBytes }: Span, bytes: number): void {
    if (buffer === undefined) {
      this.#bytes += bytes;
      return;
    }
    const before = this.#used.get(buffer) ?? 0;
    const after = before + bytes;
    assert(after >= 0, 'more bytes of a buffer were released than were counted');
    const counted = Math.min(after, bufferBytes);
    this.#bytes += counted - Math.min(before, bufferBytes);
    if (after === 0) this.#used.delete(buffer);
    else this.#used.set(buffer, after);
    if (counted > ordinaryBufferBytesMax) this.#large.set(buffer, counted);
    else if (bufferBytes > ordinaryBufferBytesMax) this.#large.delete(buffer);
  }
}
