/** The first pass over a CSV file, or over a sample of it: checks every row, and decides how each column is read. */

import { excerpt, type Layout, ReadFault } from '@fleetmq/record/rows';
import { ColumnSurvey } from './csv-column-survey.ts';
import type { CsvPlan } from './csv-converter.ts';
import { Table } from './csv-table.ts';
import type { CsvOptions } from './options.ts';
import type { FieldReadings } from './schema.ts';

/** Each earlier plan costs a pass over the stored part of the input. */
const earlierPlansMax = 8;

export class Survey {
  readonly table: Table;
  readonly #layout: Layout;
  readonly #options: CsvOptions;
  readonly #readings: FieldReadings | undefined;
  /** Undefined for a column that the caller keeps as text, or whose reading the schema decides. */
  readonly #columns: readonly (ColumnSurvey | undefined)[];

  constructor(layout: Layout, options: CsvOptions, readings?: FieldReadings) {
    const { textColumns = [], pointColumns = [] } = options;
    for (const [kind, names] of Object.entries({ text: textColumns, point: pointColumns })) {
      const unknown = names.find((name) => !layout.columns.includes(name));
      if (unknown === undefined) continue;
      const problem = `the ${kind} column "${excerpt(unknown)}" is not in the header: ${excerpt(layout.columns.join(', '))}`;
      throw new ReadFault(layout.headerLine || undefined, problem);
    }
    this.#layout = layout;
    this.#options = options;
    this.#readings = readings;
    this.#columns = layout.columns.map((name) =>
      textColumns.includes(name) || readings?.get(name)?.reading ? undefined : new ColumnSurvey(name),
    );
    this.table = new Table(layout, options, (cells, line) => {
      for (let index = 0; index < cells.length; index++)
        this.#columns[index]?.add((cells[index] as string).trim(), line);
    });
  }

  /** The plan for the rows before `endLine`. Throws a ReadFault if a number format is in doubt. */
  plan(endLine: number = Number.POSITIVE_INFINITY): CsvPlan {
    const layout = this.#layout;
    const marks = new Set(this.#columns.flatMap((column) => column?.mark(endLine) ?? []));
    const context = { delimiter: layout.delimiter, options: this.#options, marks };
    const columns = this.#columns.map((column, index) => {
      const field = this.#readings?.get(layout.columns[index] as string);
      const reading = column?.decide(context, endLine) ?? field?.reading ?? 'text';
      return { reading, field, notes: column?.notes(reading, context) ?? { textBecause: undefined } };
    });
    return { layout, context, columns };
  }

  /**
   * The other plans that an earlier run may have had, when the file was shorter or was sampled. The latest is first.
   */
  earlierPlans(): CsvPlan[] {
    const keyOf = ({ columns }: CsvPlan): string => columns.map(({ reading }) => reading).join();
    const plans = new Map<string, CsvPlan>();
    const current = keyOf(this.plan());
    const lines = new Set(this.#columns.flatMap((column) => column?.lines ?? []));
    for (const line of [...lines].sort((a, b) => b - a)) {
      if (plans.size === earlierPlansMax) break;
      try {
        const plan = this.plan(line);
        if (keyOf(plan) !== current && !plans.has(keyOf(plan))) plans.set(keyOf(plan), plan);
      } catch (error) {
        // A run that hit this ambiguity stored nothing.
        if (!(error instanceof ReadFault)) throw error;
      }
    }
    return [...plans.values()];
  }
}
