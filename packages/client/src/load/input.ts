/**
 * Turns a load's source into the bytes that are sent to a gateway. CSV is read twice: the first pass checks the rows
 * and types the columns, and the second converts them to NDJSON. A source that can be read only once gets a first pass
 * over a sample. Nothing is yielded before the first pass has succeeded.
 */

import { findLayout, ReadFault } from '@fleetmq/record/rows';
import { type Checksum, concatBytes, pause, type Timers } from '@fleetmq/shared';
import { withTriedRemedies } from './csv-advice.ts';
import { Converter, type CsvPlan } from './csv-converter.ts';
import { Survey } from './csv-survey.ts';
import type { CsvColumn, CsvLayout, ReadOptions } from './options.ts';
import type { FieldReadings } from './schema.ts';
import { isRereadable, type LoadSource, piecesOf } from './source.ts';

/** What earlier runs have stored of the converted input. */
export interface StoredInput {
  readonly bytes: number;
  readonly records: number;
  readonly crc: number;
  readonly checksum: Checksum;
}

interface Head {
  readonly pieces: readonly Uint8Array[];
  readonly isAll: boolean;
}

const sampleBytes = 1024 * 1024;
/** How long the rows of a slow stream are held back to fill the sample. */
const sampleWaitMs = 2_000;
/** A source in memory never waits for I/O, so a pass over it lets the event loop run after this many bytes. */
const sliceBytes = 4 * 1024 * 1024;
const noBytes = new Uint8Array(0);

export class LoadInput {
  /** The bytes taken from the source so far, not counting the first pass. */
  sourceBytes = 0;
  /** Set before the conversion starts, if the topic has a schema. */
  readings: FieldReadings | undefined;
  #layout: CsvLayout | undefined;
  readonly #source: LoadSource;
  readonly #options: ReadOptions;
  readonly #timers: Timers;
  readonly #signal: AbortSignal;
  readonly #reader: AsyncGenerator<Uint8Array>;
  /** A read that was started and whose piece has not been used. */
  #reading: Promise<IteratorResult<Uint8Array>> | undefined;
  #converter: Converter | undefined;

  constructor(source: LoadSource, options: ReadOptions, timers: Timers, signal: AbortSignal) {
    this.#source = source;
    this.#options = options;
    this.#timers = timers;
    this.#signal = signal;
    this.#reader = this.#read(true);
    // Reading starts at once, so that a stream that fails to open has a listener for its error.
    void this.#peek();
  }

  get layout(): CsvLayout | undefined {
    const emptyRows = this.#converter?.table.emptyRows.report();
    return this.#layout && { ...this.#layout, ...(emptyRows && { emptyRows }) };
  }

  get columns(): CsvColumn[] | undefined {
    return this.#converter?.report();
  }

  /** The source as UTF-8. */
  async *unconverted(): AsyncGenerator<Uint8Array> {
    for (let next = await this.#peek(); next.done !== true; next = await this.#peek()) {
      this.#reading = undefined;
      yield next.value;
    }
  }

  /** The source's CSV as NDJSON. Throws a ReadFault. */
  async *converted(stored?: StoredInput): AsyncGenerator<Uint8Array> {
    const { csv = {} } = this.#options;
    const head = await this.#readHead(stored?.records ?? 0);
    const isWhole = head.isAll || isRereadable(this.#source);
    const all = concatBytes([...head.pieces]);
    // The sample must not depend on how the source is cut into pieces.
    const sample = head.isAll ? all : all.subarray(0, sampleBytes);
    const again = () => (isWhole && !head.isAll ? this.#read(false) : [sample]);
    const survey = await this.#survey(sample, head.isAll, again(), isWhole).catch((error: unknown) => {
      throw withTriedRemedies(error, sample, head.isAll, csv);
    });
    if (survey === undefined) return;
    let plan = survey.plan();
    // Rows that were appended since, or that a sample missed, must not change how stored rows were read.
    const earlier = stored === undefined || stored.bytes === 0 ? [] : survey.earlierPlans();
    for (const each of earlier.length === 0 ? [] : [plan, ...earlier]) {
      if (!(await gives(each, again(), isWhole, stored as StoredInput))) continue;
      plan = each;
      break;
    }
    this.#converter = new Converter(plan);
    yield* convert(this.#converter, head.pieces, false);
    yield* convert(this.#converter, this.unconverted(), true);
  }

  /** Releases the source. A generator cannot return before its pending read ends, which may be never. */
  close(): void {
    this.#reader.return(undefined).catch(() => undefined);
  }

  /** The first pass. Returns undefined for a file without rows. */
  async #survey(sample: Uint8Array, isAll: boolean, pieces: Pieces, isWhole: boolean): Promise<Survey | undefined> {
    const { csv = {} } = this.#options;
    const layout = findLayout(sample, isAll, csv);
    if (layout === undefined) return undefined;
    const { cells: _, data: __, ...reported } = layout;
    this.#layout = reported;
    const survey = new Survey(layout, csv, this.readings);
    for await (const piece of pieces) survey.table.push(piece, false);
    if (isWhole) survey.table.push(noBytes, true);
    return survey;
  }

  #peek(): Promise<IteratorResult<Uint8Array>> {
    if (this.#reading === undefined) {
      this.#reading = this.#reader.next();
      this.#reading.catch(() => undefined);
    }
    return this.#reading;
  }

  /** A slow stream's sample ends early, but not before it has a row more than earlier runs have stored. */
  async #readHead(storedRecords: number): Promise<Head> {
    const pieces: Uint8Array[] = [];
    const done = new AbortController();
    const isSlow = pause(this.#timers, sampleWaitMs, done.signal).then(() => undefined);
    const mayEndEarly = !isRereadable(this.#source);
    try {
      for (let size = 0, lines = 0; size <= sampleBytes;) {
        const next = await (mayEndEarly && lines > storedRecords + 1
          ? Promise.race([this.#peek(), isSlow])
          : this.#peek());
        if (next === undefined) break;
        if (next.done === true) return { pieces, isAll: true };
        this.#reading = undefined;
        pieces.push(next.value);
        size += next.value.length;
        for (let at = next.value.indexOf(10); at >= 0; at = next.value.indexOf(10, at + 1)) lines++;
      }
      return { pieces, isAll: false };
    } finally {
      done.abort();
    }
  }

  async *#read(isCounted: boolean): AsyncGenerator<Uint8Array> {
    const transcode = transcoder(this.#options.encoding);
    const isInMemory = ArrayBuffer.isView(this.#source) || Array.isArray(this.#source);
    let unpaused = 0;
    for await (const piece of piecesOf(this.#source)) {
      this.#signal.throwIfAborted();
      if (isCounted) this.sourceBytes += piece.length;
      yield transcode(piece);
      unpaused += piece.length;
      if (!isInMemory || unpaused < sliceBytes) continue;
      unpaused = 0;
      await pause(this.#timers, 0, this.#signal);
    }
    const rest = transcode(undefined);
    if (rest.length > 0) yield rest;
  }
}

/** Returns a function that converts each piece to UTF-8, and takes undefined at the end. */
function transcoder(encoding: string | undefined): (piece: Uint8Array | undefined) => Uint8Array {
  if (encoding === undefined) return (piece) => piece ?? noBytes;
  const [decoder, encoder] = [new TextDecoder(encoding, { fatal: true }), new TextEncoder()];
  return (piece) => {
    try {
      return encoder.encode(decoder.decode(piece, { stream: piece !== undefined }));
    } catch {
      throw new ReadFault(undefined, `the input is not valid ${decoder.encoding}`);
    }
  };
}

type Pieces = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Yields the rows before a fault, and then throws it. */
async function* convert(converter: Converter, pieces: Pieces, isLast: boolean): AsyncGenerator<Uint8Array> {
  try {
    for await (const piece of pieces) {
      converter.table.push(piece, false);
      yield converter.take();
    }
    if (isLast) converter.table.push(noBytes, true);
  } catch (error) {
    yield converter.take();
    throw error;
  }
  yield converter.take();
}

/** Whether the plan converts the input to what is stored, as far as `pieces` can show. */
async function gives(plan: CsvPlan, pieces: Pieces, isWhole: boolean, stored: StoredInput): Promise<boolean> {
  let [missing, crc] = [stored.bytes, 0];
  try {
    for await (const bytes of convert(new Converter(plan), pieces, isWhole)) {
      if (bytes.length > 0) crc = stored.checksum.crc32(bytes.subarray(0, missing), crc);
      missing -= bytes.length;
      if (missing <= 0) return crc === stored.crc;
    }
  } catch (error) {
    if (!(error instanceof ReadFault)) throw error;
  }
  return false;
}
