/** Formats Markdown tables and human-readable numbers. */
import { median } from './statistics.ts';

export interface Table {
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** How it was measured, and what the columns mean. */
  readonly note: string;
}

export function formatTable(table: Table): string {
  return [`### ${table.title}`, formatRows(table), table.note].join('\n\n');
}

/** A table without its heading and note. */
export function formatRows({ columns, rows }: Pick<Table, 'columns' | 'rows'>): string {
  return [columns, columns.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

const whole = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });

export function formatCount(value: number): string {
  return whole.format(value);
}

/** Formats a number with about three significant digits. */
export function formatNumber(value: number): string {
  return value >= 100 ? whole.format(value) : value.toFixed(value >= 10 ? 1 : 2);
}

/** Formats the median, and the range of the runs as a percentage of it. */
export function formatSpread(values: readonly number[], format: (value: number) => string = formatNumber): string {
  const middle = median(values);
  if (values.length < 2) return format(middle);
  if (middle === 0) return values.some((value) => value > 0) ? `0 (up to ${format(Math.max(...values))})` : '0';
  const spread = ((Math.max(...values) - Math.min(...values)) / middle) * 100;
  return `${format(middle)} (${spread.toFixed(0)}%)`;
}
