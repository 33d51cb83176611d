/**
 * Chooses the byte ranges in which a remote object is read. A range must start at a frame, and the index locates only the
 * first frame of each part, so the map also learns the positions of the frames that have been downloaded.
 *
 * A broker keeps one map for each partition that is being replayed, so it stores numbers instead of objects.
 */
import type { EndedTransaction } from '@fleetmq/log';
import { FrameCursor } from '@fleetmq/record';

export interface MappedPart {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly position: number;
  readonly length: number;
  readonly maxTimeMs: number;
}

/** Whole frames, of which only the first `wantedLength` bytes may be needed. */
export interface PlannedRange {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly position: number;
  readonly length: number;
  readonly wantedLength: number;
}

/** Only a single part can be larger. */
export const pieceBytesMax: number = 1024 * 1024;
/** The distance between learned positions. */
const markBytes = 16 * 1024;

export class ObjectMap {
  readonly parts: readonly MappedPart[];
  /** The memory that it takes once all positions have been learned. */
  readonly bytes: number;
  /** The known frame boundaries in ascending order, including the object's end. */
  readonly #offsets: number[];
  readonly #positions: number[];
  readonly #producerIds: BigUint64Array;
  /** The epoch, first offset and marker offset of each aborted transaction. */
  readonly #aborted: Float64Array;

  constructor({ parts, aborted }: { parts: readonly MappedPart[]; aborted: readonly EndedTransaction[] }) {
    const { endOffset, position, length } = parts.at(-1) as MappedPart;
    this.parts = parts.map(({ startOffset, endOffset, position, length, maxTimeMs }) => {
      return { startOffset, endOffset, position, length, maxTimeMs };
    });
    this.#offsets = [...parts.map((part) => part.startOffset), endOffset];
    this.#positions = [...parts.map((part) => part.position), position + length];
    this.#producerIds = BigUint64Array.from(aborted, ({ producerId }) => producerId);
    this.#aborted = Float64Array.from(
      aborted.flatMap((each) => [each.producerEpoch, each.firstOffset, each.markerOffset]),
    );
    this.bytes = 1024 + 96 * parts.length + 32 * aborted.length + 16 * Math.ceil((position + length) / markBytes);
  }

  /** Returns a range of about `bytes` that includes the offset `from`. It ends by `upTo` if a frame is known to start there. */
  plan(from: number, upTo: number, bytes: number): PlannedRange {
    const first = this.#markAt(from);
    const [startOffset, position] = [this.#offsets[first] as number, this.#positions[first] as number];
    const lengthTo = (mark: number): number => (this.#positions[mark] as number) - position;
    // Between two marks, the offset may be anywhere.
    const skipped = startOffset === from ? 0 : lengthTo(first + 1);
    const target = skipped / 2 + bytes;
    let last = first + 1;
    while ((this.#offsets[last + 1] ?? Number.POSITIVE_INFINITY) <= upTo) {
      if (lengthTo(last + 1) >= Math.min(2 * target - lengthTo(last), pieceBytesMax)) break;
      last++;
    }
    const length = lengthTo(last);
    const wantedLength = skipped === 0 && length > 1.5 * bytes ? Math.floor(bytes) : length;
    return { startOffset, endOffset: this.#offsets[last] as number, position, length, wantedLength };
  }

  /** Notes the boundaries of verified frames, which are stored at `position`. */
  learn(position: number, frames: Uint8Array): void {
    for (const cursor = new FrameCursor(frames); cursor.next() === 'frame';) {
      const [offset, end] = [cursor.trailer.endOffset, position + cursor.end];
      const mark = this.#markAt(offset);
      const distance = end - (this.#positions[mark] as number);
      if (distance < (cursor.end === frames.length ? 1 : markBytes)) continue;
      this.#offsets.splice(mark + 1, 0, offset);
      this.#positions.splice(mark + 1, 0, end);
    }
  }

  partEndAt(offset: number): number {
    return (this.parts.find(({ endOffset }) => endOffset > offset) as MappedPart).endOffset;
  }

  /** Returns the aborted transactions that overlap these offsets. */
  abortedIn(from: number, upTo: number): EndedTransaction[] {
    const found: EndedTransaction[] = [];
    for (let index = 0; index < this.#producerIds.length; index++) {
      const firstOffset = this.#aborted[3 * index + 1] as number;
      const markerOffset = this.#aborted[3 * index + 2] as number;
      if (firstOffset >= upTo || markerOffset < from) continue;
      const producerEpoch = this.#aborted[3 * index] as number;
      found.push({ producerId: this.#producerIds[index] as bigint, producerEpoch, firstOffset, markerOffset });
    }
    return found;
  }

  /** Returns the last mark at or before the offset. */
  #markAt(offset: number): number {
    let [low, high] = [0, this.#offsets.length - 1];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((this.#offsets[middle] as number) <= offset) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

/**
 * Returns how many more bytes of the range to download after `bytes`, which may end within a frame. That frame is
 * completed unless so little of it was downloaded that doing so again costs less than a request.
 */
export function missingBytes(bytes: Uint8Array, { length }: Pick<PlannedRange, 'length'>): number {
  const cursor = new FrameCursor(bytes);
  let status = cursor.next();
  while (status === 'frame') status = cursor.next();
  if (status !== 'partial' || bytes.length - cursor.start <= bytes.length / 16) return 0;
  return Math.max(0, Math.min(cursor.end, length) - bytes.length);
}
