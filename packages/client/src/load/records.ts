/**
 * Reads the `records` format of a load, which is what the console and the command line export. Each record is sent as a
 * batch of its own, so the bytes that a checkpoint covers do not depend on how the source is cut into pieces.
 */
import { BatchBuilder } from '@fleetmq/record';
import { ReadFault, readLine } from '@fleetmq/record/rows';
import { type Checksum, concatBytes, isDomainError, WireWriter } from '@fleetmq/shared';
import { toTimestampMs } from '../producer/record-fields.ts';
import {
  type ExportedRecord,
  exportedLineBytesMax,
  readExportedRecord,
  resultsOpening,
} from '../values/record-json.ts';
import { RowBuffer } from './rows.ts';

export class ExportReader {
  readonly #buffer = new RowBuffer({ position: 0, line: 1 }, exportedLineBytesMax);
  readonly #onRecord: (record: ExportedRecord, json: string) => void;
  #isInResults = false;

  constructor(onRecord: (record: ExportedRecord, json: string) => void) {
    this.#onRecord = onRecord;
  }

  /** Throws a ReadFault after it has reported the records before it. */
  push(piece: Uint8Array, isLast: boolean): void {
    this.#buffer.push(piece, isLast, (bytes, start, line) => {
      try {
        const row = readLine(bytes, start, isLast);
        if (row !== undefined) this.#read(row.text.trim());
        return row;
      } catch (error) {
        throw isDomainError(error) ? new ReadFault(line, error.message) : error;
      }
    });
    if (isLast && this.#isInResults) throw new ReadFault(undefined, 'the input ends inside its list of results');
  }

  #read(text: string): void {
    if (text === resultsOpening) this.#isInResults = true;
    else if (this.#isInResults && text.startsWith(']')) this.#isInResults = false;
    else if (text !== '') {
      const json = this.#isInResults ? text.replace(/,$/, '') : text;
      const record = readExportedRecord(json);
      toTimestampMs(record.timestampMs);
      this.#onRecord(record, json);
    }
  }
}

/** Converts an export to the `batches` format. It yields the records before a fault, and then throws it. */
export async function* exportToBatches(
  pieces: AsyncIterable<Uint8Array>,
  checksum: Checksum,
): AsyncGenerator<Uint8Array> {
  const builder = new BatchBuilder({ recordBytesMax: 4 * 1024 * 1024, initialBytes: 256 });
  const parts: Uint8Array[] = [];
  const reader = new ExportReader(({ keyBytes, valueBytes, headers, timestampMs }) => {
    builder.append(keyBytes, valueBytes, headers, timestampMs);
    const { bytes } = builder.build({}, checksum);
    parts.push(new WireWriter(8).varint(bytes.length).finish(), bytes);
  });
  try {
    for await (const piece of pieces) {
      reader.push(piece, false);
      yield concatBytes(parts.splice(0));
    }
    reader.push(new Uint8Array(0), true);
  } catch (error) {
    yield concatBytes(parts);
    throw error;
  }
  yield concatBytes(parts);
}
