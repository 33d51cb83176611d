/** Joins pieces of a text file into complete rows, and counts their lines. */

import { ReadFault } from '@fleetmq/record/rows';
import { concatBytes } from '@fleetmq/shared';

/** Returns undefined if the row at `start` may continue after `bytes`. */
type RowReader = (bytes: Uint8Array, start: number, line: number) => { next: number; lines: number } | undefined;

/** The highest `load.row-bytes` that a gateway can have. */
const gatewayRowBytesMax = 3 * 1024 * 1024;

export class RowBuffer {
  #rest: Uint8Array = new Uint8Array(0);
  #toSkip: number;
  #line: number;
  readonly #rowBytesMax: number;

  constructor(firstRow: { readonly position: number; readonly line: number }, rowBytesMax = gatewayRowBytesMax) {
    this.#rowBytesMax = rowBytesMax;
    this.#toSkip = firstRow.position;
    this.#line = firstRow.line;
  }

  push(piece: Uint8Array, isLast: boolean, readRow: RowReader): void {
    const bytes = concatBytes([this.#rest, piece.subarray(this.#toSkip)]);
    this.#toSkip = Math.max(0, this.#toSkip - piece.length);
    let start = 0;
    while (start < bytes.length) {
      const row = readRow(bytes, start, this.#line);
      if (row === undefined) break;
      start = row.next;
      this.#line += row.lines;
    }
    this.#rest = bytes.subarray(start);
    if (!isLast && this.#rest.length > this.#rowBytesMax) {
      const problem = `the row exceeds ${this.#rowBytesMax} bytes; a quote may be open, or the line endings may be missing`;
      throw new ReadFault(this.#line, problem);
    }
  }
}
