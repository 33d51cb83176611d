/** Reads the headers of a consumed or queried record by name. */
import type { RecordHeader } from '@fleetmq/record';
import { codec } from './serde.ts';

/**
 * Returns the value of the last header with this name, or undefined if there is none. Names are case-sensitive.
 * Kafka: `lastHeader`.
 */
export function headerBytes(
  record: { readonly headers: readonly RecordHeader[] },
  name: string,
): Uint8Array | undefined {
  return record.headers.findLast(({ key }) => key === name)?.value;
}

/**
 * Like `headerBytes`, but decodes the value as UTF-8, as `codec.string` does. Invalid bytes become U+FFFD.
 *
 * @example
 * for await (const record of consumer) console.log(headerText(record, 'dead-letter.error'));
 */
export function headerText(record: { readonly headers: readonly RecordHeader[] }, name: string): string | undefined {
  const bytes = headerBytes(record, name);
  return bytes && codec.string.decode(bytes);
}
