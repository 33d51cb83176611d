/** Turns CSV rows into JSON objects named by the header. A number is copied digit for digit, and never parsed. */

import { cellsOf, columnNames, excerpt, isBlank, scanRow } from '@fleetmq/record/rows';
import type { CsvHeader, CsvHints } from './csv-header.ts';
import { invalid, type RowReader, rowFault } from './rows.ts';

export interface CsvOptions extends CsvHints {
  /** Empty if the caller did not specify one. */
  readonly decimalMark: string;
  readonly padRows: boolean;
  readonly textColumns: readonly string[];
}

const encoder = new TextEncoder();
/** A cell with leading zeros is text. So is one with an exponent but no point or sign, such as the part number 12E3. */
const number = /^-?(?:0|[1-9]\d*)(?:\.\d+(?:[eE][-+]?\d{1,3})?|[eE][-+]\d{1,3})?$/;
const mayHaveThousands = /^-?[1-9]\d{0,2},\d{3}$/;
const booleans = new Set(['true', 'false', 'TRUE', 'FALSE']);

/** Throws an InputFault if the options name a column that the header lacks. */
export function csvReader(header: CsvHeader, options: CsvOptions): RowReader {
  const { delimiter } = header;
  const names = columnNames(header.cells);
  const textColumns = new Set(options.textColumns);
  const columns = names.map((name, index) => ({
    index,
    name,
    prefix: `${JSON.stringify(name)}:`,
    isText: textColumns.delete(name),
    isUnnamed: isBlank(header.cells[index] as string),
  }));
  for (const name of textColumns) {
    throw rowFault(invalid(`csv.text_columns names "${excerpt(name)}", which is not in the header`), header.line);
  }
  const named = columns.filter(({ isUnnamed }) => !isUnnamed);
  const widthMin = options.padRows ? 0 : (named.at(-1)?.index ?? 0) + 1;
  const isPadded = names.length > 1 && header.cells.slice(1).every((cell) => cell.startsWith(' '));
  const numberOf = numberReader(delimiter, options.decimalMark);

  const objectOf = (cells: readonly string[]): string => {
    if (cells.length < widthMin || (cells.length > names.length && !cells.slice(names.length).every(isBlank))) {
      throw invalid(describeWidth(cells.length, header));
    }
    if (names.length > 1 && header.cells.every((cell, index) => cell === cells[index])) {
      throw invalid('the header row appears again; remove it, or load each file separately');
    }
    let members = '';
    // The work must not grow with unnamed columns that the row lacks.
    const used =
      cells.length >= columns.length
        ? columns
        : [...columns.slice(0, cells.length), ...named.filter(({ index }) => index >= cells.length)];
    for (const { index, name, prefix, isText, isUnnamed } of used) {
      const written = cells[index] ?? '';
      const cell = isPadded ? written.trim() : written;
      if (isUnnamed && isBlank(cell)) continue;
      const json = cell === '' ? 'null' : isText ? undefined : (numberOf(cell.trim(), name) ?? booleanOf(cell));
      members += `${members === '' ? '' : ','}${prefix}${json ?? JSON.stringify(cell)}`;
    }
    return `{${members}}`;
  };

  return (bytes, start, isLast) => {
    const row = scanRow(bytes, start, isLast, delimiter);
    if (row === undefined) return undefined;
    const cells = cellsOf(row.bytes, delimiter);
    // DOS programs end a file with Ctrl-Z.
    const isEmpty = cells.every(isBlank) || (cells.length === 1 && cells[0] === '\x1a');
    const records = isEmpty ? [] : [{ value: encoder.encode(objectOf(cells)) }];
    return { next: row.next, lines: row.lines, isUnterminated: row.isUnterminated, records };
  };
}

/** A semicolon delimiter implies a decimal comma, because spreadsheets use semicolons in locales that have one. */
function numberReader(delimiter: string, decimalMark: string): (cell: string, column: string) => string | undefined {
  const acceptsComma = decimalMark === ',' || (decimalMark === '' && delimiter === ';');
  return (cell, column) => {
    if (decimalMark === ',' && cell.includes('.')) return undefined;
    if (number.test(cell)) return cell;
    if (!acceptsComma || !cell.includes(',')) return undefined;
    if (decimalMark === '' && mayHaveThousands.test(cell)) {
      const problem = `${cell} in column "${excerpt(column)}" has either a decimal comma or a thousands separator`;
      throw invalid(`${problem}; set csv.decimal_mark to "," for a decimal, or to "." to keep it as text`);
    }
    const withPoint = cell.replace(',', '.');
    return number.test(withPoint) ? withPoint : undefined;
  };
}

function booleanOf(cell: string): string | undefined {
  return booleans.has(cell) ? cell.toLowerCase() : undefined;
}

function describeWidth(width: number, { cells, line, delimiter }: CsvHeader): string {
  const problem = `the row has ${width} ${width === 1 ? 'cell' : 'cells'}, but the header on line ${line} has ${cells.length}`;
  if (width < cells.length) return `${problem}; complete the row, or set csv.pad_rows to fill it with nulls`;
  return `${problem}; quote values that contain ${JSON.stringify(delimiter)}, or correct csv.header_line or csv.delimiter`;
}
