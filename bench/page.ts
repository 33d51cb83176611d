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
const twoDigits = new Intl.NumberFormat('en-US', { minimumSignificantDigits: 2, maximumSignificantDigits: 2 });

export function formatCount(value: number): string {
  return whole.format(value);
}

/** Formats a measured number with two significant digits, because further ones would be noise. */
export function formatNumber(value: number): string {
  return value === 0 ? '0' : twoDigits.format(value);
}

/** Formats the median, and the range of the runs as a percentage of it. */
export function formatSpread(values: readonly number[]): string {
  const middle = median(values);
  if (values.length < 2) return formatNumber(middle);
  if (middle === 0) return values.some((value) => value > 0) ? `0 (up to ${formatNumber(Math.max(...values))})` : '0';
  return `${formatNumber(middle)} (${((rangeOf(values) / middle) * 100).toFixed(0)}%)`;
}

/** Whether the spread is over 100%. The pages leave such a figure out. */
export function isUnstable(values: readonly number[]): boolean {
  const middle = median(values);
  return middle > 0 && rangeOf(values) > middle;
}

export function formatIfStable(values: readonly number[]): string {
  return isUnstable(values) ? 'unstable' : formatSpread(values);
}

function rangeOf(values: readonly number[]): number {
  return Math.max(...values) - Math.min(...values);
}
