/** Splits a broker's Subscribe response into its partition results without copying the batches. */

import { readBytes, visitFields, WireReader } from '@fleetmq/shared';
import { fetchResponses, type PartitionSummary, viewAt } from '@fleetmq/shared/internal';
import type { PartitionResult } from '../domain/subscription.ts';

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
    if (field === 6) batches.push(readBytes(reader, 'batches'));
  });
  return batches;
}
