/**
 * Completes a spread of a consumed record, as in `{ ...record, topic }`. A consumed record's fields are getters, which
 * spread syntax skips, and defining them on each record would cost more than reading it. The syntax does copy one
 * symbol property that points to the record, and the producer takes the missing fields from there.
 */
import type { RecordHeader } from '@fleetmq/record';

/** Registered, so that it also works between two installed copies of the client. */
export const original: unique symbol = Symbol.for('fleetmq.record');

interface Contents<Key, Value> {
  readonly key: Key | null;
  readonly value: Value | null;
  readonly headers: readonly RecordHeader[];
  readonly keyBytes?: Uint8Array | undefined;
  readonly valueBytes?: Uint8Array | undefined;
}

/** A consumed record, or a spread of one. */
export interface Forwarded<Key, Value> {
  readonly [original]: Contents<Key, Value>;
}

/** Returns `fields` with the key, value and headers of the record that was spread into it, unless it has its own. */
export function completeSpread<Fields>(fields: Fields, names: readonly ('key' | 'value' | 'headers')[]): Fields {
  const source = (fields as Partial<Forwarded<unknown, unknown>> | undefined)?.[original];
  if (source === undefined || source === fields) return fields;
  const complete: Record<string, unknown> = { ...(fields as object) };
  // A field that was replaced is not read, because decoding it may fail.
  for (const name of names) if (!(name in complete)) complete[name] = source[name];
  return complete as Fields;
}

/** Whether `fields` has this property because a received record, such as a query's, was spread into it. */
export function isForwardedField(fields: object, name: string): boolean {
  return Object.hasOwn((fields as Partial<Forwarded<unknown, unknown>>)[original] ?? {}, name);
}
