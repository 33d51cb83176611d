/**
 * The single catalogue of errors. Each code has a gRPC status, a retriable flag and advice. A test checks that
 * `proto/common/errors.proto` has the same names and numbers, and `docs/reference/errors.md` is generated from this
 * file. Code below `rpc/` throws or returns `DomainError` and is independent of the transport.
 */

import { toWellFormed } from '../portable.ts';
import { recognizeAcrossCopies } from './across-copies.ts';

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

interface ErrorEntry {
  /** Number on the wire, in `rustmq.common.ErrorCode`. */
  readonly number: number;
  readonly status: StatusName;
  readonly retriable: boolean;
  /** What the caller can do: an imperative sentence without its capital letter and period. */
  readonly advice: string;
}

const entry = (number: number, status: StatusName, retriable: boolean, advice: string): ErrorEntry => ({
  number,
  status,
  retriable,
  advice,
});

export const errorCatalogue = {
  UNKNOWN_ERROR: entry(1, 'internal', false, 'find the error ID in the server log and report it as a bug'),
  INVALID_REQUEST: entry(2, 'invalid_argument', false, 'correct the request as the message describes'),
  NOT_LEADER: entry(3, 'unavailable', true, 'retry at the leader named in leader_hint, or refresh the metadata'),
  NOT_AVAILABLE: entry(
    4,
    'unavailable',
    true,
    'retry after retry_after; a node is unreachable or a leader election is in progress',
  ),
  TIMEOUT: entry(
    5,
    'deadline_exceeded',
    true,
    'retry with the same producer ID and sequence number, because the request may have succeeded',
  ),
  DUPLICATE_REQUEST: entry(
    6,
    'already_exists',
    false,
    'use another ID, or a new idempotency key for new content; this one is already in use',
  ),
  STALE_EPOCH: entry(7, 'failed_precondition', true, 'refresh the metadata or rejoin the group; a newer epoch exists'),
  UNAUTHORIZED: entry(8, 'permission_denied', false, 'ask an administrator for the missing permission'),
  TOPIC_NOT_FOUND: entry(9, 'not_found', false, 'create the topic, or check its name'),
  PARTITION_NOT_FOUND: entry(10, 'not_found', false, "check the partition number against the topic's partition count"),
  OFFSET_OUT_OF_RANGE: entry(
    11,
    'out_of_range',
    false,
    'restart from the earliest or latest offset; this one was deleted or is past the end of the log',
  ),
  TOPIC_ALREADY_EXISTS: entry(12, 'already_exists', false, 'use the existing topic, or choose another name'),
  CORRUPT_BATCH: entry(13, 'invalid_argument', false, 'rebuild the batch; its checksum or layout is invalid'),
  RECORD_TOO_LARGE: entry(
    14,
    'invalid_argument',
    false,
    "send smaller records or batches, or raise the topic's max.message.bytes",
  ),
  UNSUPPORTED_CODEC: entry(15, 'invalid_argument', false, 'use none, lz4, zstd or snappy'),
  UNSUPPORTED_VERSION: entry(16, 'failed_precondition', false, 'use or upgrade to the version named in the message'),
  INVALID_ACKS: entry(
    17,
    'invalid_argument',
    false,
    'use a defined acknowledgment level; ACK_CUSTOM needs a count from 1 to the replication factor',
  ),
  NOT_ENOUGH_REPLICAS: entry(18, 'unavailable', true, 'retry when more replicas are in sync; nothing was written'),
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: entry(
    19,
    'unavailable',
    true,
    'retry with the same producer ID and sequence number, because the batch may survive',
  ),
  OUT_OF_ORDER_SEQUENCE: entry(
    20,
    'failed_precondition',
    false,
    'resend the missing earlier batch, then this one; if you cannot, abort the transaction or get a new producer ID',
  ),
  PRODUCER_FENCED: entry(21, 'failed_precondition', false, 'stop this producer; a newer one has the same ID'),
  UNKNOWN_PRODUCER: entry(22, 'failed_precondition', false, 'get a new producer ID; the broker does not know this one'),
  DISK_FULL: entry(23, 'resource_exhausted', true, 'free disk space on the node, then retry; nothing was written'),
  STORAGE_FAILED: entry(
    24,
    'unavailable',
    true,
    'retry after another replica takes over; this one closed its log after an I/O error',
  ),
  CORRUPT_LOG: entry(
    25,
    'data_loss',
    true,
    'retry at another replica and check the disk; stored data is corrupt or missing',
  ),
  LIMIT_EXCEEDED: entry(26, 'resource_exhausted', true, 'slow down and retry after retry_after, or raise the limit'),
  REQUEST_TOO_LARGE: entry(27, 'resource_exhausted', false, 'split the request; it exceeds the size limit'),
  BROKER_NOT_FOUND: entry(28, 'not_found', false, 'check the broker ID against the list of brokers'),
  STALE_BROKER_EPOCH: entry(
    29,
    'failed_precondition',
    false,
    'register again; a newer incarnation of this broker exists',
  ),
  WRONG_CLUSTER: entry(
    30,
    'failed_precondition',
    false,
    'check the controller addresses and the data directories of the controllers, and keep all data',
  ),
  WRONG_TARGET: entry(
    31,
    'failed_precondition',
    false,
    'check the configured addresses; the message was meant for another node',
  ),
  UNIMPLEMENTED: entry(
    32,
    'unimplemented',
    false,
    'see /docs/reference/rpcs.md on a gateway for the calls that each listener serves',
  ),
  CANCELLED: entry(
    33,
    'canceled',
    false,
    'call again if you still need the result; the caller canceled the call or closed its client',
  ),
  INVALID_CONFIG: entry(34, 'invalid_argument', false, 'correct the setting as the message describes'),
  INVALID_REPLICATION_FACTOR: entry(
    35,
    'invalid_argument',
    false,
    'choose a replica count that fits the active brokers and min.insync.replicas',
  ),
  SHUTTING_DOWN: entry(36, 'unavailable', true, 'retry at another node'),
  UNAUTHENTICATED: entry(37, 'unauthenticated', false, 'authenticate first'),
  PROPOSAL_DROPPED: entry(38, 'aborted', true, 'retry; the controllers had no leader that could accept the change'),
  REASSIGNMENT_NOT_FOUND: entry(
    39,
    'not_found',
    false,
    'check the ID against the list of running and recent reassignments',
  ),
  REASSIGNMENT_IN_PROGRESS: entry(
    40,
    'failed_precondition',
    false,
    'wait for the running reassignment to finish, or cancel it',
  ),
  GROUP_NOT_FOUND: entry(41, 'not_found', false, 'check the group ID; the group has no members and no offsets'),
  UNKNOWN_MEMBER: entry(42, 'failed_precondition', false, 'rejoin the group; this member was removed'),
  GROUP_NOT_EMPTY: entry(43, 'failed_precondition', false, "stop the group's members first"),
  TRANSACTION_ABORTED: entry(
    44,
    'aborted',
    false,
    'call AbortTransaction to get the next epoch, then redo the transaction',
  ),
  TRANSACTION_COMMITTED: entry(
    45,
    'failed_precondition',
    false,
    'retry CommitTransaction to get the next epoch; the transaction can no longer be aborted',
  ),
  USER_NOT_FOUND: entry(46, 'not_found', false, 'check the name against the list of users'),
  REBALANCE_IN_PROGRESS: entry(47, 'aborted', false, 'join the group again; a new generation is being formed'),
  MEMBER_FENCED: entry(48, 'failed_precondition', false, 'stop this member; a newer one has the same instance ID'),
  INCONSISTENT_PROTOCOL: entry(
    49,
    'failed_precondition',
    false,
    'use the same kind of client and an assignor that all members support, or another group',
  ),
  TRANSACTION_NOT_OPEN: entry(50, 'failed_precondition', false, 'add the partition or group to a transaction first'),
  BACKUP_STORE_FAILED: entry(
    51,
    'failed_precondition',
    false,
    'check the backup store: its address, credentials and free space',
  ),
  BACKUP_NOT_FOUND: entry(52, 'not_found', false, 'list the backups to see what can be restored'),
  BACKUP_CORRUPT: entry(
    53,
    'data_loss',
    false,
    'put the object back, restore an earlier time, or skip what is missing with a partial restore or a seek',
  ),
  OFFSET_CONFLICT: entry(54, 'aborted', false, 'read the new records, then decide again; nothing was written'),
  SCHEMA_NOT_FOUND: entry(55, 'not_found', false, 'list the schemas to see which topics and versions have one'),
  SCHEMA_INCOMPATIBLE: entry(
    56,
    'failed_precondition',
    false,
    'undo the changes that the message names, or force the new version',
  ),
  SCHEMA_VIOLATION: entry(
    57,
    'invalid_argument',
    false,
    "correct the record so that it matches the topic's schema; its batch was not written",
  ),
  PARTITIONS_CHANGED: entry(
    58,
    'failed_precondition',
    false,
    "choose the partition again, because the topic's partition count has changed",
  ),
  STALE_MEMBER_EPOCH: entry(
    59,
    'failed_precondition',
    false,
    'send the request again with the member epoch from the next heartbeat',
  ),
  INSTANCE_IN_USE: entry(
    60,
    'failed_precondition',
    false,
    'stop the member that has this instance ID, or wait for its session to time out',
  ),
  INVALID_PATTERN: entry(
    61,
    'invalid_argument',
    false,
    'correct or shorten the topic pattern, which must use RE2 syntax',
  ),
  PROCESSING_TIMEOUT: entry(
    62,
    'failed_precondition',
    false,
    'raise processing_timeout or lower max_messages; the last messages were not committed',
  ),
} as const satisfies Record<string, ErrorEntry>;

export type ErrorName = keyof typeof errorCatalogue;

export interface DomainErrorOptions {
  /** Overrides the catalogue's default for this error. */
  readonly retriable?: boolean;
  /** For NOT_LEADER, the leader's `id@host:port`, if known. */
  readonly leaderHint?: string;
  readonly retryAfterMs?: number;
  /**
   * Whether the failed call may still have taken effect. It is not sent over the wire. Default: true only for TIMEOUT.
   */
  readonly outcomeUnknown?: boolean;
  readonly cause?: unknown;
}

/** The error class of all code below `rpc/`. Its message names the problem and the value. The catalogue adds advice. */
export class DomainError extends Error {
  readonly code: ErrorName;
  readonly retriable: boolean;
  readonly leaderHint: string | undefined;
  readonly retryAfterMs: number | undefined;
  readonly outcomeUnknown: boolean;

  constructor(code: ErrorName, message: string, options: DomainErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'DomainError';
    this.code = code;
    this.retriable = options.retriable ?? errorCatalogue[code].retriable;
    this.leaderHint = options.leaderHint;
    this.retryAfterMs = options.retryAfterMs;
    this.outcomeUnknown = options.outcomeUnknown ?? code === 'TIMEOUT';
  }
}
recognizeAcrossCopies(DomainError, 'DomainError');

/** A conditional append was not written, and never will be, because another record is committed at its offset. */
export class OffsetConflictError extends DomainError {
  /** The offset after the partition's last committed record, as of the conflict. */
  readonly nextOffset: number;

  constructor(message: string, nextOffset: number) {
    super('OFFSET_CONFLICT', message);
    this.nextOffset = nextOffset;
  }
}
recognizeAcrossCopies(OffsetConflictError, 'OffsetConflictError');

/** What is wrong with one record of a batch. */
export interface RecordError {
  /** The record's index in its batch. */
  readonly index: number;
  readonly message: string;
}

/** A batch was refused because some of its records do not match the topic's schema. */
export class InvalidRecords extends DomainError {
  readonly records: readonly RecordError[];

  constructor(message: string, records: readonly RecordError[]) {
    super('SCHEMA_VIOLATION', message);
    this.records = records;
  }
}

export function isDomainError(error: unknown): error is DomainError {
  return error instanceof DomainError;
}

/** Returns a code's wire number. */
export function errorNumber(code: ErrorName): number {
  return errorCatalogue[code].number;
}

const namesByNumber = new Map<number, ErrorName>(
  Object.entries(errorCatalogue).map(([name, { number }]) => [number, name as ErrorName]),
);

/** Returns the name of a wire number. Unknown numbers become UNKNOWN_ERROR, so that newer servers stay usable. */
export function errorName(number: number): ErrorName {
  return namesByNumber.get(number) ?? 'UNKNOWN_ERROR';
}

/**
 * The maximum length of an error message on the wire, in characters. It appears three times in a 16 KiB header list.
 */
const errorTextMax = 1_000;

/** Makes an error message safe to send: at most 1,000 characters, without lone surrogates. */
export function boundText(text: string): string {
  return toWellFormed(text.length > errorTextMax ? `${text.slice(0, errorTextMax - 3)}...` : text);
}

/** The start of a user's text, for a message. */
export function excerpt(text: string): string {
  return text.length > 60 ? `${toWellFormed(text.slice(0, 60))}...` : text;
}

/** Whether the error reports a missing topic or partition, which was deleted or is not yet known to the server. */
export function isGone({ code }: Pick<DomainError, 'code'>): boolean {
  return code === 'TOPIC_NOT_FOUND' || code === 'PARTITION_NOT_FOUND';
}
