/** Line endings and decoding for the text formats of a bulk load, which must be UTF-8. Lines end with LF, CRLF or CR. */
import { type RowExtent, RowSyntaxError } from './row.ts';
import { binaryFormatOf, headOf } from './signatures.ts';

const [lineFeed, carriageReturn] = [10, 13];
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function isLineEnd(byte: number | undefined): boolean {
  return byte === lineFeed || byte === carriageReturn;
}

/** The index after the line ending at `at`, or at the end of the input. Undefined if more bytes could change it. */
export function afterLineEnd(bytes: Uint8Array, at: number, isLast: boolean): number | undefined {
  if (bytes[at] === lineFeed) return at + 1;
  if (at + 1 < bytes.length) return at + (bytes[at + 1] === lineFeed ? 2 : 1);
  return isLast ? bytes.length : undefined;
}

/** Whether the byte at `at` is the last of a line ending. */
export function endsLine(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === lineFeed || (bytes[at] === carriageReturn && bytes[at + 1] !== lineFeed);
}

/** A byte order mark can start any line, because files are concatenated. */
export function afterByteOrderMark(bytes: Uint8Array, at: number): number {
  return bytes[at] === 0xef && bytes[at + 1] === 0xbb && bytes[at + 2] === 0xbf ? at + 3 : at;
}

/** Throws a RowSyntaxError unless the bytes are UTF-8 text. */
export function decodeText(bytes: Uint8Array): string {
  try {
    const text = utf8.decode(bytes);
    if (!text.includes('\0')) return text;
  } catch {
    // Reported below.
  }
  const format = binaryFormatOf(headOf(bytes));
  if (format !== undefined) throw new RowSyntaxError('binary', `the input is ${format.what}: ${format.advice}`);
  if (bytes.includes(0)) {
    const problem =
      'the text contains a NUL byte: the input is binary, or UTF-16 or UTF-32 that must be converted to UTF-8';
    throw new RowSyntaxError('nul', problem);
  }
  throw new RowSyntaxError(
    'encoding',
    'the text is not UTF-8: convert the input from its encoding, such as windows-1252',
  );
}

/** Returns the line at `start` as text, or undefined if it may continue after `bytes`. */
export function readLine(
  bytes: Uint8Array,
  start: number,
  isLast: boolean,
): (RowExtent & { readonly text: string }) | undefined {
  let end = start;
  while (end < bytes.length && !isLineEnd(bytes[end])) end++;
  const next = afterLineEnd(bytes, end, isLast);
  if (next === undefined) return undefined;
  const isUnterminated = next === end;
  return { next, lines: isUnterminated ? 0 : 1, isUnterminated, text: decodeText(bytes.subarray(start, end)) };
}
