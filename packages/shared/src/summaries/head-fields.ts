/** The fields that every client request starts with, under the same numbers as in ProduceRequest: the API version and the client ID. */

import { ProduceRequestField } from '@fleetmq/gen/fields';
import { readVersion } from '../contract/version.ts';
import { type FieldTable, readText } from '../protobuf/fields.ts';

export const clientIdBytesMax = 249;

/** Validates both fields and keeps neither. The readers throw UNSUPPORTED_VERSION or INVALID_REQUEST. */
export const headFields: FieldTable<unknown> = {
  [ProduceRequestField.version]: readVersion,
  [ProduceRequestField.clientId]: (reader) => {
    readText(reader, 'client_id', clientIdBytesMax);
  },
};
