/**
 * Converts CSV to NDJSON by a plan. Each record is written on the line on which its row starts, so the line numbers
 * that a gateway reports are those of the file.
 *
 * A load's checkpoint holds a checksum of this output. For loads to resume across releases, the same input and plan
 * must keep giving the same bytes.
 */

import { booleanOf, hasBareExponent, isBlank, isInteger, isMissing, type Layout, numberOf } from '@fleetmq/record/rows';
import { CellTally, type ColumnNotes, ColumnSurvey, type NumberContext, type Reading } from './csv-column-survey.ts';
import { Table } from './csv-table.ts';
import type { CsvColumn } from './options.ts';
import type { FieldReading } from './schema.ts';

export interface CsvPlan {
  readonly layout: Layout;
  readonly context: NumberContext;
  readonly columns: readonly Pick<Column, 'reading' | 'notes' | 'field'>[];
}

interface Column {
  readonly name: string;
  readonly prefix: string;
  readonly isUnnamed: boolean;
  readonly notes: ColumnNotes;
  /** How the topic's schema defines the column. */
  readonly field?: FieldReading | undefined;
  readonly missing: CellTally;
  readonly misfits: CellTally;
  reading: Reading;
}

const encoder = new TextEncoder();

export class Converter {
  readonly table: Table;
  readonly #context: NumberContext;
  readonly #columns: readonly Column[];
  /** The file has a space after each delimiter. */
  readonly #isPadded: boolean;
  #output = '';
  #line = 1;

  constructor({ layout, context, columns }: CsvPlan) {
    this.#context = context;
    this.#columns = columns.map((column, index) => {
      const name = layout.columns[index] as string;
      const isUnnamed = isBlank(layout.cells[index] as string);
      const prefix = `${JSON.stringify(name)}:`;
      return { ...column, name, prefix, isUnnamed, missing: new CellTally(), misfits: new CellTally() };
    });
    this.#isPadded = columns.length > 1 && layout.cells.slice(1).every((cell) => cell.startsWith(' '));
    this.table = new Table(layout, context.options, (cells, line) => this.#write(cells, line));
  }

  /** Returns the NDJSON for the rows that the table has read since the last call. */
  take(): Uint8Array {
    const bytes = encoder.encode(this.#output);
    this.#output = '';
    return bytes;
  }

  report(): CsvColumn[] {
    return this.#columns.map(({ name, reading, notes, missing, misfits }) => ({
      name,
      type: reading === 'integer' || reading === '.' || reading === ',' ? 'number' : reading,
      decimalMark: reading === '.' || reading === ',' ? reading : undefined,
      missing: missing.report(),
      misfits: misfits.report(),
      ...notes,
    }));
  }

  #write(cells: readonly string[], line: number): void {
    let members = '';
    for (let index = 0; index < this.#columns.length; index++) {
      const column = this.#columns[index] as Column;
      const written = cells[index] ?? '';
      if (column.isUnnamed && isBlank(written)) continue;
      const json = this.#jsonOf(column, this.#isPadded ? written.trim() : written, line);
      if (json === 'null' && column.field?.omitsNull) continue;
      members += `${members === '' ? '' : ','}${column.prefix}${json}`;
    }
    this.#output += `${'\n'.repeat(line - this.#line)}{${members}}\n`;
    this.#line = line + 1;
  }

  #jsonOf(column: Column, cell: string, line: number): string {
    if (column.reading === 'text') return cell === '' ? 'null' : JSON.stringify(cell);
    const text = cell.trim();
    if (text === '') return 'null';
    if (column.field?.reading === 'boolean' && (text === '0' || text === '1')) return String(text === '1');
    if (column.reading === 'integer' && isInteger(text)) return text;
    if (column.reading === 'empty' || column.reading === 'integer') this.#settle(column, text, line);
    const reading = column.reading as Reading;
    if (reading === 'text') return JSON.stringify(cell);
    const json =
      reading === 'boolean'
        ? booleanOf(text)
        : reading === '.' || reading === ','
          ? (numberOf(text, reading) ?? (hasBareExponent(text) ? text : undefined))
          : isInteger(text)
            ? text
            : undefined;
    if (json !== undefined) return json;
    const isNull = isMissing(text);
    (isNull ? column.missing : column.misfits).add(text, line);
    return isNull ? 'null' : JSON.stringify(cell);
  }

  /** Settles a column that the survey left undecided. The first conclusive cell decides for the remaining rows. */
  #settle(column: Column, text: string, line: number): void {
    const survey = new ColumnSurvey(column.name, true);
    if (column.reading === 'integer') survey.add('0', line);
    survey.add(text, line);
    const reading = survey.decide(this.#context, Number.POSITIVE_INFINITY);
    if (column.reading === 'empty' || reading !== 'text') column.reading = reading;
  }
}
