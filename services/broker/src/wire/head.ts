/** The fields that every client request starts with: the API version (field 1) and the client ID (field 2). */
import { readVersion } from '@fleetmq/metadata';
import { type FieldTable, readText } from '@fleetmq/shared';

const clientIdBytesMax = 249;

/** Checks the two and keeps neither. UNSUPPORTED_VERSION, INVALID_REQUEST. */
export const headFields: FieldTable<unknown> = {
  1: readVersion,
  2: (reader) => {
    readText(reader, 'client_id', clientIdBytesMax);
  },
};
