/** The error codes that a page's calls can get. The whole table in `codes.ts` would add several percent to a page's download. */
import type { ErrorName } from './codes.ts';

/** By their numbers on the wire. */
export const pageErrorNames: Readonly<Record<number, ErrorName>> = {
  2: 'INVALID_REQUEST',
  3: 'NOT_LEADER',
  4: 'NOT_AVAILABLE',
  5: 'TIMEOUT',
  7: 'STALE_EPOCH',
  8: 'UNAUTHORIZED',
  9: 'TOPIC_NOT_FOUND',
  10: 'PARTITION_NOT_FOUND',
  11: 'OFFSET_OUT_OF_RANGE',
  13: 'CORRUPT_BATCH',
  14: 'RECORD_TOO_LARGE',
  16: 'UNSUPPORTED_VERSION',
  18: 'NOT_ENOUGH_REPLICAS',
  19: 'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  23: 'DISK_FULL',
  24: 'STORAGE_FAILED',
  25: 'CORRUPT_LOG',
  26: 'LIMIT_EXCEEDED',
  27: 'REQUEST_TOO_LARGE',
  32: 'UNIMPLEMENTED',
  33: 'CANCELLED',
  34: 'INVALID_CONFIG',
  36: 'SHUTTING_DOWN',
  37: 'UNAUTHENTICATED',
  53: 'BACKUP_CORRUPT',
  55: 'SCHEMA_NOT_FOUND',
  57: 'SCHEMA_VIOLATION',
};
