/** The fields that every client request starts with: the API version (field 1) and the client ID (field 2). */

import { readVersion } from '../contract/version.ts';
import { type FieldTable, readText } from '../protobuf/fields.ts';

export const clientIdBytesMax = 249;

/** Validates both fields and keeps neither. The readers throw UNSUPPORTED_VERSION or INVALID_REQUEST. */
export const headFields: FieldTable<unknown> = {
  1: readVersion,
  2: (reader) => {
    readText(reader, 'client_id', clientIdBytesMax);
  },
};
