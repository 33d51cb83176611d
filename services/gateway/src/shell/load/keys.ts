/** Computes the keys of a segment's records in the process that evaluates expressions. */
import { type Evaluator, evaluateKeys } from '@fleetmq/query';
import { chunksOf, type DomainError } from '@fleetmq/shared';
import { invalid } from '../../domain/load/rows.ts';
import type { Segment } from '../../domain/load/segment.ts';

const recordsPerJob = 2_000;
const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];

/** Ends the segment before the first record for which the expression fails. */
export async function addKeys(evaluator: Evaluator, expression: string, segment: Segment): Promise<void> {
  for (const [job, records] of chunksOf(segment.records, recordsPerJob).entries()) {
    const values = records.map(({ value }) => decoder.decode(value));
    const { keys, failure } = await evaluateKeys(evaluator, expression, values);
    const results: (Uint8Array | undefined | DomainError)[] = keys.map((key) =>
      key === null ? undefined : encoder.encode(key),
    );
    if (failure !== undefined) results.push(invalid(`the key expression failed: ${failure}`));
    if (!segment.setKeys(job * recordsPerJob, results)) return;
  }
}
