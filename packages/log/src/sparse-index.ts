/**
 * A segment's in-memory sparse index, which says where to start looking for an offset or a timestamp. It is a pure
 * function of the segment's frames and the interval, and a lookup is always confirmed by reading the frame.
 *
 * Entries are stored in numeric arrays (24 bytes each, one per `indexIntervalBytes`).
 *
 * Invariants: offsets and positions strictly increase; timestamps never decrease; the first entry, if any, is the
 * segment's first frame.
 */
import { type Checksum, DomainError, type Offset, toOffset } from '@fleetmq/shared';
import { newEnvelope, openEnvelope, sealEnvelope } from './files.ts';

/** The fields of a frame that the index needs. */
export interface IndexedFrame {
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly byteLength: number;
  /** The batch's `max_timestamp`, or its append time if that is missing. */
  readonly timeMs: number;
  readonly appendTimeMs: number;
}

/** The offset and byte position at which a frame starts. */
export interface FramePosition {
  readonly offset: number;
  readonly position: number;
  /** The position of the next index entry, or the end of the indexed frames if there is none. */
  readonly nextPosition: number;
}

const magic = 'FMQI';
/** The initial capacity is small, because on a broker with many logs, most of them are small. */
const initialEntries = 4;

export class SparseIndex {
  readonly baseOffset: Offset;
  count = 0;
  #offsets = new Float64Array(initialEntries);
  #positions = new Float64Array(initialEntries);
  #times = new Float64Array(initialEntries);
  /** The index covers the frames below this byte position. */
  coveredPosition = 0;
  coveredOffset: number;
  /** The append times of the first and last frames, and the highest frame timestamp. All are 0 without frames. */
  firstAppendMs = 0;
  lastAppendMs = 0;
  maxTimeMs = 0;

  constructor(baseOffset: Offset) {
    this.baseOffset = baseOffset;
    this.coveredOffset = baseOffset;
  }

  /** Adds the frame that starts at `coveredPosition`. */
  note(frame: IndexedFrame, intervalBytes: number): void {
    const last = this.count === 0 ? Number.NEGATIVE_INFINITY : (this.#positions[this.count - 1] as number);
    if (this.coveredPosition - last >= intervalBytes)
      this.#push(frame.baseOffset, this.coveredPosition, this.maxTimeMs);
    if (this.coveredPosition === 0) this.firstAppendMs = frame.appendTimeMs;
    this.coveredPosition += frame.byteLength;
    this.coveredOffset = frame.endOffset;
    this.lastAppendMs = frame.appendTimeMs;
    this.maxTimeMs = Math.max(this.maxTimeMs, frame.timeMs);
  }

  /** Passes over corrupt bytes that start at `coveredPosition`. Both ends get an entry, so no search has to cross them. */
  skip(endOffset: number, endPosition: number): void {
    if (this.count === 0 || this.#positions[this.count - 1] !== this.coveredPosition)
      this.#push(this.coveredOffset, this.coveredPosition, this.maxTimeMs);
    this.coveredPosition = endPosition;
    this.coveredOffset = endOffset;
    this.#push(endOffset, endPosition, this.maxTimeMs);
  }

  /** Returns the last index entry at or below `offset`. */
  placeOf(offset: number): FramePosition {
    return this.#place(this.#countWhere((i) => (this.#offsets[i] as number) <= offset));
  }

  /** Returns a position before which every frame has a timestamp below `timeMs`. */
  placeOfTime(timeMs: number): FramePosition {
    return this.#place(this.#countWhere((i) => (this.#times[i] as number) < timeMs));
  }

  /**
   * Discards everything from the last index entry below `position` onward. The caller must add the frames from
   * `coveredPosition` up to `position` again. Until then, the append times and the highest timestamp are wrong.
   */
  rewind(position: number): void {
    const below = this.#countWhere((i) => (this.#positions[i] as number) < position);
    const place = this.#place(below);
    this.count = Math.max(0, below - 1);
    this.maxTimeMs = this.#times[this.count] as number;
    this.coveredPosition = place.position;
    this.coveredOffset = place.offset;
    if (place.position > 0) return;
    this.firstAppendMs = 0;
    this.lastAppendMs = 0;
    this.maxTimeMs = 0;
  }

  encode(checksum: Checksum): Uint8Array {
    const writer = newEnvelope(magic).varint(this.baseOffset).varint(this.coveredPosition).varint(this.coveredOffset);
    writer.varint(this.firstAppendMs).varint(this.lastAppendMs).varint(this.maxTimeMs).varint(this.count);
    for (let i = 0; i < this.count; i++) {
      writer.varint(difference(this.#offsets, i, this.baseOffset));
      writer.varint(difference(this.#positions, i, 0));
      writer.varint(difference(this.#times, i, 0));
    }
    return sealEnvelope(writer, checksum);
  }

  /** Returns undefined if the bytes are missing or corrupt, or belong to another segment. */
  static decode(bytes: Uint8Array | undefined, baseOffset: Offset, checksum: Checksum): SparseIndex | undefined {
    return openEnvelope(bytes, magic, checksum, (reader) => {
      if (reader.varint() !== baseOffset) throw new DomainError('CORRUPT_LOG', 'the index belongs to another segment');
      const index = new SparseIndex(baseOffset);
      index.coveredPosition = reader.varint();
      index.coveredOffset = toOffset(reader.varint());
      index.firstAppendMs = reader.varint();
      index.lastAppendMs = reader.varint();
      index.maxTimeMs = reader.varint();
      const count = reader.varint();
      let offset: number = baseOffset;
      let position = 0;
      let timeMs = 0;
      for (let i = 0; i < count; i++) {
        offset += reader.varint();
        position += reader.varint();
        timeMs += reader.varint();
        index.#push(offset, position, timeMs);
      }
      return index;
    });
  }

  #place(found: number): FramePosition {
    const nextPosition = found < this.count ? (this.#positions[found] as number) : this.coveredPosition;
    if (found === 0) return { offset: this.baseOffset, position: 0, nextPosition };
    const [offset, position] = [this.#offsets[found - 1] as number, this.#positions[found - 1] as number];
    return { offset, position, nextPosition };
  }

  /** Returns the number of entries that satisfy `holds`, which must be true for a prefix of them. */
  #countWhere(holds: (entry: number) => boolean): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (holds(middle)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #push(offset: number, position: number, timeMs: number): void {
    if (this.count === this.#offsets.length) {
      this.#offsets = doubled(this.#offsets);
      this.#positions = doubled(this.#positions);
      this.#times = doubled(this.#times);
    }
    this.#offsets[this.count] = offset;
    this.#positions[this.count] = position;
    this.#times[this.count] = timeMs;
    this.count++;
  }
}

function difference(values: Float64Array, i: number, origin: number): number {
  return (values[i] as number) - (i === 0 ? origin : (values[i - 1] as number));
}

function doubled(values: Float64Array): Float64Array<ArrayBuffer> {
  const larger = new Float64Array(values.length * 2);
  larger.set(values);
  return larger;
}
