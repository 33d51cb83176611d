/** The options, results and errors of `client.load()` and `previewLoad()`. */

import type { LoadRemedy } from '@fleetmq/record/rows';
import { DomainError } from '@fleetmq/shared';
import type { TopicSchema } from '../admin/schemas.ts';
import type { CallBounds } from '../options/call-bounds.ts';
import { boundsRules, checkCall } from '../options/call-bounds.ts';
import { checkOptions, checkValue, is } from '../options/check-options.ts';
import { isBytes } from '../values/serde.ts';

/** The options that decide which records an input holds. */
export interface ReadOptions {
  /**
   * `ndjson`: each line becomes a record's value. `csv`: each row becomes a JSON object named by the header. `records`:
   * an export of the console or the command line, whose keys, values, headers and timestamps are restored. `batches`:
   * length-prefixed `RecordBatch` messages.
   */
  readonly format: 'ndjson' | 'csv' | 'records' | 'batches';
  /** The encoding of a text format, as a label that `TextDecoder` knows, such as `windows-1252`. Default: UTF-8. */
  readonly encoding?: string | undefined;
  /** How to read the format `csv`. */
  readonly csv?: CsvOptions | undefined;
}

export interface PreviewOptions extends ReadOptions {
  /** The input's format, as in a load. */
  readonly format: 'ndjson' | 'csv' | 'records';
  /** How many records to return. The whole input is checked regardless. Default 10. */
  readonly limit?: number | undefined;
  /**
   * The topic's schema, by which rows are typed, and encoded if it is protobuf, as in a load. Its rules are not
   * checked.
   */
  readonly schema?: TopicSchema | undefined;
  /** Cancels the preview. */
  readonly signal?: AbortSignal | undefined;
}

export interface LoadOptions extends ReadOptions, CallBounds {
  /**
   * Names the load within its topic, in 1 to 128 characters. Loading the same input under the same ID again stores only
   * what is missing. Default: a random ID, which the progress reports.
   */
  readonly loadId?: string | undefined;
  /** A CEL expression for each record's key, such as `value.customer`. Default: no key. */
  readonly key?: string | undefined;
  /**
   * Writes every record to this partition, whatever its key, so that WRITE on that partition is enough. Each partition
   * has its own load IDs. Default: records are spread over the topic.
   */
  readonly partition?: number | undefined;
  /** Resumes a load that fails with UNKNOWN_PRODUCER, accepting that the rows it names may be stored twice. */
  readonly allowDuplicates?: boolean | undefined;
  /** Called once the earlier progress is known, and after each chunk. */
  readonly onProgress?: ((progress: LoadProgress) => void) | undefined;
  /** How long each chunk is retried. The load as a whole has no limit. Default 120,000 ms. */
  readonly timeoutMs?: number | undefined;
}

export interface CsvOptions {
  /** Default: detected among comma, semicolon, tab and `|`. */
  readonly delimiter?: string | undefined;
  /** The line of the header row, counted from 1. Default: the first row that is not a title. */
  readonly headerLine?: number | undefined;
  /** Names the columns of a file without a header. With `headerLine`, these replace the names on that line. */
  readonly columns?: readonly string[] | undefined;
  /** `false` makes quotes ordinary characters, as in many TSV files. Default: RFC 4180, unless that is in doubt. */
  readonly quoting?: boolean | undefined;
  /** The number of non-blank rows at the end that are not loaded. Default 0. */
  readonly skipFooter?: number | undefined;
  /** The other of the two characters may separate thousands. Default: what each column's numbers show. */
  readonly decimalMark?: '.' | ',' | undefined;
  /** Columns whose decimal mark is a point, whatever the other columns or `decimalMark` say. */
  readonly pointColumns?: readonly string[] | undefined;
  /** Cells with one of these texts, such as `..` or `-999`, are null in every column. */
  readonly nullValues?: readonly string[] | undefined;
  /** Fills rows that have too few cells with nulls, instead of failing. */
  readonly padRows?: boolean | undefined;
  /** Columns that stay text even where they look like numbers, such as postal codes. */
  readonly textColumns?: readonly string[] | undefined;
}

export interface LoadProgress {
  /** Pass it to `load()` to resume this load. */
  readonly loadId: string;
  /** How much of the input is stored. For CSV this is an estimate until the load is complete. */
  readonly bytes: number;
  /** The size of the input, if it is a `File`, `Blob` or `Uint8Array`. */
  readonly totalBytes: number | undefined;
  /** The records stored under this load ID. */
  readonly records: number;
  /** How many of them were stored before this call began. */
  readonly earlierRecords: number;
  /** How the header of a CSV file was read. */
  readonly csv: CsvLayout | undefined;
  /** How each column of a CSV file is read, as far as the file has been converted. */
  readonly columns?: readonly CsvColumn[] | undefined;
}

export interface LoadPreview extends Pick<LoadProgress, 'csv' | 'columns'> {
  /** The number of records in the input. */
  readonly records: number;
  /** The values of the first records, as JSON text. For the format `records`, the whole records. */
  readonly first: readonly string[];
}

export interface CsvColumn {
  readonly name: string;
  /** An `empty` column has only nulls. */
  readonly type: 'number' | 'boolean' | 'text' | 'empty';
  readonly decimalMark: '.' | ',' | undefined;
  /** Markers such as `NA` in a column of numbers or booleans, which are stored as null. */
  readonly missing: CsvCells | undefined;
  /** Cells that do not fit a type that was chosen without them, which are stored as text. */
  readonly misfits: CsvCells | undefined;
  /** The cells that force a column with numbers or booleans to be text. */
  readonly textBecause: CsvCells | undefined;
  /** A cell such as `1.250`, whose mark is taken as decimal although no cell of the column shows that. */
  readonly assumed?: CsvCell | undefined;
  /** The option that changes what `textBecause` or `assumed` reports. */
  readonly remedy?: LoadRemedy | undefined;
}

export interface CsvCells {
  readonly count: number;
  /** The first five. */
  readonly examples: readonly CsvCell[];
}

export interface CsvCell {
  readonly line: number;
  readonly text: string;
}

export interface CsvLayout {
  readonly delimiter: string;
  /** 0 if the file has no header. */
  readonly headerLine: number;
  /** The non-blank rows above the header, which are not loaded. */
  readonly titleRows: number;
  /** An empty name has become `column_N`, and a duplicate `NAME_2`. */
  readonly columns: readonly string[];
  /** The rows whose cells are all empty, which are not loaded. */
  readonly emptyRows?: CsvCells | undefined;
  /** For a file that is read as one column: a delimiter that is not detected, but would split every row alike. */
  readonly otherDelimiter?: string | undefined;
}

const readRules = {
  format: is.string,
  encoding: is.rule('an encoding such as windows-1252', isEncoding),
  csv: is.anything,
};

const csvRules = {
  delimiter: is.rule(
    'one ASCII character other than a quote',
    (value) => typeof value === 'string' && /^[\t !#-~]?$/.test(value),
  ),
  headerLine: is.integer(1, 2 ** 32 - 1),
  columns: is.rule('a list of names', (value) => is.listOf(is.string).accepts(value) && (value as string[]).length > 0),
  quoting: is.boolean,
  skipFooter: is.integer(0, 1_000),
  decimalMark: is.oneOf('.', ','),
  pointColumns: is.listOf(is.string),
  nullValues: is.listOf(is.string),
  padRows: is.boolean,
  textColumns: is.listOf(is.string),
};

const loadRules = {
  ...readRules,
  loadId: is.string,
  key: is.string,
  partition: is.integer(0, 2 ** 31 - 1),
  allowDuplicates: is.boolean,
  onProgress: is.function,
};

export function checkLoadOptions(options: LoadOptions): LoadOptions {
  const checked = checkReading(
    checkCall('load()', options, loadRules, { hints: { dryRun: 'call previewLoad() instead' } }),
  );
  if (checked.format === 'records' && checked.key) {
    throw new DomainError(
      'INVALID_REQUEST',
      'the format records takes no key expression: its records have their own keys',
    );
  }
  return checked;
}

/** Accepts the options of a load, so that one object serves both calls. */
export function checkPreviewOptions(options: PreviewOptions): PreviewOptions {
  const rules = {
    ...loadRules,
    ...boundsRules,
    limit: is.integer(0, 10_000),
    schema: is.rule('a result of admin.schemas.get()', (value) => isBytes(Object(value).content)),
  };
  const checked = checkOptions('previewLoad()', options, rules, { code: 'INVALID_REQUEST' });
  checkValue('format', checked.format, is.oneOf('csv', 'ndjson', 'records'), 'INVALID_REQUEST');
  return checkReading(checked);
}

function checkReading<Options extends ReadOptions>(options: Options): Options {
  const { format, encoding } = options;
  const expect = (expected: string, isValid: boolean): void =>
    checkValue(
      'format',
      format,
      is.rule(expected, () => isValid),
      'INVALID_REQUEST',
    );
  expect('csv or ndjson, because an encoding is set', encoding === undefined || format !== 'batches');
  if (options.csv === undefined) return options;
  const csv = checkOptions('csv', options.csv, csvRules, { code: 'INVALID_REQUEST' });
  const isSet = (value: unknown): boolean => (Array.isArray(value) ? value.length > 0 : Boolean(value));
  expect(
    'csv, because CSV options are set',
    format === 'csv' || !(Object.values(csv).some(isSet) || csv.quoting === false),
  );
  return { ...options, csv };
}

function isEncoding(label: unknown): boolean {
  try {
    return typeof label === 'string' && new TextDecoder(label).encoding !== '';
  } catch {
    return false;
  }
}
