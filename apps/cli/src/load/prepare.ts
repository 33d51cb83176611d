/** Decides the format of a file for `fleetmq load`, and turns it into uncompressed UTF-8 CSV or NDJSON. */
import type { LoadOptions } from '@fleetmq/client';
import { isExport } from '@fleetmq/client/formats';
import { UsageError } from '../failure.ts';
import { decompress } from '../input/decompress.ts';
import { decodeText } from '../input/encoding.ts';
import { InputError } from '../input/input-error.ts';
import { readJson } from '../input/json-text.ts';
import { splitJson } from '../input/json-values.ts';
import { peek } from '../input/peek.ts';

export type Format = LoadOptions['format'] | 'json';

export interface InputOptions {
  readonly format?: Format;
  readonly encoding?: string;
  readonly key?: string;
}

interface Prepared {
  readonly format: Format;
  readonly chunks: AsyncIterable<Buffer>;
  /** How an export or an array was read, if the options left that open. */
  readonly note?: string;
}

const formatsByName: readonly (readonly [RegExp, Format])[] = [
  [/\.(csv|tsv)(\.gz|\.zst)?$/i, 'csv'],
  [/\.(ndjson|jsonl)(\.gz|\.zst)?$/i, 'ndjson'],
  [/\.json(\.gz|\.zst)?$/i, 'json'],
];

/** A first line that is longer than the largest record is one array of records. */
const firstLineBytesMax = 3 * 1024 * 1024;

export async function prepare(bytes: AsyncIterable<Buffer>, file: string, options: InputOptions): Promise<Prepared> {
  const { format, key } = options;
  if (format === 'records' && key !== undefined) throw new UsageError('--key has no effect with --format records');
  const prepared = await prepareValues(bytes, file, options);
  if (format !== undefined || prepared.format === 'csv') return refuseMultilineJson(prepared);
  const { found, all: chunks } = await peekUntil(prepared.chunks, (start, isAll) => isExport(start.toString(), isAll));
  if (!found) return refuseMultilineJson({ ...prepared, chunks });
  // A key expression reads the lines as values, so it settles what they are.
  if (key !== undefined) {
    return { ...prepared, chunks, note: 'the file is an export, but with --key each whole record becomes a value' };
  }
  const asValues = prepared.format === 'json' ? 'json' : 'ndjson';
  const note = `the file is an export: restoring keys, headers and timestamps; --format ${asValues} stores it as values`;
  return { format: 'records', chunks, note };
}

async function prepareValues(
  bytes: AsyncIterable<Buffer>,
  file: string,
  { format, encoding }: InputOptions,
): Promise<Prepared> {
  if (format === 'batches') {
    if (encoding !== undefined) throw new UsageError('--encoding has no effect with --format batches');
    return { format, chunks: decompress(bytes) };
  }
  const { head, all: text } = await peek(decodeText(decompress(bytes), encoding));
  if (format === 'csv' || format === 'ndjson') return { format, chunks: text };
  const { found, all } = await peekUntil(text, (start, isAll) =>
    /^\s*\[/.test(head) ? hasArrayLines(start, isAll) : format !== 'json' && isExport(start.toString(), isAll),
  );
  if (found) return { format: format === 'records' ? format : 'ndjson', chunks: all };
  const byContent = /^\s*(\[\s*([{["]|$)|\{\s*\n)/.test(head) ? 'json' : /^\s*\{/.test(head) ? 'ndjson' : 'csv';
  if (format === 'records') return { format, chunks: byContent === 'json' ? oneValuePerLine(all) : all };
  const chosen = format ?? formatsByName.find(([pattern]) => pattern.test(file))?.[1] ?? byContent;
  if (chosen === 'ndjson' && /^\s*\[/.test(head)) {
    const note = 'the JSON array is read as one record; --format json reads a record from each element';
    return { format: chosen, chunks: all, note };
  }
  return { format: chosen, chunks: chosen === 'json' ? oneValuePerLine(all) : all };
}

/** Throws before anything is sent, so that no checkpoint stands in the way of a run with the advised format. */
async function refuseMultilineJson(prepared: Prepared): Promise<Prepared> {
  if (prepared.format !== 'ndjson') return prepared;
  const { found, all: chunks } = await peekUntil(prepared.chunks, startsMultilineJson);
  if (!found) return { ...prepared, chunks };
  throw new InputError(
    'the first line is not a complete JSON record, and NDJSON needs one on each line',
    'pass --format json if the file is a JSON array or indented JSON, or else correct that line',
  );
}

/** Whether the first line leaves an array or an indented object open, or is an array that is too long for a record. */
function startsMultilineJson(start: Buffer, isAll: boolean): boolean | undefined {
  const [line = '', next] = start
    .toString('latin1')
    .trimStart()
    .split(/[\r\n]/, 2);
  if (next !== undefined) return /^(\[|\{(.*[,[{])?\s*$)/.test(line) && !isJson(line);
  if (start.length >= firstLineBytesMax) return line.startsWith('[');
  return isAll ? false : undefined;
}

/** Reads until `decide` has seen enough of the start, and returns its verdict and the whole stream. */
async function peekUntil(
  chunks: AsyncIterable<Buffer>,
  decide: (start: Buffer, isAll: boolean) => boolean | undefined,
): Promise<{ readonly found: boolean; readonly all: AsyncIterable<Buffer> }> {
  const iterator = chunks[Symbol.asyncIterator]();
  let start = Buffer.alloc(0);
  let found: boolean | undefined;
  while (found === undefined) {
    const { done, value } = await iterator.next();
    if (done !== true) start = Buffer.concat([start, value]);
    found = decide(start, done === true);
  }
  async function* all(): AsyncGenerator<Buffer> {
    yield start;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return { found, all: all() };
}

/** Whether the first line is a complete JSON array that another value follows. */
function hasArrayLines(start: Buffer, isAll: boolean): boolean | undefined {
  const firstLine = /^\s*(\[[^\r\n]*)[\r\n]\s*\S/.exec(start.toString('latin1'))?.[1];
  if (firstLine !== undefined) return isJson(firstLine);
  return isAll || start.length >= firstLineBytesMax ? false : undefined;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Converts a JSON array, or indented values, to NDJSON. */
async function* oneValuePerLine(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const pieces of splitJson(chunks)) {
    let lines = '';
    for (const { line, bytes } of pieces) {
      try {
        lines += `${readJson(bytes)}\n`;
      } catch (error) {
        yield Buffer.from(lines);
        throw error instanceof InputError ? new InputError(`line ${line}: ${error.message}`, error.advice) : error;
      }
    }
    yield Buffer.from(lines);
  }
}
