/**
 * Decides the one reading of a CSV column from its cells. A column is numeric or boolean only if all of its values are,
 * so a reading never loses a value. It throws a ReadFault if the decimal mark is in doubt.
 *
 * The survey keeps the first cell with each trait, so it can also decide for the file as it was up to an earlier line.
 */
import { excerpt } from '@fleetmq/record/rows';
import { type LoadRemedy, ReadFault } from '../load-fault.ts';
import type { CsvCell, CsvCells, CsvOptions } from '../load-options.ts';
import { booleanOf, type DecimalMark, isInteger, isMissing, numberOf } from './cells.ts';

/** `empty` and `integer` are still open: a cell after the survey can settle the type or the decimal mark. */
export type Reading = 'empty' | 'text' | 'boolean' | 'integer' | DecimalMark;

/** `only.` is a number with that decimal mark alone. `either.` contains that character, and is a number with both. */
type Trait =
  | 'text'
  | 'missing'
  | 'boolean'
  | 'integer'
  | 'spaced'
  | 'commaDecimal'
  | `${'only' | 'either'}${DecimalMark}`
  | 'pointDecimal';

export interface NumberContext {
  readonly delimiter: string;
  readonly options: CsvOptions;
  /** The decimal marks that the file's numeric columns use beyond doubt. */
  readonly marks: ReadonlySet<DecimalMark>;
}

const examplesMax = 5;

export class CellTally implements CsvCells {
  count = 0;
  readonly examples: CsvCell[] = [];

  add(text: string, line: number): void {
    if (++this.count <= examplesMax) this.examples.push({ line, text: excerpt(text) });
  }

  report(): CsvCells | undefined {
    return this.count === 0 ? undefined : { count: this.count, examples: [...this.examples] };
  }
}

export class ColumnSurvey {
  readonly #name: string;
  readonly #isLate: boolean;
  readonly #first = new Map<Trait, CsvCell>();
  readonly #texts = new CellTally();
  #values = 0;

  /** `isLate`: the cells come after the first pass. */
  constructor(name: string, isLate = false) {
    this.#isLate = isLate;
    this.#name = name;
  }

  /** The lines at which the reading may have changed. */
  get lines(): number[] {
    return [...this.#first.values()].map(({ line }) => line);
  }

  /** `text` is trimmed. */
  add(text: string, line: number): void {
    if (text === '') return;
    const trait = traitOf(text);
    if (trait === 'text') this.#texts.add(text, line);
    else if (trait !== 'missing') this.#values++;
    this.#note(trait, text, line);
    if (trait === 'only.' && text.includes('.')) this.#note('pointDecimal', text, line);
    if (trait === 'only,' && text.includes(',')) this.#note('commaDecimal', text, line);
  }

  /** The decimal mark that the cells before `endLine` show beyond doubt. */
  mark(endLine: number): DecimalMark | undefined {
    const has = (trait: Trait): boolean => this.#cell(trait, endLine) !== undefined;
    if (has('text') || has('only.') === has('only,')) return undefined;
    return has('pointDecimal') ? '.' : has('commaDecimal') ? ',' : undefined;
  }

  decide(context: NumberContext, endLine: number): Reading {
    const has = (trait: Trait): boolean => this.#cell(trait, endLine) !== undefined;
    const { decimalMark } = context.options;
    const hasMarks = has('only.') || has('only,') || has('either.') || has('either,');
    const hasNumbers = hasMarks || has('integer') || has('spaced');
    if (has('text') || (has('only.') && has('only,')) || (has('boolean') && hasNumbers)) return 'text';
    if (!hasNumbers) return has('boolean') ? 'boolean' : has('missing') ? 'text' : 'empty';
    if (decimalMark !== undefined) return has(decimalMark === '.' ? 'only,' : 'only.') ? 'text' : decimalMark;
    // Without decimals, `170 555 123` is as likely a phone number.
    if (!hasMarks) return has('spaced') ? 'text' : 'integer';
    return this.#inferMark(context, endLine);
  }

  /** For a text column that mostly holds numbers or booleans: the cells that are the reason. */
  obstacles(): CsvCells | undefined {
    if (this.#texts.count > 0) return this.#texts.count <= this.#values ? this.#texts.report() : undefined;
    const traits: Trait[] = ['boolean', 'only,', 'either,', 'only.', 'spaced'];
    const cell = traits.map((trait) => this.#first.get(trait)).find((each) => each !== undefined);
    return cell && { count: 1, examples: [cell] };
  }

  #inferMark({ delimiter, options, marks }: NumberContext, endLine: number): Reading {
    const cell = (trait: Trait): CsvCell | undefined => this.#cell(trait, endLine);
    const [eitherPoint, eitherComma] = [cell('either.'), cell('either,')];
    if (cell('pointDecimal') !== undefined) return '.';
    if (cell('commaDecimal') !== undefined && delimiter !== ',') return ',';
    const unsure = cell('only,') ?? cell('only.') ?? eitherComma ?? (eitherPoint as CsvCell);
    // Spreadsheets separate cells with semicolons where the decimal mark is a comma.
    const usesPoint = !marks.has(',') && (marks.has('.') || delimiter !== ';');
    if (unsure === eitherPoint && usesPoint) return '.';
    const usesComma = marks.has(',') && !marks.has('.') && delimiter !== ',';
    if (unsure === eitherComma && eitherPoint === undefined && usesComma) return ',';
    // A column in which every cell is like `1,2` or `100,200,300` can be lists, which text preserves.
    const isAllUnsure = cell('integer') === undefined && eitherPoint === undefined;
    if (isAllUnsure && (delimiter !== ';' || unsure !== eitherComma)) return 'text';
    const remedies: LoadRemedy[] = (['.', ','] as const).flatMap((mark) => {
      const number = numberOf(unsure.text, mark);
      return number === undefined ? [] : [{ option: 'decimalMark', value: mark, when: `to read it as ${number}` }];
    });
    // After the first pass, rows with numbers in this column may be stored, which a text column would contradict.
    if (!this.#isLate)
      remedies.push({
        option: 'textColumns',
        value: [...(options.textColumns ?? []), this.#name],
        when: 'to keep it as text',
      });
    throw new ReadFault(
      unsure.line,
      `the format of ${unsure.text} in column "${excerpt(this.#name)}" is ambiguous`,
      remedies,
    );
  }

  #note(trait: Trait, text: string, line: number): void {
    if (!this.#first.has(trait)) this.#first.set(trait, { line, text: excerpt(text) });
  }

  #cell(trait: Trait, endLine: number): CsvCell | undefined {
    const cell = this.#first.get(trait);
    return cell !== undefined && cell.line < endLine ? cell : undefined;
  }
}

function traitOf(text: string): Trait {
  if (isInteger(text)) return 'integer';
  if (isMissing(text)) return 'missing';
  if (text.charCodeAt(0) > 0x39) return booleanOf(text) === undefined ? 'text' : 'boolean';
  const [withPoint, withComma] = [numberOf(text, '.') !== undefined, numberOf(text, ',') !== undefined];
  if (withPoint !== withComma) return withPoint ? 'only.' : 'only,';
  if (!withPoint) return 'text';
  return text.includes('.') ? 'either.' : text.includes(',') ? 'either,' : 'spaced';
}
