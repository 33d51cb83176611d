/**
 * Draws horizontal bar charts as SVG, without a library. Rows are grouped, and each column has its own scale and value
 * labels.
 */
import { drawPage, margin, round, text, width } from './svg.ts';

export interface BarChart {
  readonly title: string;
  readonly subtitle: string;
  readonly columns: readonly BarColumn[];
  readonly groups: readonly BarGroup[];
}

export interface BarColumn {
  readonly title: string;
  readonly hint: string;
}

export interface BarGroup {
  readonly title: string;
  readonly rows: readonly BarRow[];
}

export interface BarRow {
  readonly label: string;
  /** `ours` is highlighted. */
  readonly tone: 'ours' | 'other';
  /** One per column; undefined leaves it empty. */
  readonly bars: readonly (Bar | undefined)[];
}

export interface Bar {
  readonly value: number;
  /** The label next to the bar. */
  readonly text: string;
}

const labelWidth = 190;
const columnGap = 20;
const textWidth = 210;
const rowHeight = 22;
const barHeight = 14;
const groupGap = 14;
const groupTitleHeight = 24;
const headHeight = 104;
const footHeight = 40;

/** `footer` names the source of the figures. */
export function drawBarChart({ title, subtitle, columns, groups }: BarChart, footer: string): string {
  const columnWidth = (width - 2 * margin - labelWidth - (columns.length - 1) * columnGap) / columns.length;
  const barWidth = columnWidth - textWidth;
  const leftOf = (column: number): number => margin + labelWidth + column * (columnWidth + columnGap);
  const most = columns.map((_, column) =>
    Math.max(...groups.flatMap(({ rows }) => rows.map(({ bars }) => bars[column]?.value ?? 0))),
  );
  const parts = columns.flatMap(({ title: head, hint }, column) => [
    text({ x: leftOf(column), y: headHeight - 14, words: head, classes: 'group' }),
    text({ x: leftOf(column) + columnWidth, y: headHeight - 14, words: hint, classes: 'muted', anchor: 'end' }),
  ]);
  let y = headHeight;
  for (const group of groups) {
    parts.push(`<line class="line" x1="${margin}" x2="${width - margin}" y1="${y}" y2="${y}"/>`);
    parts.push(text({ x: margin, y: y + 17, words: group.title, classes: 'group' }));
    y += groupTitleHeight;
    for (const { label, tone, bars } of group.rows) {
      const baseline = y + 15;
      parts.push(text({ x: margin + 10, y: baseline, words: label, classes: tone === 'ours' ? '' : 'muted' }));
      bars.forEach((bar, column) => {
        if (bar === undefined) return;
        const length = Math.max(1, (bar.value / (most[column] as number)) * barWidth);
        const [x, top] = [leftOf(column), y + (rowHeight - barHeight) / 2];
        parts.push(
          `<rect class="${tone}" x="${round(x)}" y="${top}" width="${round(length)}" height="${barHeight}" rx="2"/>`,
        );
        parts.push(text({ x: x + length + 6, y: baseline, words: bar.text, classes: '' }));
      });
      y += rowHeight;
    }
    y += groupGap;
  }
  return drawPage({ title, subtitle, footer, height: y + footHeight }, parts);
}
