/** Reads the data rows of a CSV file from pieces of bytes, and checks that each fits the header. */

import {
  cellsOf,
  isBlank,
  type Layout,
  type LoadRemedy,
  noQuoting,
  ReadFault,
  scanRow,
  shapeOf,
  syntaxFault,
} from '@fleetmq/record/rows';
import { CellTally } from './csv-column-survey.ts';
import type { CsvOptions } from './options.ts';
import { RowBuffer } from './rows.ts';

export type RowHandler = (cells: readonly string[], line: number) => void;

interface Row {
  readonly line: number;
  /** A row that cannot be parsed is an error only once it is known not to be part of the footer. */
  readonly cells: readonly string[] | ReadFault;
}

/** The longest run of short rows at the end of a file for which an error suggests `skipFooter`. */
const footerRowsMax = 50;

export class Table {
  /** Rows that have cells but no value. In a file of one column, a blank line is such a row. */
  readonly emptyRows: CellTally = new CellTally();
  readonly #layout: Layout;
  readonly #options: CsvOptions;
  readonly #onRow: RowHandler;
  readonly #buffer: RowBuffer;
  readonly #widthMin: number;
  /** The last `skipFooter` rows. */
  readonly #heldBack: Row[] = [];
  /** A row that is too short, and the number of rows from it on, until it is known whether they are a footer. */
  #short: { readonly line: number; readonly width: number; rows: number } | undefined;

  constructor(layout: Layout, options: CsvOptions, onRow: RowHandler) {
    this.#layout = layout;
    this.#options = options;
    this.#onRow = onRow;
    this.#buffer = new RowBuffer(layout.data);
    this.#widthMin = options.padRows === true ? 0 : layout.cells.findLastIndex((cell) => !isBlank(cell)) + 1;
  }

  /** Takes the next piece of the file, which is read from its start. Throws a ReadFault after the rows before it. */
  push(piece: Uint8Array, isLast: boolean): void {
    const { delimiter } = this.#layout;
    const { quoting, skipFooter = 0 } = this.#options;
    this.#buffer.push(piece, isLast, (bytes, start, line) => {
      const row = scanRow(bytes, start, isLast, delimiter, quoting);
      if (row === undefined) return undefined;
      const cells = this.#parse(row.bytes, line, row.lines > (row.isUnterminated ? 0 : 1));
      // DOS programs end a file with Ctrl-Z.
      if (cells instanceof ReadFault || !(cells.every(isBlank) || (cells.length === 1 && cells[0] === '\x1a'))) {
        if (this.#heldBack.push({ line, cells }) > skipFooter) this.#take(this.#heldBack.shift() as Row);
      } else if (cells[0] !== '\x1a' && (cells.length > 1 || this.#layout.cells.length === 1)) {
        this.emptyRows.add(cells.join(delimiter), line);
      }
      return row;
    });
    if (isLast && this.#short !== undefined) throw this.#shortFault(true);
  }

  #parse(bytes: Uint8Array, line: number, spansLines: boolean): Row['cells'] {
    const { delimiter, cells: names } = this.#layout;
    const { quoting } = this.#options;
    try {
      const cells = cellsOf(bytes, delimiter, quoting);
      // Files with commas or semicolons follow RFC 4180, but many with tabs or bars have no quoting.
      if (!spansLines || quoting !== undefined || ',;'.includes(delimiter)) return cells;
      const lines = new TextDecoder().decode(bytes).split(/[\r\n]+/);
      if (!lines.every((text) => text.split(delimiter).length === names.length)) return cells;
      const quoted: LoadRemedy = { option: 'quoting', value: true, when: 'if the lines are one row' };
      return new ReadFault(line, `a quote joins ${lines.length} lines that each look like a row`, [noQuoting, quoted]);
    } catch (error) {
      const fault = syntaxFault(error, line);
      const mayBeEscaped = fault.remedies.includes(noQuoting) && new TextDecoder().decode(bytes).includes('\\"');
      return mayBeEscaped
        ? new ReadFault(line, 'a backslash does not escape a quote in CSV: replace each \\" with ""', [noQuoting])
        : fault;
    }
  }

  #take({ line, cells }: Row): void {
    const { cells: names, headerLine, delimiter } = this.#layout;
    if (this.#short !== undefined) {
      const isFull = !(cells instanceof ReadFault) && cells.length >= this.#widthMin;
      if (isFull || ++this.#short.rows > footerRowsMax) throw this.#shortFault(false);
      return;
    }
    if (cells instanceof ReadFault) throw cells;
    if (cells.length < this.#widthMin) {
      this.#short = { line, width: cells.length, rows: 1 };
      return;
    }
    if (cells.length > names.length && !cells.slice(names.length).every(isBlank)) {
      const problem = `${this.#describeWidth(cells.length)}; quote values that contain ${JSON.stringify(delimiter)}`;
      const remedies: LoadRemedy[] = [];
      if (headerLine > 0 && line === this.#layout.data.line) {
        if (cells.length === names.length + 1 && names.length > 1) {
          const and = { option: 'headerLine', value: headerLine } as const;
          const value = ['row_name', ...this.#layout.columns];
          remedies.push({ option: 'columns', value, and, when: 'if each row starts with its name, as R writes it' });
        }
        if (!cells.some((cell) => shapeOf(cell) === 'number')) {
          remedies.push({ option: 'headerLine', value: line, when: 'if this row is the header' });
        }
      }
      if (names.length === 1 && delimiter !== '\t') {
        remedies.push({ option: 'delimiter', value: '\t', when: 'if the file has one column' });
      }
      throw new ReadFault(line, problem, remedies);
    }
    if (names.length > 1 && names.every((name, index) => name === cells[index])) {
      if (headerLine > 0)
        throw new ReadFault(line, 'the header row appears again; remove it, or load each file separately');
      throw new ReadFault(line, 'the row repeats the column names', [
        { option: 'headerLine', value: line, when: 'if this row is the header' },
      ]);
    }
    const { nullValues = [] } = this.#options;
    this.#onRow(
      nullValues.length === 0 ? cells : cells.map((cell) => (nullValues.includes(cell.trim()) ? '' : cell)),
      line,
    );
  }

  #shortFault(isAtEnd: boolean): ReadFault {
    const { line = 0, width = 0, rows = 0 } = this.#short ?? {};
    const footer = rows + (this.#options.skipFooter ?? 0);
    const skip: LoadRemedy = { option: 'skipFooter', value: footer, when: 'if a footer starts here' };
    const pad: LoadRemedy = { option: 'padRows', value: true, when: 'if it is data whose last cells are missing' };
    return new ReadFault(line, this.#describeWidth(width), isAtEnd ? [skip, pad] : [pad]);
  }

  #describeWidth(width: number): string {
    const { cells, headerLine } = this.#layout;
    const isHeader = this.#options.columns === undefined;
    const expected = isHeader
      ? `the header on line ${headerLine} has ${cells.length}`
      : `the columns option names ${cells.length}`;
    return `the row has ${width} ${width === 1 ? 'cell' : 'cells'}, but ${expected}`;
  }
}
