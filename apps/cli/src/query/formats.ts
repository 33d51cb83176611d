/**
 * The output formats of `fleetmq query`. Cells stay JSON text from the gateway to the output, so no number is ever rounded on
 * its way to a program.
 */
import type { QueryColumn, QueryRecord, QueryRow } from '@fleetmq/client';
import { type CsvStyle, csvField, recordCells, recordColumns, recordToJson } from '@fleetmq/client/formats';
import { escapeJson, escapeText } from '../output/escape.ts';
import type { Terminal } from '../terminal.ts';
import { sizeOf } from './screen.ts';
import { TableLayout } from './table.ts';

export type Result = QueryRecord | QueryRow;
type Decoded = readonly (string | undefined)[];
export type FormatName = 'table' | 'json' | 'ndjson' | 'csv';

export interface Format {
  /** Returns the text for the next results. `decoded` has the JSON of the records whose values are protobuf. */
  next(results: readonly Result[], decoded?: Decoded): string;
  /** Returns the text after the last result. `summary` says how the query ended. */
  end(summary: object): string;
  /** Whether any value was shortened to fit the terminal. */
  readonly hasShortened?: boolean;
}

/** `columns` is empty if the query returns records. */
export function createFormat(
  terminal: Terminal,
  name: FormatName,
  columns: readonly QueryColumn[],
  topicCount: number,
  style: CsvStyle = {},
): Format {
  const names = columns.map((column) => column.name);
  if (name === 'ndjson') return { next: (results, decoded) => lines(toJson(results, names, decoded)), end: () => '' };
  if (name === 'json') return jsonFormat(names);
  const isShown = (field: string): boolean => field !== 'headers' && (field !== 'topic' || topicCount > 1);
  const fields = recordColumns.filter((field) => name === 'csv' || isShown(field));
  const cellsOf: CellsOf = (results, decoded) =>
    results.map((result, at) => {
      if ('cells' in result) return result.cells;
      const cells = recordCells(result, decoded?.[at]);
      return fields.map((field) => cells[recordColumns.indexOf(field)] as string);
    });
  if (name === 'csv') return csvFormat(terminal, names.length > 0 ? names : fields, cellsOf, style);
  return tableFormat(terminal, names.length > 0 ? names : fields.map((field) => field.toUpperCase()), cellsOf);
}

type CellsOf = (results: readonly Result[], decoded?: Decoded) => (readonly string[])[];

function tableFormat(terminal: Terminal, titles: readonly string[], cellsOf: CellsOf): Format {
  const layout = new TableLayout(titles);
  let hasHeader = false;
  return {
    next(results, decoded) {
      const width = terminal.isOutputTerminal ? sizeOf(terminal.stdout).columns : undefined;
      const [header, ...rows] = layout.format(cellsOf(results, decoded), width);
      const text = lines(hasHeader ? rows : [bold(terminal, header), ...rows]);
      hasHeader = true;
      return text;
    },
    end: () => '',
    get hasShortened() {
      return layout.hasShortened;
    },
  };
}

export function bold({ hasColour }: Terminal, text: string): string {
  return hasColour ? `\x1b[1m${text}\x1b[22m` : text;
}

/** One object, whose summary follows its results so that they can be streamed. */
function jsonFormat(names: readonly string[]): Format {
  const opening = '{"results":[';
  let before = opening;
  return {
    next(results, decoded) {
      const text = `${before}\n${toJson(results, names, decoded).join(',\n')}`;
      before = ',';
      return text;
    },
    end: (summary) => `${before === opening ? opening : '\n'}],${escapeJson(JSON.stringify(summary)).slice(1)}\n`,
  };
}

function toJson(results: readonly Result[], names: readonly string[], decoded?: Decoded): string[] {
  return results.map((result, index) => {
    if (!('cells' in result)) return recordToJson(result, decoded?.[index]);
    return escapeJson(`{${names.map((name, at) => `${JSON.stringify(name)}:${result.cells[at]}`).join(',')}}`);
  });
}

function csvFormat(
  { isOutputTerminal }: Terminal,
  titles: readonly string[],
  cellsOf: CellsOf,
  style: CsvStyle,
): Format {
  const lineOf = (cells: readonly string[]): string => {
    const line = cells.map((cell) => csvField(cell, style)).join(',');
    return isOutputTerminal ? escapeText(line) : line;
  };
  const pending = [lineOf(titles.map((title) => JSON.stringify(title)))];
  const next = (results: readonly Result[], decoded?: Decoded): string =>
    lines([...pending.splice(0), ...cellsOf(results, decoded).map(lineOf)]);
  return { next, end: () => next([]) };
}

function lines(texts: readonly string[]): string {
  return texts.map((text) => `${text}\n`).join('');
}
