/**
 * Prints results on stdout: text and tables for people, and JSON or NDJSON for programs (proto3 JSON, in which 64-bit numbers are
 * strings). Every line and cell is escaped here, so commands pass in text from users and servers as it is.
 *
 * If the reader closes the pipe, these functions return false instead of throwing, so the command still ends with its own exit code.
 */
import { type DescMessage, type MessageShape, toJson } from '@bufbuild/protobuf';
import { isPipeError, type Terminal, write } from '../terminal.ts';
import { escapeJson, escapeText } from './escape.ts';

export type OutputFormat = 'table' | 'json' | 'ndjson';

export interface Column<Row> {
  readonly title: string;
  readonly value: (row: Row) => string | number | bigint;
  /** Defaults to left. Numbers are aligned right. */
  readonly align?: 'left' | 'right';
}

/** The columns of a table. The first cell of each is its title. */
type Table = readonly { readonly cells: readonly string[]; readonly align: Column<never>['align'] }[];

/** One line of text, or a table. */
export type Block = string | Table;

/** Prints a list. `toPlain` returns the JSON form of a row. */
export function printRows<Row>(
  terminal: Terminal,
  format: OutputFormat,
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  toPlain: (row: Row) => unknown = (row) => row,
): Promise<boolean> {
  if (format === 'ndjson')
    return print(
      terminal,
      rows.map((row) => stringify(toPlain(row))),
    );
  return printOne(terminal, format, rows.map(toPlain), () => [table(rows, columns)]);
}

/** Prints one result: `plain` as JSON, or the lines and tables that `toText` returns. */
export async function printOne(
  terminal: Terminal,
  format: OutputFormat,
  plain: unknown,
  toText: () => readonly Block[] = () => [],
): Promise<boolean> {
  if (format !== 'table') return print(terminal, [stringify(plain, format === 'json' ? 2 : undefined)]);
  const bold = (text: string): string => (terminal.hasColour ? `\x1b[1m${text}\x1b[22m` : text);
  const blocks = toText();
  const widthOf = await widthFunctionFor(blocks.filter((block) => typeof block !== 'string'));
  const lines = blocks.flatMap((block) => {
    if (typeof block === 'string') return [escapeText(block)];
    const [header = '', ...rows] = layOut(block, widthOf);
    return [bold(header), ...rows];
  });
  return print(terminal, lines);
}

export function table<Row>(rows: readonly Row[], columns: readonly Column<Row>[]): Block {
  return columns.map(({ title, value, align }) => ({
    cells: [title, ...rows.map((row) => escapeText(String(value(row))))],
    align,
  }));
}

/** Loading the library's Unicode tables would take a tenth of a command's time, so plain ASCII does without them. */
async function widthFunctionFor(tables: readonly Table[]): Promise<(text: string) => number> {
  const isAscii = tables.flat().every(({ cells }) => cells.every((cell) => /^[ -~]*$/.test(cell)));
  return isAscii ? (text) => text.length : (await import('string-width')).default;
}

/** Lays out columns without borders, as kubectl does. */
function layOut(columns: Table, widthOf: (text: string) => number): string[] {
  const padded = columns.map(({ cells, align }) => {
    const widths = cells.map((cell) => widthOf(cell));
    const widest = widths.reduce((a, b) => Math.max(a, b));
    return cells.map((cell, index) => {
      const padding = ' '.repeat(widest - (widths[index] as number));
      return align === 'right' ? padding + cell : cell + padding;
    });
  });
  const lineAt = (index: number): string =>
    padded
      .map((cells) => cells[index])
      .join('  ')
      .trimEnd();
  return Array.from(padded[0]?.keys() ?? [], lineAt);
}

/** The proto3 JSON form of a message. */
export function plainOf<Schema extends DescMessage>(schema: Schema, message: MessageShape<Schema>): object {
  return toJson(schema, message, { alwaysEmitImplicit: true }) as object;
}

async function print(terminal: Terminal, lines: readonly string[]): Promise<boolean> {
  try {
    await write(terminal.stdout, lines.map((line) => `${line}\n`).join(''));
    return true;
  } catch (error) {
    if (isPipeError(error)) return false;
    throw error;
  }
}

function stringify(value: unknown, indent?: number): string {
  return escapeJson(JSON.stringify(value, (_key, entry) => (typeof entry === 'bigint' ? `${entry}` : entry), indent));
}
