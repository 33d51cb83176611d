/** Describes how a CSV file was read, and the cells that did not fit their column. */
import type { LoadRemedy } from '@fleetmq/record/rows';
import type { CsvCells, CsvColumn, LoadProgress } from '../load/options.ts';
import { countOf } from './quantities.ts';

const columnsShown = 100;

/** Words a remedy as an instruction, in the terms of the caller's interface. */
type Advise = (remedy: LoadRemedy) => string;

export function describeReading({ csv, columns }: Pick<LoadProgress, 'csv' | 'columns'>, advise: Advise): string[] {
  if (csv === undefined) return [];
  const names = columns?.map(describeColumn) ?? csv.columns;
  const more = names.length > columnsShown ? ` and ${names.length - columnsShown} more` : '';
  const where = csv.headerLine === 0 ? '' : ` on line ${csv.headerLine}`;
  const skipped = csv.titleRows === 0 ? '' : `; skipped ${countOf(csv.titleRows, 'row')} above it`;
  const { emptyRows, otherDelimiter: value } = csv;
  const isOneText = columns?.length === 1 && columns[0]?.type === 'text';
  const split = value && advise({ option: 'delimiter', value, when: 'if that separates the cells' });
  return [
    `columns${where}: ${names.slice(0, columnsShown).join(', ')}${more}${skipped}`,
    ...(isOneText ? [`each row is read as one cell${split ? `; ${split}` : ''}`] : []),
    ...(emptyRows
      ? [
          `skipped ${countOf(emptyRows.count, 'row')} with only empty cells, first on line ${emptyRows.examples[0]?.line}`,
        ]
      : []),
    ...(columns ?? []).flatMap((column) => noticesOf(column, advise)),
  ];
}

function describeColumn({ name, type, decimalMark }: CsvColumn): string {
  return `${name} (${type}${decimalMark === ',' ? ' with a decimal comma' : ''})`;
}

function noticesOf(
  { name, type, missing, misfits, textBecause, assumed, remedy }: CsvColumn,
  advise: Advise,
): string[] {
  const advice = remedy ? `; ${advise(remedy)}` : '';
  const notices = [
    missing && `null replaces ${describeCells(missing)}`,
    misfits && `not a ${type}, so kept as text: ${describeCells(misfits)}`,
    textBecause && `all of it is text because of ${describeCells(textBecause)}${advice}`,
    assumed && `${assumed.text} on line ${assumed.line} is read as a number with three decimals${advice}`,
  ];
  return notices.filter((notice) => notice !== undefined).map((notice) => `column ${name}: ${notice}`);
}

function describeCells({ count, examples }: CsvCells): string {
  const more = count > examples.length ? ` and ${countOf(count - examples.length, 'more cell')}` : '';
  return examples.map(({ line, text }) => `${JSON.stringify(text)} on line ${line}`).join(', ') + more;
}
