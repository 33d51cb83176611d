/** The fields that every client request starts with: the API version (field 1) and the client ID (field 2). */
import { type FieldTable, readText } from '../fields.ts';
import { readVersion } from '../version.ts';

const clientIdBytesMax = 249;

/** Validates both fields and keeps neither. The readers throw UNSUPPORTED_VERSION or INVALID_REQUEST. */
export const headFields: FieldTable<unknown> = {
  1: readVersion,
  2: (reader) => {
    readText(reader, 'client_id', clientIdBytesMax);
  },
};
