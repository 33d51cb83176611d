/** Turns the input of `produce` into records, as its options say. Whatever it leaves out of the input, it reports in `notes`. */
import { isExport, type ValueCodec } from '@fleetmq/client/formats';
import { isDomainError } from '@fleetmq/shared';
import type { Pair } from '../arguments/parse.ts';
import { UsageError } from '../failure.ts';
import { decompress } from '../input/decompress.ts';
import { decodeText } from '../input/encoding.ts';
import { InputError } from '../input/input-error.ts';
import { excerpt, readJson } from '../input/json-text.ts';
import { splitJson } from '../input/json-values.ts';
import { isBlank, splitLines, splitRawLines } from '../input/lines.ts';
import type { Piece } from '../input/pieces.ts';
import { countOf } from '../output/words.ts';
import { type Header, type RecordFields, recordFromJson } from './record-json.ts';

export interface ReadOptions {
  readonly ndjson?: boolean;
  readonly jsonValues?: boolean;
  readonly raw?: boolean;
  readonly encoding?: string;
  readonly keepBlankLines?: boolean;
  readonly skip?: number;
  readonly key?: string;
  readonly keySeparator?: string;
  readonly partition?: number;
  readonly header?: readonly Pair[];
  readonly tombstones?: boolean;
}

/** Where a record is in the input. */
export interface Origin {
  readonly line: number;
  /** The number of records before it, which is the `--skip` that resumes at it. */
  readonly index: number;
}

export interface InputRecord extends Omit<RecordFields, 'ownTopic' | 'isExact'> {
  readonly topic: string;
  readonly context: Origin;
}

export class RecordReader {
  /** Set for a protobuf topic, whose values the input gives as JSON. */
  codec: ValueCodec | undefined;
  readonly #topic: string;
  readonly #options: ReadOptions;
  readonly #parse: (bytes: Buffer) => RecordFields;
  readonly #isText: boolean;
  readonly #skipsBlankLines: boolean;
  #count = 0;
  #blankLines = 0;
  #undecodable = 0;
  #otherTopic: string | undefined;
  #startsWithArray = false;
  #startsWithExport = false;

  constructor(topic: string, options: ReadOptions) {
    const { ndjson, jsonValues, raw, keepBlankLines, tombstones, keySeparator } = options;
    this.#topic = topic;
    this.#options = options;
    this.#parse = parserOf(options);
    this.#isText = !ndjson && !jsonValues && !raw;
    this.#skipsBlankLines = this.#isText && !keepBlankLines && !(tombstones && keySeparator === undefined);
  }

  /** Yields the records of each chunk together. At a bad line, it yields the records before it and then throws `InputError`. */
  async *read(chunks: AsyncIterable<Buffer>): AsyncGenerator<InputRecord[]> {
    const { skip = 0 } = this.#options;
    for await (const pieces of this.#split(chunks)) {
      const records: InputRecord[] = [];
      for (const { line, bytes } of pieces) {
        if (this.#skipsBlankLines && isBlank(bytes) && !this.#hasSeparator(bytes)) {
          this.#blankLines++;
          continue;
        }
        const index = this.#count++;
        try {
          if (index === 0 && this.#options.raw !== true) refuseNul(bytes);
          if (index === 0 && this.#isText) this.#inspectFirstLine(bytes);
          if (index >= skip) records.push(this.#recordOf(bytes, { line, index }));
        } catch (error) {
          if (!(error instanceof InputError || error instanceof UsageError)) throw error;
          yield records;
          throw new InputError(
            `line ${line}: ${error.message}`,
            error instanceof InputError ? error.advice : undefined,
          );
        }
      }
      yield records;
    }
    if (skip > this.#count)
      throw new UsageError(`--skip is ${skip}, but the input has only ${countOf(this.#count, 'record')}`);
  }

  notes(): string[] {
    const notes: string[] = [];
    if (this.#blankLines > 0) {
      const advice = this.#options.keySeparator === undefined ? '; --keep-blank-lines writes them as records' : '';
      notes.push(`skipped ${countOf(this.#blankLines, 'blank line')}${advice}`);
    }
    if (this.#otherTopic !== undefined) {
      notes.push(`the input names the topic ${this.#otherTopic}, but every record went to ${this.#topic}`);
    }
    if (this.#undecodable > 0) {
      const values = countOf(this.#undecodable, 'value');
      notes.push(`stored ${values} that the schema cannot decode; only a "value" that is a JSON object is encoded`);
    }
    if (this.#startsWithArray && this.#count === 1) {
      notes.push('the JSON array became one record; --json-values writes a record for each element');
    }
    if (this.#startsWithExport) {
      notes.push('each exported record was stored as a value; --ndjson restores keys, headers and timestamps');
    }
    return notes;
  }

  #split(chunks: AsyncIterable<Buffer>): AsyncIterable<Piece[]> {
    if (this.#options.raw === true) return splitRawLines(chunks);
    const text = decodeText(decompress(chunks), this.#options.encoding);
    return this.#isText ? splitLines(text) : splitJson(text);
  }

  /** A line with only a tab can be an empty key and an empty value. */
  #hasSeparator(line: Buffer): boolean {
    const separator = separatorOf(this.#options);
    return separator !== undefined && line.includes(separator);
  }

  /** Splitting a JSON document into lines would store fragments such as `[` and `},`. */
  #inspectFirstLine(bytes: Buffer): void {
    const text = bytes.toString().trim();
    this.#startsWithExport = isExport(text, true) === true;
    if (!/^(\[$|\{$|\[\s*\{\s*("|$))/.test(text)) return;
    this.#startsWithArray = text.endsWith(']');
    if (!/[[{},]$/.test(text)) return;
    const advice = 'pass --json-values to store each JSON value, or --ndjson if they are records with a "value" field';
    throw new InputError('the input is JSON that spans several lines', advice);
  }

  #recordOf(bytes: Buffer, context: Origin): InputRecord {
    const { partition, header, tombstones } = this.#options;
    const fields = this.#parse(bytes);
    if (fields.ownTopic !== this.#topic) this.#otherTopic ??= fields.ownTopic;
    const headers: readonly Header[] | undefined = header && fields.headers && [...fields.headers, ...header];
    return {
      topic: this.#topic,
      key: fields.key,
      value: tombstones === true && fields.value?.length === 0 ? null : this.#encode(fields),
      headers: headers ?? header ?? fields.headers,
      partition: partition ?? fields.partition,
      timestamp: fields.timestamp,
      context,
    };
  }

  #encode({ value, isExact }: RecordFields): Uint8Array | null {
    if (this.codec === undefined || value === null) return value;
    if (isExact === true) {
      if (this.codec.decode(value).failure !== undefined) this.#undecodable++;
      return value;
    }
    try {
      return this.codec.encode(readJson(Buffer.from(value)));
    } catch (error) {
      if (!isDomainError(error) && !(error instanceof InputError)) throw error;
      const fix = `write the value as JSON with the fields that fleetmq schema get ${this.#topic} shows`;
      const advice = this.#startsWithExport ? 'pass --ndjson to restore exported records' : fix;
      throw new InputError(error.message, (error instanceof InputError && error.advice) || advice);
    }
  }
}

/** Splitting UTF-16 or UTF-32 as if it were UTF-8 would store garbage. */
function refuseNul(bytes: Buffer): void {
  if (!bytes.includes(0)) return;
  const advice = 'pass --encoding utf-16le or utf-16be for UTF-16, convert UTF-32 to UTF-8, or pass --raw for binary';
  throw new InputError('the text contains a NUL byte', advice);
}

function separatorOf({ keySeparator }: ReadOptions): Buffer | undefined {
  if (keySeparator === '') throw new UsageError('the key separator is empty');
  return keySeparator === undefined ? undefined : Buffer.from(keySeparator.replaceAll('\\t', '\t'));
}

function parserOf(options: ReadOptions): (bytes: Buffer) => RecordFields {
  const { ndjson, jsonValues, key, keySeparator } = options;
  const fixedKey = key === undefined ? undefined : Buffer.from(key);
  if (ndjson === true) return (bytes) => recordFromJson(readJson(bytes));
  if (jsonValues === true) return (bytes) => ({ key: fixedKey, value: Buffer.from(readJson(bytes)) });
  const separator = separatorOf(options);
  if (separator === undefined) return (value) => ({ key: fixedKey, value });
  return (line) => {
    const at = line.indexOf(separator);
    if (at < 0) throw new InputError(`no key separator "${keySeparator}" in: ${excerpt(line.toString())}`);
    return { key: line.subarray(0, at), value: line.subarray(at + separator.length) };
  };
}
