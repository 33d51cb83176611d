/**
 * Decides the one reading of a CSV column from its cells. A column is numeric or boolean only if all of its values are,
 * so a reading never loses a value. It throws a ReadFault if the decimal mark is in doubt.
 *
 * The survey keeps the first cell with each trait, so it can also decide for the file as it was up to an earlier line.
 */
import {
  booleanOf,
  type DecimalMark,
  excerpt,
  hasBareExponent,
  isInteger,
  isMissing,
  type LoadRemedy,
  numberOf,
  ReadFault,
} from '@fleetmq/record/rows';
import type { CsvCell, CsvCells, CsvColumn, CsvOptions } from './options.ts';

/** `empty` and `integer` are still open: a cell after the survey can settle the type or the decimal mark. */
export type Reading = 'empty' | 'text' | 'boolean' | 'integer' | DecimalMark;

/** What a user should know about a reading. */
export type ColumnNotes = Pick<CsvColumn, 'textBecause' | 'assumed' | 'remedy'>;

/**
 * `only.` is a number with that decimal mark alone, and `shows.` is one that cannot be a list either. `either.`
 * contains that character, and is a number with both marks.
 */
type Trait =
  | 'text'
  | 'missing'
  | 'boolean'
  | 'integer'
  | 'nonZeroInteger'
  | 'trailingZero'
  | 'exponent'
  | 'bareExponent'
  | 'spaced'
  | 'commaDecimal'
  | `${'only' | 'either' | 'shows'}${DecimalMark}`;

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
  /** The one text that all cells of `#texts` have. */
  #soleText: string | undefined;

  /** `isLate` means that the cells come after the first pass. */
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
    if (trait === 'text') {
      this.#soleText = this.#texts.count === 0 || text === this.#soleText ? text : undefined;
      this.#texts.add(text, line);
    }
    this.#note(trait, text, line);
    if (trait === 'integer') {
      if (text !== '0') this.#note('nonZeroInteger', text, line);
      if (text.includes('e') || text.includes('E')) this.#note('exponent', text, line);
    } else if (trait === 'either.') {
      if (text.endsWith('0')) this.#note('trailingZero', text, line);
    } else if (trait === 'only.') {
      if (text.includes('.') || hasShortFirstGroup(text)) this.#note('shows.', text, line);
    } else if (trait === 'only,') {
      if (text.includes(',')) this.#note('commaDecimal', text, line);
      else if (hasShortFirstGroup(text)) this.#note('shows,', text, line);
    }
  }

  /** The decimal mark that the cells before `endLine` show beyond doubt. */
  mark(endLine: number): DecimalMark | undefined {
    const has = (trait: Trait): boolean => this.#cell(trait, endLine) !== undefined;
    if (has('text') || has('only.') === has('only,')) return undefined;
    return has('shows.') ? '.' : has('shows,') || has('commaDecimal') ? ',' : undefined;
  }

  decide(context: NumberContext, endLine: number): Reading {
    const has = (trait: Trait): boolean => this.#cell(trait, endLine) !== undefined;
    const decimalMark = this.#givenMark(context);
    const hasMarks = has('only.') || has('only,') || has('either.') || has('either,');
    const hasNumbers = hasMarks || has('integer') || has('spaced');
    if (has('text') || (has('only.') && has('only,')) || (has('boolean') && hasNumbers)) return 'text';
    if (has('bareExponent') && !hasMarks && !has('exponent')) return 'text';
    if (!hasNumbers) return has('boolean') ? 'boolean' : has('missing') ? 'text' : 'empty';
    if (decimalMark !== undefined) return has(decimalMark === '.' ? 'only,' : 'only.') ? 'text' : decimalMark;
    // Without decimals, `170 555 123` is as likely a phone number.
    if (!hasMarks) return has('spaced') ? 'text' : has('bareExponent') ? '.' : 'integer';
    return this.#inferMark(context, endLine);
  }

  /** Explains a text column that has numbers or booleans, and a decimal mark that the column itself does not show. */
  notes(reading: Reading, context: NumberContext): ColumnNotes {
    const first = (...traits: Trait[]): CsvCell | undefined =>
      traits.map((trait) => this.#first.get(trait)).find((cell) => cell !== undefined);
    if (reading === '.' || reading === ',') {
      const isShown = this.#givenMark(context) !== undefined || first('only.', 'only,') !== undefined;
      // Programs that separate cells with commas do not separate thousands with points.
      const assumed = isShown || context.delimiter === ',' ? undefined : first(`either${reading}`);
      const remedy = assumed && this.#markRemedy(assumed, reading === '.' ? ',' : '.', context);
      return { textBecause: undefined, assumed, remedy };
    }
    const odd = first('boolean', 'only,', 'either,', 'only.', 'spaced');
    if (reading !== 'text' || (odd ?? first('integer', 'either.')) === undefined) return { textBecause: undefined };
    if (this.#texts.count > 0) {
      const marker = this.#soleText ?? '';
      const value = [...(context.options.nullValues ?? []), marker];
      const remedy: LoadRemedy = { option: 'nullValues', value, when: 'if that marks a missing value' };
      return { textBecause: this.#texts.report(), remedy: /^\D{1,20}$/.test(marker) ? remedy : undefined };
    }
    const cell = odd ?? first('bareExponent');
    const textBecause = cell && { count: 1, examples: [cell] };
    if (cell === undefined || first('boolean') || (first('only.') && first('only,'))) return { textBecause };
    return { textBecause, remedy: this.#markRemedy(cell, first('only,') ? ',' : '.', context) };
  }

  #givenMark({ options }: NumberContext): DecimalMark | undefined {
    return options.pointColumns?.includes(this.#name) ? '.' : options.decimalMark;
  }

  #inferMark(context: NumberContext, endLine: number): Reading {
    const { delimiter, options, marks } = context;
    const cell = (trait: Trait): CsvCell | undefined => this.#cell(trait, endLine);
    const [eitherPoint, eitherComma] = [cell('either.'), cell('either,')];
    if (cell('shows.') !== undefined) return '.';
    if (delimiter !== ',' && (cell('commaDecimal') ?? cell('shows,')) !== undefined) return ',';
    const unsure = cell('only,') ?? cell('only.') ?? eitherComma ?? (eitherPoint as CsvCell);
    // A program writes decimals as `1.250` and `980.000`, or as `1.25` and `980`. `1.250` with `980` suggests
    // thousands.
    const mayBeCounts = delimiter !== ',' && cell('nonZeroInteger') !== undefined && cell('trailingZero') !== undefined;
    // Spreadsheets separate cells with semicolons where the decimal mark is a comma.
    const usesPoint = !marks.has(',') && (marks.has('.') || delimiter !== ';');
    if (unsure === eitherPoint && usesPoint && !mayBeCounts) return '.';
    const usesComma = marks.has(',') && !marks.has('.') && delimiter !== ',';
    if (unsure === eitherComma && eitherPoint === undefined && usesComma) return ',';
    // A column in which every cell is like `1,2` or `100,200,300` can be lists, which text preserves.
    const isAllUnsure = cell('integer') === undefined && eitherPoint === undefined;
    if (isAllUnsure && (delimiter !== ';' || unsure !== eitherComma)) return 'text';
    const remedies = (['.', ','] as const).flatMap((mark) => this.#markRemedy(unsure, mark, context) ?? []);
    const doubt = remedies.length > 1 ? 'has an ambiguous number format' : 'is either a number or a list';
    // After the first pass, rows with numbers in this column may be stored, which a text column would contradict.
    if (!this.#isLate)
      remedies.push({
        option: 'textColumns',
        value: [...(options.textColumns ?? []), this.#name],
        when: 'to keep it as text',
      });
    throw new ReadFault(unsure.line, `${unsure.text} in column "${excerpt(this.#name)}" ${doubt}`, remedies);
  }

  /** The option that gives this column the mark, if the cell is then a number. */
  #markRemedy({ text }: CsvCell, mark: DecimalMark, { options, marks }: NumberContext): LoadRemedy | undefined {
    const number = numberOf(text, mark);
    if (number === undefined) return undefined;
    const when = `to read it as ${number}`;
    return mark === '.' && (marks.has(',') || options.decimalMark === ',')
      ? { option: 'pointColumns', value: [...(options.pointColumns ?? []), this.#name], when }
      : { option: 'decimalMark', value: mark, when };
  }

  #note(trait: Trait, text: string, line: number): void {
    if (!this.#first.has(trait)) this.#first.set(trait, { line, text: excerpt(text) });
  }

  #cell(trait: Trait, endLine: number): CsvCell | undefined {
    const cell = this.#first.get(trait);
    return cell !== undefined && cell.line < endLine ? cell : undefined;
  }
}

/** `1,950,000` is a number, whereas `100,200,300` may be a list of codes. */
function hasShortFirstGroup(text: string): boolean {
  return /^-?\d\d?[.,]/.test(text);
}

function traitOf(text: string): Trait {
  if (isInteger(text)) return 'integer';
  if (isMissing(text)) return 'missing';
  if (text.charCodeAt(0) > 0x39) return booleanOf(text) === undefined ? 'text' : 'boolean';
  const [withPoint, withComma] = [numberOf(text, '.') !== undefined, numberOf(text, ',') !== undefined];
  if (withPoint !== withComma) return withPoint ? 'only.' : 'only,';
  if (!withPoint) return hasBareExponent(text) ? 'bareExponent' : 'text';
  return text.includes('.') ? 'either.' : text.includes(',') ? 'either,' : 'spaced';
}
