/** Fetches batches for a scan through the gateway's ordinary fetch path, which follows leaders and checks ACLs. */

import type { IsolationLevel } from '@fleetmq/gen/client/consumer';
import { CompressionType } from '@fleetmq/gen/common/types';
import { FetchPartitionResponseField } from '@fleetmq/gen/fields';
import { DomainError, isDomainError, readBytes, visitFields, WireReader } from '@fleetmq/shared';
import type { FetchRange } from '../../domain/query/partition-scan.ts';
import { fetchParamsOf, summarize } from '../../wire/fetch.ts';
import { type FetchContext, fetchPartitions } from '../fetch/fetch-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';

export interface RangesRequest {
  readonly ranges: readonly FetchRange[];
  readonly maxBytes: number;
  readonly waitMs: number;
  readonly isolationLevel: IsolationLevel;
  readonly clientId: string;
}

export interface FetchedRanges extends Disposable {
  /** For each range: its batches, which may be none, or its error. They are valid until this object is disposed. */
  readonly results: readonly (Uint8Array | DomainError)[];
}

/** The evaluator decompresses batches, so that brokers do not have to. */
const acceptedCodecs = [
  CompressionType.COMPRESSION_LZ4,
  CompressionType.COMPRESSION_ZSTD,
  CompressionType.COMPRESSION_SNAPPY,
];

export async function fetchRanges(
  upstreams: Upstreams,
  { ranges, maxBytes, waitMs, isolationLevel, clientId }: RangesRequest,
  context: FetchContext,
): Promise<FetchedRanges> {
  const wanted = { clientId, partitions: ranges, maxBytes, maxWaitMs: waitMs, isolationLevel, acceptedCodecs };
  try {
    const params = fetchParamsOf(wanted);
    const { results, release } = await fetchPartitions(upstreams, params, context);
    return { results: results.map(batchesOf), [Symbol.dispose]: release };
  } catch (error) {
    if (!isDomainError(error) || context.signal.aborted) throw error;
    return { results: ranges.map(() => error), [Symbol.dispose]: () => undefined };
  }
}

/** The `batches` fields of a FetchPartitionResponse are adjacent, and are the frames of the log. */
function batchesOf(result: Uint8Array): Uint8Array | DomainError {
  const { code, message } = summarize(result);
  if (code !== 'OK') return new DomainError(code, message);
  let start: number | undefined;
  let end = 0;
  visitFields(new WireReader(result), (field, reader, fieldStart) => {
    if (field !== FetchPartitionResponseField.batches) return;
    readBytes(reader, 'batches');
    start ??= fieldStart;
    end = reader.position;
  });
  return result.subarray(start, end);
}
