/** Describes how a CSV file was read, and the cells that did not fit their column. */
import type { CsvCells, CsvColumn, LoadProgress } from '../streaming/load-options.ts';
import { countOf } from './quantities.ts';

const columnsShown = 100;

export function describeReading({ csv, columns }: Pick<LoadProgress, 'csv' | 'columns'>): string[] {
  if (csv === undefined) return [];
  const names = columns?.map(describeColumn) ?? csv.columns;
  const more = names.length > columnsShown ? ` and ${names.length - columnsShown} more` : '';
  const where = csv.headerLine === 0 ? '' : ` on line ${csv.headerLine}`;
  const skipped = csv.titleRows === 0 ? '' : `; skipped ${countOf(csv.titleRows, 'row')} above it`;
  return [
    `columns${where}: ${names.slice(0, columnsShown).join(', ')}${more}${skipped}`,
    ...(columns ?? []).flatMap(noticesOf),
  ];
}

function describeColumn({ name, type, decimalMark }: CsvColumn): string {
  return `${name} (${type}${decimalMark === ',' ? ' with a decimal comma' : ''})`;
}

function noticesOf({ name, type, missing, misfits, textBecause }: CsvColumn): string[] {
  const notices = [
    missing && `null replaces ${describeCells(missing)}`,
    misfits && `not a ${type}, so kept as text: ${describeCells(misfits)}`,
    textBecause && `all of it is text because of ${describeCells(textBecause)}`,
  ];
  return notices.filter((notice) => notice !== undefined).map((notice) => `column ${name}: ${notice}`);
}

function describeCells({ count, examples }: CsvCells): string {
  const more = count > examples.length ? ` and ${countOf(count - examples.length, 'more cell')}` : '';
  return examples.map(({ line, text }) => `${JSON.stringify(text)} on line ${line}`).join(', ') + more;
}
