/** Formats Markdown tables and human-readable numbers. */
import { type Estimate, estimateOf } from './statistics.ts';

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

/** Adds digits to a ratio that would round to 1, because the side of 1 that it is on decides between a win, a tie and a loss. */
export function formatRatio(ratio: number): string {
  let text = formatNumber(ratio);
  for (let digits = 3; ratio !== 1 && Number(text) === 1; digits++) text = ratio.toPrecision(digits);
  return text;
}

/** Formats the median of the rounds, with its confidence interval if there are several. */
export function formatEstimate(values: readonly number[], format: (value: number) => string = formatNumber): string {
  const estimate = estimateOf(values);
  const middle = format(estimate.median);
  return values.length < 2 ? middle : `${middle} ${formatInterval(estimate, format)}`;
}

export function formatInterval({ low, high }: Estimate, format: (value: number) => string): string {
  return `(${format(low)} to ${format(high)})`;
}
