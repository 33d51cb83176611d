/**
 * Finds the delimiter and the header of a CSV file from its first rows, for the client and the gateway. Where two
 * layouts are plausible it must not pick one: it throws a ReadFault with the option for each. A row that cannot be
 * parsed is never skipped as a title.
 */
import { excerpt } from '@fleetmq/shared';
import { type Shape, shapeOf } from './csv-cells.ts';
import { cellsOf, columnNames, isBlank, scanRow } from './csv-syntax.ts';
import { type LoadRemedy, ReadFault, syntaxFault } from './fault.ts';

/** The members of the client's `CsvOptions` that affect the layout. */
interface LayoutOptions {
  readonly delimiter?: string | undefined;
  readonly headerLine?: number | undefined;
  readonly columns?: readonly string[] | undefined;
  readonly quoting?: boolean | undefined;
  readonly skipFooter?: number | undefined;
  readonly nullValues?: readonly string[] | undefined;
}

/** The client's `CsvLayout` describes the members that it reports. */
export interface Layout {
  readonly delimiter: string;
  readonly headerLine: number;
  readonly titleRows: number;
  readonly columns: readonly string[];
  readonly otherDelimiter?: string | undefined;
  /** The header's cells as written, or the names that the caller gave. */
  readonly cells: readonly string[];
  /** The position and line at which the data starts. */
  readonly data: Position;
}

interface Position {
  readonly position: number;
  readonly line: number;
}

interface Row {
  readonly cells: readonly string[];
  readonly shapes: readonly Shape[];
  readonly filled: number;
  readonly line: number;
  readonly followsBlank: boolean;
  readonly next: Position;
  readonly fault: ReadFault | undefined;
}

interface Sample {
  readonly delimiter: string;
  readonly rows: readonly Row[];
}

const delimiters = ['\t', ';', ',', '|'];
const sampleRowsMax = 50;
/** More multi-cell rows than this above a header are more likely a separate table than metadata. */
const metadataRowsMax = 10;

/** `bytes` start at position 0. Returns undefined for a file without rows. */
export function findLayout(bytes: Uint8Array, isLast: boolean, options: LayoutOptions): Layout | undefined {
  const { samples, start, skipped } = sampleStart(bytes, isLast, options);
  const { delimiter, rows } = chooseDelimiter(samples);
  if (rows.length === 0) {
    if (!isLast) throw new ReadFault(start.line, `no row ends within the first ${bytes.length} bytes`);
    if (options.headerLine !== undefined)
      throw new ReadFault(undefined, `the input has no header on line ${options.headerLine}`);
    return undefined;
  }
  if (options.columns !== undefined && options.headerLine === undefined) {
    const { columns } = options;
    return { delimiter, headerLine: 0, titleRows: 0, columns: columnNames(columns), cells: columns, data: start };
  }
  const index = options.headerLine === undefined ? findHeader(rows) : 0;
  const header = rows[index] as Row;
  if (header.fault !== undefined) throw header.fault;
  const cells = options.columns ?? header.cells;
  const titleRows = index + skipped;
  const layout = {
    delimiter,
    headerLine: header.line,
    titleRows,
    columns: columnNames(cells),
    cells,
    data: header.next,
  };
  const otherDelimiter = samples.length > 1 && cells.length === 1 ? findOtherDelimiter(rows) : undefined;
  return otherDelimiter === undefined ? layout : { ...layout, otherDelimiter };
}

/**
 * Whether the start of a stream has enough rows for `findLayout`. An ordinary table needs only its header and one row,
 * so that a slow stream is not held back.
 */
export function showsLayout(bytes: Uint8Array, options: LayoutOptions): boolean {
  const { samples } = sampleStart(bytes, false, options);
  return samples.filter(isOrdinary).length === 1 || samples.every(({ rows }) => rows.length === sampleRowsMax);
}

function isOrdinary({ rows: [header, first] }: Sample): boolean {
  if (header === undefined || first === undefined || first.followsBlank) return false;
  const isLabel = header.cells[0]?.trimEnd().endsWith(':') === true;
  const isNamed = header.filled > 1 && header.shapes.every((shape) => shape === 'name');
  return isNamed && !isLabel && first.cells.length === header.filled;
}

/** Splits the first rows with each possible delimiter. `skipped` counts the titles above `headerLine`. */
function sampleStart(
  bytes: Uint8Array,
  isLast: boolean,
  options: LayoutOptions,
): { samples: Sample[]; start: Position; skipped: number } {
  const head = String.fromCharCode(...bytes.subarray(0, 16)).replace(/^\xef\xbb\xbf/, '');
  if (/^\[? *\{ *"|^\[ *["[]/.test(head)) throw new ReadFault(1, 'the input looks like JSON, not CSV');
  // Excel reads the delimiter from a first line such as `sep=;`.
  const declared = /^"?sep=([\t!#-~])"?[\r\n,;\t]/i.exec(head)?.[1];
  const { start, skipped } = skipTo(bytes, isLast, Math.max(options.headerLine ?? 1, declared === undefined ? 1 : 2));
  const fixed = options.delimiter || declared;
  const samples = (fixed === undefined ? delimiters : [fixed]).map((delimiter) => ({
    delimiter,
    rows: sampleRows(bytes, isLast, start, delimiter, options),
  }));
  return { samples, start, skipped: declared === undefined ? skipped : skipped - 1 };
}

/** For a file that is read as one column: a character that splits each of its rows into equally many cells. */
function findOtherDelimiter(rows: readonly Row[]): string | undefined {
  const texts = rows.map(({ cells }) => cells.join());
  return [...new Set(texts[0]?.match(/[ !#-/:-@[-^`{-~]/g))].find((candidate) => {
    const split = texts.map((text) => text.split(candidate));
    return split.length > 1 && split.every((cells) => cells.length === split[0]?.length);
  });
}

/** Skips lines without parsing them, and counts those that are not blank. */
function skipTo(bytes: Uint8Array, isLast: boolean, line: number): { start: Position; skipped: number } {
  let [position, skipped] = [0, 0];
  for (let at = 1; at < line && position < bytes.length; at++) {
    const row = scanRow(bytes, position, isLast, ',', false);
    if (row?.bytes.some((byte) => !' \t,;|'.includes(String.fromCharCode(byte)))) skipped++;
    position = row?.next ?? bytes.length;
  }
  return { start: { position, line }, skipped };
}

function sampleRows(
  bytes: Uint8Array,
  isLast: boolean,
  start: Position,
  delimiter: string,
  options: LayoutOptions,
): Row[] {
  const { quoting, skipFooter = 0, nullValues = [] } = options;
  const rows: Row[] = [];
  for (let at = start, followsBlank = false; rows.length < sampleRowsMax + skipFooter && at.position < bytes.length;) {
    const row = scanRow(bytes, at.position, isLast, delimiter, quoting);
    if (row === undefined) break;
    let cells = ['?'];
    let fault: ReadFault | undefined;
    try {
      cells = cellsOf(row.bytes, delimiter, quoting);
    } catch (error) {
      // With the wrong delimiter valid quoting looks invalid, so this counts only once the delimiter is chosen.
      fault = syntaxFault(error, at.line);
    }
    const filled = cells.filter((cell) => !isBlank(cell)).length;
    const next = { position: row.next, line: at.line + row.lines };
    const shapes = cells.map((cell) => (nullValues.includes(cell.trim()) ? 'missing' : shapeOf(cell)));
    if (filled > 0) rows.push({ cells, shapes, filled, line: at.line, followsBlank, next, fault });
    [at, followsBlank] = [next, filled === 0];
  }
  return rows.slice(0, Math.max(1, rows.length - skipFooter));
}

/** Picks the delimiter that splits the most rows into equally many cells, and then the one that gives more columns. */
function chooseDelimiter(samples: readonly Sample[]): Sample {
  const scores = samples.map(({ rows }) => scoreOf(rows));
  const highest = Math.max(...scores);
  if (highest === 0) return samples.find(({ delimiter }) => delimiter === ',') ?? (samples[0] as Sample);
  const tied = samples.filter((_, index) => scores[index] === highest);
  const named = tied.filter(({ rows }) => namesData(rows, 0));
  const [best, rival] = (named.length > 0 ? named : tied) as [Sample, Sample?];
  // Text rarely contains tabs.
  if (rival === undefined || best.delimiter === '\t') return best;
  const [first, second] = [best, rival].map(({ delimiter }) => JSON.stringify(delimiter));
  throw new ReadFault(
    best.rows[0]?.line,
    `either ${first} or ${second} could be the delimiter`,
    [best, rival].map(({ delimiter, rows }) => ({
      option: 'delimiter',
      value: delimiter,
      when: `to read ${show(rows[0] as Row)}`,
    })),
  );
}

function scoreOf(rows: readonly Row[]): number {
  if (isOneColumn(rows)) return 0;
  const counts = new Map<number, number>();
  for (const { cells } of rows) if (cells.length > 1) counts.set(cells.length, (counts.get(cells.length) ?? 0) + 1);
  const scores = [...counts].map(([width, count]) => count / rows.length + width / 1e9);
  return Math.max(0, ...scores);
}

/** The delimiter appears only in scattered values, and not in the first row. */
function isOneColumn(rows: readonly Row[]): boolean {
  const widths = rows.map(({ cells }) => cells.length);
  return widths[0] === 1 && !widths.some((width, at) => width > 1 && (widths[at + 1] ?? 0) > 1);
}

function findHeader(rows: readonly Row[]): number {
  const index = afterMetadata(rows, afterTitles(rows));
  for (const { fault } of rows.slice(0, index + 1)) if (fault !== undefined) throw fault;
  const header = rows[index] as Row;
  const top = rows[0] as Row;
  const oneColumn: LoadRemedy = { option: 'delimiter', value: '\t', when: 'if the file has one column' };
  const topRemedy = top.cells.length === 1 ? oneColumn : headerAt(top);
  const rival = rows.find((_, at) => at > index && isRival(rows, index, at));
  if (rival !== undefined) {
    const remedies = [rival, header].map(headerAt);
    const mayBeUnits = rival === rows[index + 1] && rival.filled <= header.filled;
    const hint = mayBeUnits ? ' (to skip a row of units, make it the header line and name the columns)' : '';
    throw new ReadFault(header.line, `either this row or line ${rival.line} could be the header${hint}`, remedies);
  }
  if (looksLikeData(rows, index)) {
    const names = header.cells.map((_, column) => `column_${column + 1}`);
    const noHeader: LoadRemedy = { option: 'columns', value: names, when: 'if the file has no header' };
    const problem = `expected column names, but ${show(header)} looks like data`;
    const next = rows[index + 1];
    const below =
      next !== undefined && next.filled > 1 && next.shapes.every((shape) => shape === 'name') ? [headerAt(next)] : [];
    const others = index === 0 ? [noHeader, headerAt(header)] : [headerAt(header), topRemedy];
    throw new ReadFault(header.line, problem, [...below, ...others]);
  }
  const isSetOff = header.followsBlank || top.cells.length > 1;
  const isProse = header.cells.slice(1).every((cell) => cell.startsWith(' '));
  if (index > 0 && !namesData(rows, index) && (!isSetOff || isProse)) {
    const remedies = isProse ? [topRemedy, headerAt(header)] : [headerAt(header), topRemedy];
    throw new ReadFault(top.line, `${show(top)} is either a title or the header`, remedies);
  }
  return index;
}

/** Titles are the leading rows with one cell. */
function afterTitles(rows: readonly Row[]): number {
  // pandas leaves its index column unnamed, so a header can have one name for two columns.
  const hasUnnamedColumn = ({ cells }: Row, index: number): boolean =>
    cells.length === 2 && rows[index + 1]?.followsBlank === false && rows[index + 1]?.shapes.some(isValue) === true;
  const first = rows.findIndex((row, index) => row.filled > 1 || hasUnnamedColumn(row, index));
  return isOneColumn(rows) ? 0 : Math.max(0, first);
}

/** Metadata is a few rows that a blank row sets off from a wider header. */
function afterMetadata(rows: readonly Row[], first: number): number {
  const header = rows.findIndex(
    (row, at) =>
      at > first &&
      at <= first + metadataRowsMax &&
      row.followsBlank &&
      row.filled > widest(rows, at) &&
      isAllNames(row),
  );
  return Math.max(first, header);
}

/** Whether a later row could be the real header, below metadata or another header. */
function isRival(rows: readonly Row[], index: number, at: number): boolean {
  const [header, row] = [rows[index] as Row, rows[at] as Row];
  // A header that is repeated, as in concatenated files, has an error of its own.
  if (row.fault !== undefined || row.cells.join() === header.cells.join()) return false;
  const isNames = isAllNames(row) && namesData(rows, at);
  if (row.followsBlank && row.filled >= widest(rows, at) && isNames) return true;
  if (row.filled > widest(rows, at)) {
    // Spreadsheets pad a row of metadata to the width of the table.
    const isPadded = header.shapes.at(-1) === 'blank' && row.filled > header.filled + 1;
    return isNames || isPadded || (row.followsBlank && !isValue(row.shapes[0] ?? 'blank'));
  }
  if (!isNames || rows.length <= at + 2 || at > index + metadataRowsMax) return false;
  if (at === index + 1) return true;
  // Further down, a word in a column of numbers is common, so the row must be the last that has one there.
  const named = row.cells.filter(
    (_, column) => row.shapes[column] === 'name' && holdsOnlyValues(shapesBelow(rows, at, column)),
  );
  return new Set(named).size > (namesData(rows, index) ? 1 : 0);
}

/** Years, dates and ranges can name columns, if there are several and the cells below them are something else. */
function looksLikeData(rows: readonly Row[], index: number): boolean {
  const { shapes } = rows[index] as Row;
  const values = shapes.filter(isValue).length;
  if (namesData(rows, index)) return false;
  if (values === 0) {
    // A record's number may be missing. Only the first column is left unnamed in headers, by pandas and R.
    const lacksName = (shape: Shape, column: number): boolean =>
      shape === 'missing' || (shape === 'blank' && column > 0);
    return shapes.some(
      (shape, column) => lacksName(shape, column) && holdsOnlyValues(shapesBelow(rows, index, column)),
    );
  }
  const namesPeriod = (shape: Shape, column: number): boolean => {
    const below = shapesBelow(rows, index, column);
    return (shape === 'year' || shape === 'digits') && 2 * below.filter((each) => each === shape).length < below.length;
  };
  return values < 2 || !shapes.every((shape, column) => !isValue(shape) || namesPeriod(shape, column));
}

/** Whether the row has a name above a column that mostly holds values, which is the evidence for a header. */
function namesData(rows: readonly Row[], index: number): boolean {
  return (rows[index]?.shapes ?? []).some((shape, column) => {
    const below = shape === 'name' ? shapesBelow(rows, index, column) : [];
    return isValue(below[0] ?? 'blank') && 2 * below.filter(isValue).length >= below.length;
  });
}

function shapesBelow(rows: readonly Row[], index: number, column: number): Shape[] {
  const shapes = rows.slice(index + 1).map((row) => row.shapes[column] ?? 'blank');
  return shapes.filter((shape) => shape !== 'blank' && shape !== 'missing');
}

function holdsOnlyValues(shapes: readonly Shape[]): boolean {
  return shapes.length > 0 && shapes.every(isValue);
}

function isValue(shape: Shape): boolean {
  return shape !== 'name' && shape !== 'blank' && shape !== 'missing';
}

function isAllNames({ shapes }: Row): boolean {
  return shapes.every((shape) => shape === 'name' || shape === 'blank');
}

function widest(rows: readonly Row[], before: number): number {
  return Math.max(...rows.slice(0, before).map(({ filled }) => filled));
}

function headerAt(row: Row): LoadRemedy {
  return { option: 'headerLine', value: row.line, when: `if the header is ${show(row)}` };
}

function show({ cells }: Row): string {
  const shown = cells.slice(0, cells.findLastIndex((cell) => !isBlank(cell)) + 1);
  return `[${excerpt(shown.map((cell) => JSON.stringify(cell)).join(', '))}]`;
}
