/**
 * The committed erasure markers after the last stable offset. An open transaction keeps them out of the index for as long
 * as it lasts, but they apply at once. They are found by scanning the frames' headers, once for all lookups.
 */
import { erasureAt, FrameCursor, UnreadableFrameError } from '@fleetmq/record';
import { type Checksum, DomainError, toLatin1 } from '@fleetmq/shared';
import { storedKey } from './key-ranges.ts';
import type { Offsets } from './run.ts';
import type { IndexSource } from './source.ts';

/** The erased offsets of a key. */
export interface UnstableMarker extends Offsets {
  /** The stored key, in the form of `toLatin1`. */
  readonly name: string;
  readonly offset: number;
}

const readBytes = 1024 * 1024;
const markersMax = 100_000;

export class UnstableMarkers {
  readonly #source: IndexSource;
  readonly #checksum: Checksum;
  #markers: UnstableMarker[] = [];
  #scannedEnd = 0;
  #scan: Promise<void> | undefined;

  constructor(source: IndexSource, checksum: Checksum) {
    this.#source = source;
    this.#checksum = checksum;
  }

  /** Returns the markers from the current stable end on, or undefined if those before `end` are not all known yet. */
  upTo(end: number): readonly UnstableMarker[] | undefined {
    const stableEnd = this.#source.stableEnd();
    this.#markers = this.#markers.filter(({ offset }) => offset >= stableEnd);
    return Math.max(this.#scannedEnd, stableEnd) >= end ? this.#markers : undefined;
  }

  /** Scans some more frames, or waits for the scan that is running. */
  extend(): Promise<void> {
    this.#scan ??= this.#scanOnce().finally(() => {
      this.#scan = undefined;
    });
    return this.#scan;
  }

  async #scanOnce(): Promise<void> {
    if (this.#markers.length >= markersMax) {
      const text = `${markersMax} erasure markers follow the open transaction at offset ${this.#source.stableEnd()}`;
      throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 1_000 });
    }
    try {
      const from = Math.max(this.#scannedEnd, this.#source.stableEnd());
      const { bytes, nextOffset, lease } = await this.#source.read(from, readBytes);
      for (const cursor = new FrameCursor(bytes); cursor.next() === 'frame';) this.#note(cursor);
      lease?.release();
      this.#scannedEnd = nextOffset;
    } catch (error) {
      if (!(error instanceof UnreadableFrameError)) throw error;
      this.#scannedEnd = error.resumeOffset;
    }
  }

  #note(cursor: FrameCursor): void {
    const erasure = erasureAt(cursor);
    if (erasure === undefined) return;
    const name = toLatin1(storedKey(erasure.key, this.#checksum));
    this.#markers.push({ name, offset: cursor.trailer.baseOffset, from: erasure.fromOffset, to: erasure.toOffset });
  }
}
