/**
 * The committed markers whose records a log may still have, so that readers are spared those records at once. It reads them from
 * the log when a reader first needs them. A marker covers only earlier offsets, so a reader needs none before its own position.
 *
 * It never forgets a marker. After a pass, the log starts another instance, so one that was taken before a read stays valid for
 * the bytes of that read.
 */
import { erasureAt, FrameCursor, UnreadableFrameError } from '@fleetmq/record';
import { DomainError, toOffset } from '@fleetmq/shared';
import type { ReadAnswer, ReadRequest } from '../reader.ts';
import { MarkerSet } from './marker-set.ts';
import { OffsetSet } from './offset-set.ts';

interface Range {
  readonly from: number;
  readonly to: number;
}

interface Source {
  readonly startOffset: number;
  read(request: ReadRequest): Promise<ReadAnswer>;
}

const readBytes = 256 * 1024;
/** Beyond this number, a range grows to include the next marker, which only costs reading. */
const rangesMax = 256;

export class PendingErasures {
  /** The markers before this offset had been applied when the instance was created. */
  readonly from: number;
  readonly erased: MarkerSet = new MarkerSet();
  /** The offsets of the markers themselves. */
  readonly markers: OffsetSet = new OffsetSet();
  /** Where there may be markers that have not been read. The ranges are disjoint and in ascending order. */
  #unread: Range[];
  #reading: Promise<void> | undefined;

  constructor(from: number, markersEnd: number) {
    this.from = from;
    this.#unread = from < markersEnd ? [{ from, to: markersEnd }] : [];
  }

  /** The marker need not be committed, and may replace frames that were rolled back. */
  onAppended(offset: number): void {
    let range = { from: offset, to: offset + 1 };
    for (let last = this.#unread.at(-1); last !== undefined; last = this.#unread.at(-1)) {
      if (last.to < range.from && this.#unread.length < rangesMax) break;
      range = { from: Math.min(last.from, range.from), to: Math.max(last.to, range.to) };
      this.#unread.pop();
    }
    this.#unread.push(range);
  }

  /** Records that the log has no marker so far, which saves searching it. */
  assumeNone(): void {
    this.#unread = [];
  }

  /** Resolves once it has all markers from this offset to the high watermark, except those in corrupt frames. */
  async load(log: Source, from: number, highWatermark: number): Promise<void> {
    for (;;) {
      const start = Math.max(from, log.startOffset);
      const range = this.#unread.find(({ to }) => to > start);
      const piece = range && { from: Math.max(range.from, start), to: Math.min(range.to, highWatermark) };
      if (piece === undefined || piece.from >= piece.to) return;
      this.#reading ??= this.#read(log, piece, highWatermark).finally(() => {
        this.#reading = undefined;
      });
      await this.#reading;
    }
  }

  async #read(log: Source, { from, to }: Range, highWatermark: number): Promise<void> {
    try {
      const request = { from: toOffset(from), upTo: toOffset(highWatermark), maxBytes: readBytes };
      const { bytes, nextOffset, lease } = await log.read(request);
      for (const cursor = new FrameCursor(bytes); cursor.next() === 'frame' && cursor.trailer.baseOffset < to;)
        this.#note(cursor);
      lease?.release();
      if (nextOffset <= from) throw new DomainError('NOT_AVAILABLE', `offset ${from} cannot be read yet`);
      this.#markRead({ from, to: Math.min(to, nextOffset) });
    } catch (error) {
      if (error instanceof UnreadableFrameError) this.#markRead({ from, to: error.resumeOffset });
      else if (from >= log.startOffset) throw error;
    }
  }

  #note(cursor: FrameCursor): void {
    const erasure = erasureAt(cursor);
    if (erasure === undefined || this.erased.isFull) return;
    this.erased.add(erasure);
    this.markers.add(cursor.trailer.baseOffset);
  }

  #markRead(read: Range): void {
    const remainsOf = ({ from, to }: Range): Range[] => [
      { from, to: Math.min(to, read.from) },
      { from: Math.max(from, read.to), to },
    ];
    this.#unread = this.#unread.flatMap(remainsOf).filter(({ from, to }) => from < to);
  }
}
