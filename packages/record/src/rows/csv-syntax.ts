/**
 * Splits CSV into rows and cells as RFC 4180 describes, with any one-byte delimiter. A quote inside an unquoted cell is
 * text, as in `5" disk`, but text after a closing quote is an error, because it usually means that a quote was left open.
 *
 * A load resumes at a byte position, so where a row ends and what its cells are must never change. That rules out Papa
 * Parse, which allows one kind of line ending in a file, and splits `1, "a, b"` into three cells. csv-parse accepts
 * both kinds of stray quote or neither, and needs three times the CPU time.
 */
import { excerpt } from '@fleetmq/shared';
import { type RowExtent, RowSyntaxError } from './row.ts';
import { afterByteOrderMark, afterLineEnd, decodeText, endsLine, isLineEnd } from './text.ts';

const [space, quote] = [32, 34];

interface CsvLine extends RowExtent {
  /** The row without its line ending. */
  readonly bytes: Uint8Array;
}

/** Finds the end of the row at `start`. Returns undefined if the row may continue after `bytes`. */
export function scanRow(
  bytes: Uint8Array,
  start: number,
  isLast: boolean,
  delimiter: string,
  quoting = true,
): CsvLine | undefined {
  const separator = delimiter.charCodeAt(0);
  const from = afterByteOrderMark(bytes, start);
  let lines = 0;
  let isQuoted = false;
  // True at the start of a cell, and right after a closing quote, where a quote makes a doubled one.
  let mayOpen = true;
  let end = from;
  for (; end < bytes.length; end++) {
    const byte = bytes[end];
    if (isQuoted) {
      if (byte === quote) isQuoted = false;
      else if (endsLine(bytes, end)) lines++;
    } else if (isLineEnd(byte)) break;
    else if (byte === quote) isQuoted = quoting && mayOpen;
    else mayOpen = byte === separator || (mayOpen && byte === space);
  }
  const next = afterLineEnd(bytes, end, isLast);
  if (next === undefined) return undefined;
  return {
    bytes: bytes.subarray(from, end),
    next,
    lines: next === end ? lines : lines + 1,
    isUnterminated: next === end,
  };
}

/** Throws a RowSyntaxError for invalid text or quoting. */
export function cellsOf(row: Uint8Array, delimiter: string, quoting = true): string[] {
  const text = decodeText(row);
  if (!quoting || !text.includes('"')) return text.split(delimiter);
  const cells: string[] = [];
  for (let start = 0; start <= text.length;) {
    let opening = start;
    while (text[opening] === ' ' && delimiter !== ' ') opening++;
    const closing = text[opening] === '"' ? closingQuote(text, opening) : undefined;
    const found = text.indexOf(delimiter, closing ?? start);
    const end = found < 0 ? text.length : found;
    if (closing !== undefined && text.slice(closing + 1, end).trim() !== '') {
      const cell = excerpt(text.slice(opening, end));
      throw new RowSyntaxError(
        'quoting',
        `text follows the closing quote of ${cell}; close the quote, or double a quote inside quoted text`,
      );
    }
    cells.push(closing === undefined ? text.slice(start, end) : text.slice(opening + 1, closing).replaceAll('""', '"'));
    start = end + 1;
  }
  return cells;
}

function closingQuote(text: string, opening: number): number {
  for (let at = text.indexOf('"', opening + 1); at >= 0; at = text.indexOf('"', at + 2)) {
    if (text[at + 1] !== '"') return at;
  }
  throw new RowSyntaxError('quoting', `the quote that opens ${excerpt(text.slice(opening))} is never closed`);
}

export function isBlank(cell: string): boolean {
  return cell.trim() === '';
}

/** The header's cells as distinct, non-empty names. A name that the file uses is never given to another column. */
export function columnNames(cells: readonly string[]): string[] {
  const written = cells.map((cell) => cell.trim());
  const taken = new Set(written);
  const nextSuffixes = new Map<string, number>();
  return written.map((name, index) => {
    if (name !== '' && !nextSuffixes.has(name)) {
      nextSuffixes.set(name, 2);
      return name;
    }
    const stem = name || 'column';
    let suffix = Math.max(nextSuffixes.get(name) ?? 0, name === '' ? index + 1 : 0);
    while (taken.has(`${stem}_${suffix}`)) suffix++;
    nextSuffixes.set(name, suffix + 1);
    taken.add(`${stem}_${suffix}`);
    return `${stem}_${suffix}`;
  });
}
