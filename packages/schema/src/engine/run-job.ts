/** Runs one job synchronously. Compiled schemas are cached, which changes no result. */
import { openBatch, RecordCursor, recordBytesField, recordField, storedInflationLimits } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { Clock, RecordError } from '@fleetmq/shared';
import { faultsMax, type SchemaJobs, type ValidateJob, type Validation } from '../jobs.ts';
import { Mismatch } from '../mismatch.ts';
import { cachedBySchema } from '../schema-cache.ts';
import { review } from './review.ts';
import { compileValidator } from './value-validator.ts';

/** A job returns what it has after this time, so that a topic with slow rules takes turns with the others. */
const timeSliceMs = 50;

const validatorOf = cachedBySchema(compileValidator);

const handlers: {
  [Name in keyof SchemaJobs]: (
    input: SchemaJobs[Name]['input'],
    clock: Pick<Clock, 'monotonicMs'>,
  ) => SchemaJobs[Name]['result'];
} = { review, validate };

export function runSchemaJob<Name extends keyof SchemaJobs>(
  name: Name,
  input: SchemaJobs[Name]['input'],
  clock: Pick<Clock, 'monotonicMs'>,
): SchemaJobs[Name]['result'] {
  return handlers[name](input, clock);
}

/** A tombstone has no value, so it matches every schema. */
function validate({ schema, batch: bytes, from }: ValidateJob, clock: Pick<Clock, 'monotonicMs'>): Validation {
  const validator = validatorOf(schema);
  const batch = openBatch(bytes, { codecs: nodeCodecs, limits: storedInflationLimits });
  const endMs = clock.monotonicMs() + timeSliceMs;
  const faults: RecordError[] = [];
  const cursor = new RecordCursor(batch);
  for (let index = 0; faults.length < faultsMax && cursor.next(); index++) {
    if (index < from) continue;
    if (index > from && clock.monotonicMs() >= endMs) return { faults, next: index };
    const value = recordBytesField(batch, cursor.start, cursor.end, recordField.value);
    try {
      if (value !== undefined) validator(value);
    } catch (error) {
      if (!(error instanceof Mismatch)) throw error;
      faults.push({ index, message: error.message.slice(0, 500) });
    }
  }
  return { faults, next: undefined };
}
