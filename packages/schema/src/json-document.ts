/** Reads the text of a JSON Schema, and of the records that it describes. */
import { DomainError } from '@fleetmq/shared';
import { Mismatch } from './mismatch.ts';

/** Drops a byte order mark, which editors add to files. */
const fileDecoder = new TextDecoder('utf-8', { fatal: true });
/** Keeps a byte order mark, on which the JSON parsers of many consumers fail. */
const valueDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Throws INVALID_REQUEST. */
export function parseJsonSchema(content: Uint8Array): unknown {
  try {
    return JSON.parse(fileDecoder.decode(content));
  } catch (error) {
    throw new DomainError('INVALID_REQUEST', `the schema is not JSON in UTF-8: ${(error as Error).message}`);
  }
}

/** Throws a Mismatch. */
export function parseJsonValue(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(valueDecoder.decode(bytes));
  } catch {
    throw new Mismatch('', 'is not JSON in UTF-8');
  }
}
