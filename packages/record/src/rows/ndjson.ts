/** Reads NDJSON. Each line is checked and becomes a record's value byte for byte, so numbers keep their digits. */
import { excerpt } from '@fleetmq/shared';
import { afterSpaces, afterValue, failed } from './json-scan.ts';
import { type RowExtent, RowSyntaxError } from './row.ts';
import { afterByteOrderMark, afterLineEnd, decodeText, isLineEnd } from './text.ts';

interface NdjsonRow extends RowExtent {
  /** Empty for a blank line. */
  readonly records: readonly { readonly value: Uint8Array }[];
}

export function readNdjsonRow(bytes: Uint8Array, start: number, isLast: boolean): NdjsonRow | undefined {
  const from = afterSpaces(bytes, afterByteOrderMark(bytes, start));
  const valueEnd = afterValue(bytes, from);
  let end = Math.max(from, valueEnd);
  while (end < bytes.length && !isLineEnd(bytes[end])) end++;
  const next = afterLineEnd(bytes, end, isLast);
  if (next === undefined) return undefined;
  const isUnterminated = next === end;
  const isValid = valueEnd !== failed && afterSpaces(bytes, valueEnd) === end;
  const value = isValid
    ? bytes.subarray(from, valueEnd)
    : from === end
      ? undefined
      : checked(bytes.subarray(from, end));
  return { next, lines: isUnterminated ? 0 : 1, isUnterminated, records: value === undefined ? [] : [{ value }] };
}

function checked(line: Uint8Array): Uint8Array {
  const text = decodeText(line);
  try {
    JSON.parse(text);
    return line;
  } catch (error) {
    const reason = (error as Error).message.replace(/( in JSON)? at position .*|, (\.\.\.)?".*JSON$/s, '');
    const hint = /^[[{]$|^\[.*,$/s.test(text) ? '; NDJSON has one complete value on each line' : '';
    throw new RowSyntaxError('json', `invalid JSON (${reason}): ${excerpt(text)}${hint}`);
  }
}
