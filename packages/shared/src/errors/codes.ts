/**
 * The error codes, each with its number and its gRPC status. A test checks that `proto/common/errors.proto` has the same names and
 * numbers. `errors.ts` says which are retriable, and `catalogue.ts` adds their advice, so that a page downloads only what it needs.
 */

/** Names of gRPC status codes (https://grpc.io/docs/guides/status-codes), as Connect spells them. */
export type StatusName =
  | 'canceled'
  | 'unknown'
  | 'invalid_argument'
  | 'deadline_exceeded'
  | 'not_found'
  | 'already_exists'
  | 'permission_denied'
  | 'resource_exhausted'
  | 'failed_precondition'
  | 'aborted'
  | 'out_of_range'
  | 'unimplemented'
  | 'internal'
  | 'unavailable'
  | 'data_loss'
  | 'unauthenticated';

export interface ErrorEntry {
  /** Number on the wire, in `rustmq.common.ErrorCode`. */
  readonly number: number;
  readonly status: StatusName;
}

const entry = (number: number, status: StatusName): ErrorEntry => ({ number, status });

export const errorCodes = {
  UNKNOWN_ERROR: entry(1, 'internal'),
  INVALID_REQUEST: entry(2, 'invalid_argument'),
  NOT_LEADER: entry(3, 'unavailable'),
  NOT_AVAILABLE: entry(4, 'unavailable'),
  TIMEOUT: entry(5, 'deadline_exceeded'),
  DUPLICATE_REQUEST: entry(6, 'already_exists'),
  STALE_EPOCH: entry(7, 'failed_precondition'),
  UNAUTHORIZED: entry(8, 'permission_denied'),
  TOPIC_NOT_FOUND: entry(9, 'not_found'),
  PARTITION_NOT_FOUND: entry(10, 'not_found'),
  OFFSET_OUT_OF_RANGE: entry(11, 'out_of_range'),
  TOPIC_ALREADY_EXISTS: entry(12, 'already_exists'),
  CORRUPT_BATCH: entry(13, 'invalid_argument'),
  RECORD_TOO_LARGE: entry(14, 'invalid_argument'),
  UNSUPPORTED_CODEC: entry(15, 'invalid_argument'),
  UNSUPPORTED_VERSION: entry(16, 'failed_precondition'),
  INVALID_ACKS: entry(17, 'invalid_argument'),
  NOT_ENOUGH_REPLICAS: entry(18, 'unavailable'),
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: entry(19, 'unavailable'),
  OUT_OF_ORDER_SEQUENCE: entry(20, 'failed_precondition'),
  PRODUCER_FENCED: entry(21, 'failed_precondition'),
  UNKNOWN_PRODUCER: entry(22, 'failed_precondition'),
  DISK_FULL: entry(23, 'resource_exhausted'),
  STORAGE_FAILED: entry(24, 'unavailable'),
  CORRUPT_LOG: entry(25, 'data_loss'),
  LIMIT_EXCEEDED: entry(26, 'resource_exhausted'),
  REQUEST_TOO_LARGE: entry(27, 'resource_exhausted'),
  BROKER_NOT_FOUND: entry(28, 'not_found'),
  STALE_BROKER_EPOCH: entry(29, 'failed_precondition'),
  WRONG_CLUSTER: entry(30, 'failed_precondition'),
  WRONG_TARGET: entry(31, 'failed_precondition'),
  UNIMPLEMENTED: entry(32, 'unimplemented'),
  CANCELLED: entry(33, 'canceled'),
  INVALID_CONFIG: entry(34, 'invalid_argument'),
  INVALID_REPLICATION_FACTOR: entry(35, 'invalid_argument'),
  SHUTTING_DOWN: entry(36, 'unavailable'),
  UNAUTHENTICATED: entry(37, 'unauthenticated'),
  PROPOSAL_DROPPED: entry(38, 'aborted'),
  REASSIGNMENT_NOT_FOUND: entry(39, 'not_found'),
  REASSIGNMENT_IN_PROGRESS: entry(40, 'failed_precondition'),
  GROUP_NOT_FOUND: entry(41, 'not_found'),
  UNKNOWN_MEMBER: entry(42, 'failed_precondition'),
  GROUP_NOT_EMPTY: entry(43, 'failed_precondition'),
  TRANSACTION_ABORTED: entry(44, 'aborted'),
  TRANSACTION_COMMITTED: entry(45, 'failed_precondition'),
  USER_NOT_FOUND: entry(46, 'not_found'),
  REBALANCE_IN_PROGRESS: entry(47, 'aborted'),
  MEMBER_FENCED: entry(48, 'failed_precondition'),
  INCONSISTENT_PROTOCOL: entry(49, 'failed_precondition'),
  TRANSACTION_NOT_OPEN: entry(50, 'failed_precondition'),
  BACKUP_STORE_FAILED: entry(51, 'failed_precondition'),
  BACKUP_NOT_FOUND: entry(52, 'not_found'),
  BACKUP_CORRUPT: entry(53, 'data_loss'),
  OFFSET_CONFLICT: entry(54, 'aborted'),
  SCHEMA_NOT_FOUND: entry(55, 'not_found'),
  SCHEMA_INCOMPATIBLE: entry(56, 'failed_precondition'),
  SCHEMA_VIOLATION: entry(57, 'invalid_argument'),
  PARTITIONS_CHANGED: entry(58, 'failed_precondition'),
  STALE_MEMBER_EPOCH: entry(59, 'failed_precondition'),
  INSTANCE_IN_USE: entry(60, 'failed_precondition'),
  INVALID_PATTERN: entry(61, 'invalid_argument'),
  PROCESSING_TIMEOUT: entry(62, 'failed_precondition'),
  LAST_ADMINISTRATOR: entry(63, 'failed_precondition'),
} as const satisfies Record<string, ErrorEntry>;

export type ErrorName = keyof typeof errorCodes;

/** Returns a code's wire number. */
export function errorNumber(code: ErrorName): number {
  return errorCodes[code].number;
}

const namesByNumber = new Map<number, ErrorName>(
  Object.entries(errorCodes).map(([name, { number }]) => [number, name as ErrorName]),
);

/** Returns the name of a wire number. Unknown numbers become UNKNOWN_ERROR, so that newer servers stay usable. */
export function errorName(number: number): ErrorName {
  return namesByNumber.get(number) ?? 'UNKNOWN_ERROR';
}
