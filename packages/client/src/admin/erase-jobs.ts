/** Erases a user's jobs in one queue, by continuing EraseJobs until the coordinator is done. */
import type { CallBounds } from '../options/call-bounds.ts';
import type { Metadata } from '../rpc/metadata.ts';
import type { AdminCalls } from './calls.ts';
import { queueCalls } from './queue-calls.ts';

interface JobErasure {
  readonly selector: { readonly subjects: string[]; readonly keys: Uint8Array[]; readonly keyPrefixes: Uint8Array[] };
  readonly validateOnly: boolean;
}

interface JobErasureProgress {
  /** The unfinished jobs, results and schedules that were found so far. */
  readonly count: number;
  /** The records that were found in stream topics so far. */
  readonly chunkCount?: number;
  /** From 0 to 1. */
  readonly fraction: number;
  /** Whole sentences, which only the last value has. */
  readonly notErased: readonly string[];
}

/** Yields after each call. The timeout applies to each of them. */
export async function* eraseJobs(
  calls: AdminCalls,
  metadata: Metadata,
  queue: string,
  request: JobErasure,
  options: CallBounds,
): AsyncGenerator<JobErasureProgress> {
  const call = queueCalls(metadata, calls.clientId, queue);
  let cursor: bigint[] = [];
  let count = 0;
  let chunkCount = 0;
  let fraction = 0;
  do {
    const step = await call('eraseJobs', { ...request, cursor }, calls.bounds(options));
    cursor = step.cursor;
    count += step.count;
    chunkCount += step.chunkCount;
    fraction = Math.max(fraction, step.fraction);
    yield { count, ...(chunkCount > 0 && { chunkCount }), fraction, notErased: step.notErased };
  } while (cursor.length > 0);
}
