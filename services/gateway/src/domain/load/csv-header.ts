/**
 * Finds the delimiter and the header row of a CSV file from its first rows. The result depends only on the input, never
 * on how much of it has arrived. It is stored with the load, so that the load can resume in the middle of the file.
 */

import { cellsOf, isBlank, scanRow } from '@fleetmq/record/rows';
import { isDomainError } from '@fleetmq/shared';
import { invalid, rowFault } from './rows.ts';

export interface CsvHeader {
  readonly delimiter: string;
  /** The header row's cells, as written. */
  readonly cells: readonly string[];
  readonly line: number;
  /** The number of non-blank rows above the header. */
  readonly titleRows: number;
  /** The position and line after the header row. */
  readonly dataPosition: number;
  readonly dataLine: number;
}

export interface CsvHints {
  /** An empty string means that the delimiter is detected automatically. */
  readonly delimiter: string;
  /** 0 means that the header line is detected automatically. */
  readonly headerLine: number;
}

interface SampleRow {
  readonly cells: readonly string[];
  readonly filled: number;
  readonly numbers: number;
  readonly line: number;
  readonly followsBlank: boolean;
  readonly next: number;
  readonly nextLine: number;
  readonly error: unknown;
}

interface Sample {
  readonly delimiter: string;
  readonly rows: readonly SampleRow[];
  /** More input would not add a row. */
  readonly isComplete: boolean;
}

/** Commas occur in more text than tabs or semicolons do, so they lose a tie. */
const delimiters = ['\t', ';', ',', '|'];
const sampleRowsMax = 20;
const sampleBytesMax = 256 * 1024;
const headerLengthMax = 64 * 1024;

/** `input` starts at position 0. Returns undefined until enough of it has arrived, and for a file without rows. */
export function findHeader(input: Uint8Array, isLast: boolean, hints: CsvHints): CsvHeader | undefined {
  const bytes = input.subarray(0, sampleBytesMax);
  const isCut = input.length > bytes.length;
  const head = String.fromCharCode(...bytes.subarray(0, 16)).replace(/^\xef\xbb\xbf/, '');
  if (/^\[? *\{ *"/.test(head)) throw rowFault(invalid('the input looks like JSON, not CSV'), 1);
  // Excel reads the delimiter from a first line such as `sep=;`.
  const declared = /^"?sep=([\t!#-~])"?[\r\n,;\t]/i.exec(head)?.[1];
  const fixed = hints.delimiter || declared;
  const firstLine = Math.max(hints.headerLine, declared === undefined ? 1 : 2);
  const samples = (fixed === undefined ? delimiters : [fixed]).map((delimiter) => {
    const rows = sampleRows(bytes, isLast && !isCut, delimiter, firstLine);
    return { delimiter, rows, isComplete: isLast || isCut || rows.length === sampleRowsMax };
  });
  if (samples.some(({ rows, isComplete }) => rows.length < 2 && !isComplete)) return undefined;
  const plain = best(samples.filter(isPlain), ({ rows }) => rows[0]?.cells.length ?? 0);
  if (plain !== undefined) return headerOf(plain, 0, hints);
  if (!samples.every(({ isComplete }) => isComplete)) return undefined;

  const candidates = samples.map((sample) => {
    const index = hints.headerLine > 0 ? 0 : headerIndex(sample.rows);
    return { sample, index, score: scoreOf(sample.rows, index) };
  });
  const found = best(candidates, ({ score }) => score);
  if (found !== undefined) return headerOf(found.sample, found.index, hints);
  const oneColumn = samples.find(({ delimiter }) => delimiter === (fixed ?? ',')) as Sample;
  if (oneColumn.rows.length > 0) return headerOf(oneColumn, 0, hints);
  if (isCut) throw rowFault(invalid(`no header row ends within the first ${sampleBytesMax} bytes`), firstLine);
  if (hints.headerLine > 0) throw rowFault(invalid('the input ends before csv.header_line'), firstLine);
  return undefined;
}

function sampleRows(bytes: Uint8Array, isLast: boolean, delimiter: string, firstLine: number): SampleRow[] {
  const rows: SampleRow[] = [];
  let [position, line, followsBlank] = [0, 1, false];
  while (rows.length < sampleRowsMax && position < bytes.length) {
    const row = scanRow(bytes, position, isLast, delimiter);
    if (row === undefined) break;
    const { cells, error } = tryCells(row.bytes, delimiter, line);
    const filled = cells.filter((cell) => !isBlank(cell)).length;
    const numbers = cells.filter((cell) => /^\s*[-+]?\d[\d.,]*\s*$/.test(cell)).length;
    const [next, nextLine] = [row.next, line + row.lines];
    if (filled > 0 && line >= firstLine)
      rows.push({ cells, filled, numbers, line, followsBlank, next, nextLine, error });
    [position, line, followsBlank] = [next, nextLine, filled === 0];
  }
  return rows;
}

/** With the wrong delimiter, valid quoting looks invalid, so an error counts only once the delimiter is chosen. */
function tryCells(row: Uint8Array, delimiter: string, line: number): Pick<SampleRow, 'cells' | 'error'> {
  try {
    return { cells: cellsOf(row, delimiter), error: undefined };
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return { cells: ['?'], error: rowFault(error, line) };
  }
}

/**
 * Whether the sample starts with an ordinary header directly above a row of the same width, which needs no further
 * lookahead.
 */
function isPlain({ rows: [first, second] }: Sample): boolean {
  if (first === undefined || second === undefined || second.followsBlank) return false;
  const { cells, filled, numbers } = first;
  const isLabel = cells[0]?.trimEnd().endsWith(':') === true;
  return filled > 1 && filled === cells.length && filled === second.cells.length && numbers === 0 && !isLabel;
}

/**
 * Returns the index of the header row, skipping titles. A title has one filled cell, or is separated by a blank row
 * from a row that looks more like a header.
 */
function headerIndex(rows: readonly SampleRow[]): number {
  const hasNumbers = (index: number): boolean => (rows[index]?.numbers ?? 0) > 0;
  const hasUnnamedColumn = ({ cells }: SampleRow, index: number): boolean =>
    cells.length === 2 && rows[index + 1]?.followsBlank === false && (cells[0] === '' || hasNumbers(index + 1));
  const first = rows.findIndex((row, index) => row.filled > 1 || hasUnnamedColumn(row, index));
  const setOff = rows.findIndex(({ filled, numbers, followsBlank }, index) => {
    if (index <= first || !followsBlank || numbers > 0 || rows[index + 1]?.followsBlank !== false) return false;
    const widest = Math.max(...rows.slice(0, index).map((row) => row.filled));
    return filled > widest || (filled === widest && index === first + 1 && hasNumbers(index + 1));
  });
  return first < 0 ? first : Math.max(first, setOff);
}

/**
 * Scores a candidate header by the share of rows that have its width, with the width itself as a tiebreaker. Returns 0
 * if the row cannot be the header.
 */
function scoreOf(rows: readonly SampleRow[], index: number): number {
  const header = rows[index];
  if (header === undefined || header.cells.length < 2) return 0;
  const below = rows.slice(index + 1);
  const share = below.filter(({ cells }) => cells.length === header.cells.length).length / Math.max(1, below.length);
  // This is more likely a single column in which some values contain the delimiter.
  if (index > 0 && (share < 0.5 || header.numbers === header.filled)) return 0;
  return share + header.cells.length / 1e6;
}

/** Returns the first item with the highest score, if that score is above 0. */
function best<Item>(items: readonly Item[], score: (item: Item) => number): Item | undefined {
  const highest = Math.max(0, ...items.map(score));
  return highest > 0 ? items.find((item) => score(item) === highest) : undefined;
}

function headerOf({ delimiter, rows }: Sample, index: number, hints: CsvHints): CsvHeader {
  const { cells, filled, numbers, line, next, nextLine } = rows[index] as SampleRow;
  // A row that cannot be parsed may be the real header, so it is never skipped as a title.
  for (const { error } of rows.slice(0, index + 1)) if (error !== undefined) throw error;
  const refuse = (text: string): never => {
    throw rowFault(invalid(text), line);
  };
  if (cells.join().length > headerLengthMax) refuse(`the header row is longer than ${headerLengthMax} characters`);
  if (hints.headerLine === 0 && numbers === filled) {
    refuse('expected column names, but found only numbers; add a header row, or set csv.header_line');
  }
  const [second, third] = rows.slice(index + 1);
  if (
    hints.headerLine === 0 &&
    filled < cells.length &&
    second?.numbers === 0 &&
    second.filled > filled &&
    third?.numbers
  ) {
    refuse(`either this row or line ${second.line} could be the header; set csv.header_line`);
  }
  return { delimiter, cells, line, titleRows: index, dataPosition: next, dataLine: nextLine };
}
