/** Runs one job synchronously. Compiled queries are cached, which changes no result. */
import { Mismatch, ProtobufCodec } from '@fleetmq/schema';
import { cachedBySchema } from '@fleetmq/schema/cache';
import type { Clock } from '@fleetmq/shared';
import type { EncodeJob, EncodeResult, Jobs, KeysJob, KeysResult, PlanJob, QueryPlan, QueryText } from '../jobs.ts';
import { cached } from './cached.ts';
import { compileExpression, reasonOf } from './expression.ts';
import { allKnown } from './field-check.ts';
import { parseJson, toJson } from './json.ts';
import { checkQueryFields, compileQuery } from './query.ts';
import { scan } from './scan.ts';
import { typedValuesOf } from './typed-values.ts';

/** A job returns what it has after this time, so that slow queries take turns with the others. */
const timeSliceMs = 200;

const queryOfJson = cached(256, (json) => compileQuery(JSON.parse(json) as QueryText));
const queryOf = (text: QueryText) => queryOfJson(JSON.stringify(text));
const keyExpressionOf = cached(64, (text) => compileExpression({ field: 'key', index: 0, text }));
const codecOf = cachedBySchema((schema) => new ProtobufCodec(schema));

const handlers: { [Name in keyof Jobs]: (input: Jobs[Name]['input'], isOver: () => boolean) => Jobs[Name]['result'] } =
  {
    plan: planOf,
    scan: (job, isOver) => scan(queryOf(job.query), job, isOver),
    keys: computeKeys,
    encode: encodeRows,
  };

export function runJob<Name extends keyof Jobs>(
  name: Name,
  input: Jobs[Name]['input'],
  clock: Pick<Clock, 'monotonicMs'>,
): Jobs[Name]['result'] {
  const endMs = clock.monotonicMs() + timeSliceMs;
  return handlers[name](input, () => clock.monotonicMs() >= endMs);
}

function planOf({ schemas = [], ...text }: PlanJob): QueryPlan {
  const { plan } = queryOf(text);
  const shapes = allKnown(schemas.map((schema) => typedValuesOf(schema).shape));
  if (shapes !== undefined) checkQueryFields(text, shapes);
  return plan;
}

function encodeRows({ schema, rows }: EncodeJob, isOver: () => boolean): EncodeResult {
  const codec = codecOf(schema);
  const values: Uint8Array[] = [];
  try {
    for (const row of rows) {
      values.push(codec.encode(row));
      if (isOver()) break;
    }
    return { values, failure: undefined };
  } catch (error) {
    if (!(error instanceof Mismatch)) throw error;
    return { values, failure: error.message };
  }
}

function computeKeys({ expression, values }: KeysJob, isOver: () => boolean): KeysResult {
  const evaluate = keyExpressionOf(expression);
  const keys: (string | null)[] = [];
  try {
    for (const text of values) {
      const key = evaluate({ text, value: parseJson(text) ?? null });
      keys.push(key === null || typeof key === 'string' ? key : toJson(key));
      if (isOver()) break;
    }
    return { keys, failure: undefined };
  } catch (error) {
    return { keys, failure: reasonOf(error) };
  }
}
