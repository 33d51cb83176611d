/** The dry run of a load. It reads the input with the code that `client.load()` uses, and needs no cluster. */
import { ReadFault, readNdjsonRow, syntaxFault } from '@fleetmq/record/rows';
import { Mismatch } from '@fleetmq/schema';
import { gather, whenAborted } from '@fleetmq/shared';
import { valueCodecOf } from '../admin/value-codec.ts';
import { cancelled } from '../rpc/errors.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { LoadInput } from './input.ts';
import { LoadError } from './load-error.ts';
import { checkPreviewOptions, type LoadPreview, type PreviewOptions } from './options.ts';
import { ExportReader } from './records.ts';
import { RowBuffer } from './rows.ts';
import { readingsOf } from './schema.ts';
import { type LoadSource, sizeOfSource } from './source.ts';

const decoder = new TextDecoder();

/**
 * Checks a whole input in a text format as `client.load()` would read it, and returns its first records. It stores
 * nothing and calls no server, so it does not check the key expression or the topic's limits.
 *
 * @throws LoadError with the `line` of the first fault, and the `remedies` that would settle it.
 * @example
 * const { records, first, columns } = await previewLoad(file, { format: 'csv' });
 */
export async function previewLoad(source: LoadSource, options: PreviewOptions): Promise<LoadPreview> {
  const checked = checkPreviewOptions(options);
  const { format, limit = 10, signal, schema } = checked;
  const codec = schema && valueCodecOf(schema);
  const totalBytes = sizeOfSource(source);
  const { timers } = ambientPorts;
  const stopping = new AbortController();
  const stop = (): void => stopping.abort(cancelled(signal?.reason));
  const stopListening = signal && whenAborted(signal, stop);
  if (signal?.aborted) stop();
  const input = new LoadInput(source, checked, timers, stopping.signal);
  input.readings = schema && readingsOf(schema);
  const buffer = new RowBuffer({ position: 0, line: 1 });
  const first: string[] = [];
  let records = 0;
  const exported = new ExportReader((_, json) => {
    if (++records <= limit) first.push(json);
  });
  const pushValues = (piece: Uint8Array, isLast: boolean): void =>
    buffer.push(piece, isLast, (bytes, start, line) => {
      try {
        const row = readNdjsonRow(bytes, start, isLast);
        for (const { value } of row?.records ?? []) {
          codec?.encode(decoder.decode(value));
          if (++records <= limit) first.push(decoder.decode(value));
        }
        return row;
      } catch (error) {
        throw error instanceof Mismatch ? new ReadFault(line, error.message) : syntaxFault(error, line);
      }
    });
  const push = format === 'records' ? exported.push.bind(exported) : pushValues;
  try {
    const pieces = format === 'csv' ? input.converted() : input.unconverted();
    // `gather` ends when the signal aborts, even while the source is silent.
    const oneByOne = { sizeOf: () => 1, isFull: () => true, lingerMs: 0, timers, signal: stopping.signal };
    for await (const group of gather(pieces, oneByOne)) for (const piece of group) push(piece, false);
    push(new Uint8Array(0), true);
    return { records, first, csv: input.layout, columns: input.columns };
  } catch (error) {
    if (!(error instanceof ReadFault)) throw error;
    throw new LoadError(error, { loadId: '', bytes: 0, totalBytes, records: 0, earlierRecords: 0, csv: input.layout });
  } finally {
    stopping.abort();
    stopListening?.();
    input.close();
  }
}
