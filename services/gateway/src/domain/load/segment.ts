/**
 * A segment is a run of complete rows that is written between two checkpoints. It ends with the available input, at a
 * limit on its size, or just before the first invalid row.
 */
import { type Checksum, DomainError, isDomainError, StepMeter, type Steps } from '@fleetmq/shared';
import { advance, type Progress } from './checkpoint.ts';
import { type InputFault, type LoadRecord, type RowReader, rowFault } from './rows.ts';

export interface SegmentSource {
  readonly from: Progress;
  /** The input after `from`. */
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
  readonly readRow: RowReader;
  /** Where the rows begin, which is after a CSV file's header. */
  readonly firstRow: { readonly position: number; readonly line: number };
  /** The unit that `line` counts, for error messages. */
  readonly unit: 'line' | 'batch';
  readonly rowBytesMax: number;
  readonly recordBytesMax: number;
}

/** Limits the memory of a segment. CSV and compressed batches can grow a thousandfold. */
const recordBytesPerSegment = 3 * 1024 * 1024;
const keyedBytesPerSegment = 3 * recordBytesPerSegment;
/** Of input and output together. */
const bytesPerStep = 32 * 1024;
const rowsPerStep = 128;

export class Segment {
  readonly records: LoadRecord[] = [];
  /** Why the segment ends early. The rows before it are still written. */
  fault: InputFault | undefined;
  readonly #source: SegmentSource;
  /** For each record, the index and line at which its row starts. */
  readonly #starts: number[] = [];
  readonly #lines: number[] = [];
  #at: number;
  #line: number;
  #isUnterminated = false;
  #recordBytes = 0;

  constructor(source: SegmentSource) {
    const { from, firstRow } = source;
    const start = firstRow.position > from.position ? firstRow : from;
    this.#source = source;
    this.#at = start.position - from.position;
    this.#line = start.line;
  }

  /** Reads rows until the segment is complete. */
  *read(): Steps<void> {
    const { bytes, unit } = this.#source;
    const meter = new StepMeter(rowsPerStep, bytesPerStep);
    try {
      while (this.#at < bytes.length && this.#recordBytes < recordBytesPerSegment) {
        const before = this.#at + this.#recordBytes;
        if (!this.#readRow()) break;
        if (meter.add(this.#at + this.#recordBytes - before)) yield;
      }
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.fault = rowFault(error, this.#line, unit);
    }
  }

  /**
   * Sets the records' keys, for formats with one record per row. If a row has an error, or the keys fill the segment,
   * it ends the segment before that row and returns false.
   */
  setKeys(firstIndex: number, keys: readonly (Uint8Array | undefined | DomainError)[]): boolean {
    return keys.every((key, offset) => {
      const index = firstIndex + offset;
      if (isDomainError(key)) return this.endBefore(index, key);
      const record = { key, value: this.records[index]?.value };
      this.records[index] = record;
      this.#recordBytes += key?.length ?? 0;
      const error = this.#sizeError(sizeOf(record));
      // Keys can be far longer than their rows.
      const isFull = index > 0 && this.#recordBytes > keyedBytesPerSegment;
      return (error === undefined && !isFull) || this.endBefore(index, error);
    });
  }

  /** Replaces the records' values. If one becomes too large, it ends the segment before that row and returns false. */
  setValues(firstIndex: number, values: readonly Uint8Array[]): boolean {
    return values.every((value, offset) => {
      const index = firstIndex + offset;
      const record = { ...this.records[index], value };
      this.records[index] = record;
      const error = this.#sizeError(sizeOf(record));
      return error === undefined || this.endBefore(index, error);
    });
  }

  end(checksum: Checksum): Progress {
    const { from, bytes } = this.#source;
    return {
      ...advance(from, bytes.subarray(0, this.#at), checksum),
      line: this.#line,
      records: from.records + this.records.length,
      isUnterminated: this.#isUnterminated,
    };
  }

  /** Ends the segment before the row that has this record. */
  endBefore(index: number, error: DomainError | undefined): false {
    this.records.length = this.#starts.indexOf(this.#starts[index] as number);
    [this.#at, this.#line] = [this.#starts[index] as number, this.#lines[index] as number];
    this.#isUnterminated = false;
    this.fault = error && rowFault(error, this.#line, this.#source.unit);
    return false;
  }

  #readRow(): boolean {
    const { bytes, isLast, readRow, rowBytesMax } = this.#source;
    const row = readRow(bytes, this.#at, isLast);
    if ((row?.next ?? bytes.length) - this.#at > rowBytesMax) {
      const hint = this.#source.unit === 'line' ? '; a quote may be open, or the line endings may be missing' : '';
      throw new DomainError('RECORD_TOO_LARGE', `it exceeds the gateway's load.row-bytes (${rowBytesMax})${hint}`);
    }
    if (row === undefined) return false;
    for (const record of row.records) {
      const size = sizeOf(record);
      const error = this.#sizeError(size);
      if (error !== undefined) throw error;
      this.#recordBytes += size;
    }
    for (const record of row.records) {
      this.records.push(record);
      this.#starts.push(this.#at);
      this.#lines.push(this.#line);
    }
    this.#at = row.next;
    this.#line += row.lines;
    this.#isUnterminated = row.isUnterminated;
    return true;
  }

  #sizeError(size: number): DomainError | undefined {
    const { recordBytesMax } = this.#source;
    if (size <= recordBytesMax) return undefined;
    const limits = "the topic's max.message.bytes and the gateway's load.row-bytes";
    return new DomainError('RECORD_TOO_LARGE', `a record needs ${size} bytes, but ${limits} allow ${recordBytesMax}`);
  }
}

/** An upper bound on a record's size in a batch. A UTF-16 code unit takes at most three bytes. */
export function sizeOf({ key, value, headers }: LoadRecord): number {
  let size = 48 + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers ?? []) size += 16 + 3 * header.key.length + header.value.length;
  return size;
}
