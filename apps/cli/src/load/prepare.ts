/** Decides the format of a file for `fleetmq load`, and turns it into uncompressed UTF-8 CSV or NDJSON. */
import type { LoadOptions } from '@fleetmq/client';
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
}

const formatsByName: readonly (readonly [RegExp, Format])[] = [
  [/\.(csv|tsv)(\.gz|\.zst)?$/i, 'csv'],
  [/\.(ndjson|jsonl)(\.gz|\.zst)?$/i, 'ndjson'],
  [/\.json(\.gz|\.zst)?$/i, 'json'],
];

/** A first line that is longer than the largest record is one array of records. */
const firstLineBytesMax = 3 * 1024 * 1024;

export async function prepare(
  bytes: AsyncIterable<Buffer>,
  file: string,
  { format, encoding }: InputOptions,
): Promise<{ readonly format: Format; readonly chunks: AsyncIterable<Buffer> }> {
  if (format === 'batches') {
    if (encoding !== undefined) throw new UsageError('--encoding has no effect with --format batches');
    return { format, chunks: decompress(bytes) };
  }
  const { head, all: text } = await peek(decodeText(decompress(bytes), encoding));
  const mayBeArrays = format !== 'csv' && format !== 'ndjson' && /^\s*\[/.test(head);
  const { isArrayLines, all } = mayBeArrays ? await peekArrayLines(text) : { isArrayLines: false, all: text };
  if (isArrayLines) return { format: 'ndjson', chunks: all };
  const byContent = /^\s*(\[\s*([{["]|$)|\{\s*\n)/.test(head) ? 'json' : /^\s*\{/.test(head) ? 'ndjson' : 'csv';
  const chosen = format ?? formatsByName.find(([pattern]) => pattern.test(file))?.[1] ?? byContent;
  return { format: chosen, chunks: chosen === 'json' ? oneValuePerLine(all) : all };
}

/** Finds out whether the first line is a complete JSON array that another value follows. */
async function peekArrayLines(
  chunks: AsyncIterable<Buffer>,
): Promise<{ readonly isArrayLines: boolean; readonly all: AsyncIterable<Buffer> }> {
  const iterator = chunks[Symbol.asyncIterator]();
  let start = Buffer.alloc(0);
  let firstLine: string | undefined;
  while (firstLine === undefined && start.length < firstLineBytesMax) {
    const { done, value } = await iterator.next();
    if (done === true) break;
    start = Buffer.concat([start, value]);
    firstLine = /^\s*(\[[^\r\n]*)[\r\n]\s*\S/.exec(start.toString('latin1'))?.[1];
  }
  async function* all(): AsyncGenerator<Buffer> {
    yield start;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return { isArrayLines: firstLine !== undefined && isJson(firstLine), all: all() };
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
