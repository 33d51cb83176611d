/**
 * Applies a topic's schema to the values of a segment, in child processes. Values are checked here although the leaders
 * check them too: a leader would refuse one batch of a segment whose other batches are stored, and then the load could
 * continue neither with the invalid row nor with a corrected one.
 */
import type { Evaluator } from '@fleetmq/query';
import { BatchBuilder } from '@fleetmq/record';
import type { IdentifiedSchema } from '@fleetmq/schema';
import { findFaults, type SchemaChecker } from '@fleetmq/schema/jobs';
import { type Checksum, chunksOf, DomainError } from '@fleetmq/shared';
import { type Segment, sizeOf } from '../../domain/load/segment.ts';

const recordsPerJob = 2_000;
const decoder = new TextDecoder();

/** Encodes each JSON value as protobuf, and ends the segment before the first that does not encode. */
export async function encodeValues(evaluator: Evaluator, schema: IdentifiedSchema, segment: Segment): Promise<void> {
  for (let first = 0; first < segment.records.length;) {
    const rows = segment.records.slice(first, first + recordsPerJob).map(({ value }) => decoder.decode(value));
    const { values, failure } = await evaluator.run('encode', { schema, rows });
    if (!segment.setValues(first, values)) return;
    first += values.length;
    if (failure !== undefined) segment.endBefore(first, new DomainError('SCHEMA_VIOLATION', failure));
  }
}

/** Ends the segment before the first record that `schema.enforce` would refuse. */
export async function checkValues(
  { schemaChecker, checksum }: { readonly schemaChecker: SchemaChecker; readonly checksum: Checksum },
  schema: IdentifiedSchema,
  segment: Segment,
): Promise<void> {
  for (const [job, records] of chunksOf(segment.records, recordsPerJob).entries()) {
    const size = records.reduce((sum, record) => sum + sizeOf(record), 0);
    const builder = new BatchBuilder({ recordBytesMax: size, initialBytes: size });
    for (const { value } of records) builder.append(undefined, value, undefined, undefined);
    const [fault] = await findFaults(schemaChecker, schema, builder.build({}, checksum).bytes);
    if (fault !== undefined) {
      segment.endBefore(job * recordsPerJob + fault.index, new DomainError('SCHEMA_VIOLATION', fault.message));
      return;
    }
  }
}
