/** Splits a broker's Subscribe response into its partition results without copying the batches. */

import { FetchPartitionResponseField } from '@fleetmq/gen/fields';
import {
  concatBytes,
  fetchResponses,
  fieldTag,
  type PartitionSummary,
  readBytes,
  readMessage,
  viewAt,
  visitFields,
  WireReader,
  WireWriter,
  wireVarint,
} from '@fleetmq/shared';
import type { PartitionResult } from '../domain/subscription.ts';
import { fetchLayout, fieldHeader } from './entries.ts';

export interface SubscribeResponse {
  readonly results: readonly (PartitionResult & Pick<PartitionSummary, 'lastStableOffset'>)[];
  readonly cursor: Uint8Array;
}

/** Throws NOT_AVAILABLE if the response as a whole carries an error. */
export function readSubscribeResponse(response: Uint8Array): SubscribeResponse {
  const summary = fetchResponses.read(response);
  const results = summary.results.map((result) => {
    const { topic, partition, code, message, nextOffset, highWatermark, lastStableOffset, span } = result;
    return {
      topic,
      partition,
      code,
      message,
      nextOffset,
      highWatermark,
      lastStableOffset,
      field: viewAt(response, span),
    };
  });
  return { results, cursor: viewAt(response, summary.cursor) };
}

/** Returns the encoded RecordBatch messages of one of the response's results. */
export function batchesOf(response: Uint8Array, { batchesAt, span }: PartitionSummary): Uint8Array[] {
  const batches: Uint8Array[] = [];
  visitFields(new WireReader(response, batchesAt, span.end), (field, reader) => {
    if (field === FetchPartitionResponseField.batches) batches.push(readBytes(reader, 'batches'));
  });
  return batches;
}

/** Separates the batches of a `PartitionResult.field` from its other fields, which keep their tags. */
export function splitResult(field: Uint8Array): { readonly head: Uint8Array; readonly batches: Uint8Array[] } {
  const head: Uint8Array[] = [];
  const batches: Uint8Array[] = [];
  const entry = new WireReader(field);
  entry.next();
  for (const reader = readMessage(entry, 'partitions'); !reader.done;) {
    const start = reader.position;
    if (reader.next() === FetchPartitionResponseField.batches) {
      batches.push(readBytes(reader, 'batches'));
      continue;
    }
    reader.skip(reader.wireType);
    head.push(field.subarray(start, reader.position));
  }
  return { head: concatBytes(head), batches };
}

/** Reverses `splitResult`, for some of the batches. `nextOffset` replaces that of the whole result. */
export function joinResult(head: Uint8Array, batches: readonly Uint8Array[], nextOffset?: number): Uint8Array[] {
  const content = [
    head,
    ...batches.flatMap((batch) => [fieldHeader(FetchPartitionResponseField.batches, batch.length), batch]),
  ];
  if (nextOffset !== undefined)
    content.push(
      new WireWriter(16)
        .varint(fieldTag(FetchPartitionResponseField.nextOffset, wireVarint))
        .varint(nextOffset)
        .finish(),
    );
  const length = content.reduce((sum, piece) => sum + piece.length, 0);
  return [fieldHeader(fetchLayout.results, length), ...content];
}
