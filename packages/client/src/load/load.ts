/**
 * Sends an input to a gateway with LoadChunk, one chunk at a time. It keeps the bytes that are not stored yet, and
 * starts each chunk at the first of them, so any gateway can take the next chunk or a retry.
 *
 * What an earlier run has stored is read but not sent. Its checksum must match before the load continues.
 *
 * CSV is sent as NDJSON, so that checksum also covers every option that changes how a stored row is read. A load that
 * was started with the gateway's own CSV reader, as release 0.2.0 did, has a checkpoint for the raw file and continues
 * there. Exported records are sent as batches.
 */

import type { MessageInitShape } from '@bufbuild/protobuf';
import { type LoadChunkRequestSchema, type LoadChunkResponse, StreamingService } from '@fleetmq/gen/streaming/stream';
import { ReadFault, readNdjsonRow, syntaxFault } from '@fleetmq/record/rows';
import { concatBytes, DomainError, errorName, gather, randomId, whenAborted } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import type { ProducerDeps } from '../producer/deps.ts';
import { cancelled, toClientError } from '../rpc/errors.ts';
import { LoadInput } from './input.ts';
import { LoadError } from './load-error.ts';
import { type CsvLayout, checkLoadOptions, type LoadOptions, type LoadProgress } from './options.ts';
import { exportToBatches } from './records.ts';
import { type FieldReadings, fetchReadings } from './schema.ts';
import { type LoadSource, sizeOfSource } from './source.ts';

/** Leaves room for the header within the smallest message size that a gateway can have. */
const chunkBytesMax = 992 * 1024;
/** A chunk is aimed below that, so that the end of the previous one and the last piece read still fit. */
const targetBytes = { min: 16 * 1024, first: 224 * 1024, max: 896 * 1024 };
/** On a slow link or under a quota, chunks shrink until one takes about this long. */
const targetMs = 1_000;
/** How long rows from a slow source wait for more. */
const lingerMs = 100;
const restartsMax = 20;
const sentFormats: Partial<Record<string, LoadOptions['format']>> = { csv: 'ndjson', records: 'batches' };

export class Load {
  readonly #topic: string;
  readonly #source: LoadSource;
  readonly #options: LoadOptions;
  readonly #deps: ProducerDeps;
  readonly #stopping = new AbortController();
  #progress: LoadProgress;
  /** The format in which the input is sent. The positions below count the bytes in that format. */
  #sentFormat: LoadOptions['format'];
  #input: LoadInput | undefined;
  /** How much of the input is stored, and its CRC-32, according to the cluster. */
  #storedBytes = 0;
  #storedCrc = 0;
  /** The input that is read and not known to be stored, its position, and the CRC-32 of everything before it. */
  #unstored: Uint8Array = new Uint8Array(0);
  #start = 0;
  #startCrc = 0;
  #targetBytes = targetBytes.first;
  /** Where the next chunk starts. This is past the stored input while a row is longer than a chunk. */
  #next = 0;
  /** The bytes of the source from which everything up to the end of `#unstored` was made. */
  #sourceBytes = 0;
  #isAllRead = false;

  constructor(topic: string, source: LoadSource, options: LoadOptions, deps: ProducerDeps) {
    checkArgument('topic', topic, is.string);
    this.#topic = topic;
    this.#source = source;
    this.#options = checkLoadOptions(options);
    this.#deps = deps;
    this.#sentFormat = sentFormats[this.#options.format] ?? this.#options.format;
    const { loadId = randomId(deps.ports.random) } = this.#options;
    const totalBytes = sizeOfSource(source);
    this.#progress = { loadId, bytes: 0, totalBytes, records: 0, earlierRecords: 0, csv: undefined };
  }

  async run(): Promise<LoadProgress> {
    const { signal } = this.#options;
    const stop = (): void => this.#stopping.abort(new LoadError(cancelled(signal?.reason), this.#progress));
    const stopListening = signal && whenAborted(signal, stop);
    if (signal?.aborted) stop();
    const input = new LoadInput(this.#source, this.#options, this.#deps.ports.timers, this.#stopping.signal);
    this.#input = input;
    try {
      await this.#begin();
      if (this.#options.format === 'csv') input.readings = await this.#fetchReadings();
      await this.#sendAll(input, this.#piecesToSend(input));
      return this.#progress;
    } catch (error) {
      throw error instanceof ReadFault ? new LoadError(error, this.#progress) : error;
    } finally {
      await this.close();
      input.close();
      stopListening?.();
      this.#deps.onClosed?.();
    }
  }

  async close(): Promise<void> {
    this.#stopping.abort(new LoadError(new DomainError('CANCELLED', 'the client is closed'), this.#progress));
  }

  get #isConverted(): boolean {
    return this.#sentFormat !== this.#options.format;
  }

  get #bounds(): CallBounds {
    return { timeoutMs: this.#options.timeoutMs ?? 120_000, signal: this.#stopping.signal };
  }

  #piecesToSend(input: LoadInput): AsyncIterable<Uint8Array> {
    const { checksum } = this.#deps;
    if (this.#options.format === 'records') return exportToBatches(input.unconverted(), checksum);
    const stored = { bytes: this.#storedBytes, crc: this.#storedCrc, records: this.#progress.records, checksum };
    return this.#isConverted ? input.converted(stored) : input.unconverted();
  }

  /** Reads the earlier progress, and finds out in which format it was sent. */
  async #begin(): Promise<void> {
    let response = await this.#call(undefined);
    const isCsv = this.#options.format === 'csv';
    if (isCsv && errorName(response.errorCode) === 'DUPLICATE_REQUEST' && response.csv !== undefined) {
      this.#sentFormat = 'csv';
      const { columns, quoting, skipFooter, nullValues, pointColumns } = this.#options.csv ?? {};
      if (columns !== undefined || quoting === false || skipFooter || nullValues?.length || pointColumns?.length) {
        const errorMessage =
          'this load ID was started by a loader that cannot name columns, turn off quoting or skip a footer, and has no null values or point columns';
        response = { ...response, errorMessage };
      } else response = await this.#call(undefined);
    }
    this.#note(response, true);
  }

  async #fetchReadings(): Promise<FieldReadings | undefined> {
    try {
      return await fetchReadings(this.#deps, this.#topic, this.#bounds);
    } catch (error) {
      throw new LoadError(toClientError(error), this.#progress);
    }
  }

  async #sendAll(input: LoadInput, pieces: AsyncIterable<Uint8Array>): Promise<void> {
    const groups = gather(pieces, {
      sizeOf: (piece) => piece.length,
      isFull: (size) => size >= this.#targetBytes,
      lingerMs,
      timers: this.#deps.ports.timers,
      signal: this.#stopping.signal,
    });
    try {
      for (let group = await groups.next(); group.done !== true;) {
        this.#sourceBytes = input.sourceBytes;
        const reading = ignoredUntilAwaited(groups.next());
        this.#unstored = concatBytes([this.#unstored, ...group.value]);
        await this.#send(false);
        group = await reading;
      }
      this.#sourceBytes = input.sourceBytes;
      this.#isAllRead = true;
      await this.#send(true);
    } finally {
      await this.close();
      await groups.return(undefined);
    }
  }

  /** Sends everything that has been read. */
  async #send(isLast: boolean): Promise<void> {
    const { checksum } = this.#deps;
    for (let restarts = 0; this.#dropStored(isLast);) {
      const from = this.#next - this.#start;
      const data = this.#unstored.subarray(from, from + chunkBytesMax);
      const isAll = from + data.length === this.#unstored.length;
      const prefixCrc32 =
        from === 0 ? this.#startCrc : checksum.crc32(this.#unstored.subarray(0, from), this.#startCrc);
      const chunk = { position: BigInt(this.#next), data, crc32: checksum.crc32(data), prefixCrc32 };
      const response = await this.#call(chunk, isLast && isAll);
      // Another gateway has taken over in the middle of a long row.
      if (errorName(response.errorCode) === 'OFFSET_OUT_OF_RANGE' && from > 0 && ++restarts < restartsMax) {
        this.#next = this.#start;
        continue;
      }
      const before = this.#storedBytes;
      this.#note(response);
      this.#next = this.#storedBytes > before ? this.#storedBytes : this.#next + data.length;
      if (!isAll) continue;
      this.#dropStored(isLast);
      return;
    }
  }

  /** Returns whether the input has been read up to where it is stored. */
  #dropStored(isLast: boolean): boolean {
    const bytes = this.#storedBytes;
    const stored = this.#unstored.subarray(0, bytes - this.#start);
    if (stored.length > 0) this.#startCrc = this.#deps.checksum.crc32(stored, this.#startCrc);
    this.#start += stored.length;
    this.#unstored = this.#unstored.subarray(stored.length);
    this.#next = Math.max(this.#next, bytes);
    if (this.#start === bytes ? this.#startCrc === this.#storedCrc : !isLast) return this.#start === bytes;
    const how =
      this.#start < bytes
        ? `it has ${this.#start} bytes, but ${bytes} are already stored`
        : `its first ${bytes} bytes differ`;
    const text = this.#isConverted
      ? 'this load ID was used for a different input, or with a format or options that read it differently'
      : `this load ID was used for a different input: ${how}`;
    throw new LoadError(new DomainError('DUPLICATE_REQUEST', text), this.#progress);
  }

  /** Records the progress in a response, and throws its error if it has one. */
  #note(response: LoadChunkResponse, isFirst = false): void {
    const [bytes, records] = [Number(response.position), Number(response.records)];
    if (bytes < this.#storedBytes) {
      const text = 'the cluster has forgotten this load: its topic or its group was deleted';
      throw new LoadError(new DomainError('OFFSET_OUT_OF_RANGE', text), this.#progress);
    }
    this.#storedBytes = bytes;
    this.#storedCrc = response.prefixCrc32;
    const reading = this.#isConverted
      ? { csv: this.#input?.layout, columns: this.#input?.columns }
      : { csv: response.csv && layoutOf(response.csv) };
    const earlierRecords = isFirst ? records : this.#progress.earlierRecords;
    this.#progress = { ...this.#progress, ...reading, bytes: this.#storedSourceBytes(), records, earlierRecords };
    if (response.errorMessage !== '') {
      const line = Number(response.errorLine) || undefined;
      const { errorCode, errorMessage } = response;
      const text = this.#options.format === 'records' ? errorMessage.replace(/^batch /, 'record ') : errorMessage;
      const error = new DomainError(errorName(errorCode), text);
      throw new LoadError((line !== undefined && this.#faultOfRefusedRow(line)) || error, this.#progress, line);
    }
    this.#options.onProgress?.(this.#progress);
  }

  /** Conversion changes the size of the input, so the stored share of its output stands for that of the source. */
  #storedSourceBytes(): number {
    if (!this.#isConverted && this.#options.encoding === undefined) return this.#storedBytes;
    const sourceBytes = this.#sourceBytes;
    const outputBytes = this.#start + this.#unstored.length;
    if (this.#isAllRead && this.#storedBytes >= outputBytes) return sourceBytes;
    const share = outputBytes === 0 ? 0 : Math.min(1, this.#storedBytes / outputBytes);
    return Math.max(this.#progress.bytes, Math.floor(share * sourceBytes));
  }

  /** A gateway reports an invalid line only as text, so the client parses that line again to find its remedies. */
  #faultOfRefusedRow(line: number): ReadFault | undefined {
    if (this.#sentFormat !== 'ndjson') return undefined;
    try {
      readNdjsonRow(this.#unstored, this.#storedBytes - this.#start, this.#isAllRead);
      return undefined;
    } catch (error) {
      return syntaxFault(error, line);
    }
  }

  /** Without a chunk, this asks for the progress. */
  async #call(chunk: { readonly data: Uint8Array } | undefined, last = false): Promise<LoadChunkResponse> {
    const { metadata, clientId, ports } = this.#deps;
    const { key = '', partition, allowDuplicates = false } = this.#options;
    const format = this.#sentFormat;
    const csv = format === 'csv' ? this.#options.csv : undefined;
    const header = { topic: this.#topic, partition, loadId: this.#progress.loadId, format, key, csv, allowDuplicates };
    const request = { clientId, header, chunk, last } as MessageInitShape<typeof LoadChunkRequestSchema>;
    const startedAtMs = ports.clock.monotonicMs();
    try {
      const response = await metadata.call(this.#bounds, (channel, call) =>
        channel.unary(StreamingService.method.loadChunk, request, call),
      );
      const fitting = ((chunk?.data.length ?? 0) * targetMs) / Math.max(1, ports.clock.monotonicMs() - startedAtMs);
      if (chunk !== undefined) this.#targetBytes = Math.max(targetBytes.min, Math.min(targetBytes.max, fitting));
      return response;
    } catch (error) {
      throw new LoadError(toClientError(error), this.#progress);
    }
  }
}

function layoutOf({ delimiter, headerLine, titleRows, columns }: NonNullable<LoadChunkResponse['csv']>): CsvLayout {
  return { delimiter, headerLine, titleRows, columns };
}

function ignoredUntilAwaited<Value>(promise: Promise<Value>): Promise<Value> {
  promise.catch(() => undefined);
  return promise;
}
