/**
 * Kafka's error codes that FleetMQ returns, and the translation of FleetMQ's errors into them. A Kafka client decides by
 * the code whether to retry, so the same error needs different codes in different APIs.
 *
 * Invariant: a write whose outcome is unknown gets REQUEST_TIMED_OUT or another retriable code, never a definite
 * failure (P5).
 */
import { boundText, type ErrorName, isDomainError, type RecordError } from '@fleetmq/shared';

export const errorCodes = {
  UNKNOWN_SERVER_ERROR: -1,
  NONE: 0,
  OFFSET_OUT_OF_RANGE: 1,
  CORRUPT_MESSAGE: 2,
  UNKNOWN_TOPIC_OR_PARTITION: 3,
  LEADER_NOT_AVAILABLE: 5,
  NOT_LEADER_OR_FOLLOWER: 6,
  REQUEST_TIMED_OUT: 7,
  MESSAGE_TOO_LARGE: 10,
  OFFSET_METADATA_TOO_LARGE: 12,
  COORDINATOR_LOAD_IN_PROGRESS: 14,
  COORDINATOR_NOT_AVAILABLE: 15,
  NOT_COORDINATOR: 16,
  INVALID_TOPIC_EXCEPTION: 17,
  NOT_ENOUGH_REPLICAS: 19,
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: 20,
  INVALID_REQUIRED_ACKS: 21,
  ILLEGAL_GENERATION: 22,
  INCONSISTENT_GROUP_PROTOCOL: 23,
  INVALID_GROUP_ID: 24,
  UNKNOWN_MEMBER_ID: 25,
  INVALID_SESSION_TIMEOUT: 26,
  REBALANCE_IN_PROGRESS: 27,
  INVALID_COMMIT_OFFSET_SIZE: 28,
  TOPIC_AUTHORIZATION_FAILED: 29,
  GROUP_AUTHORIZATION_FAILED: 30,
  CLUSTER_AUTHORIZATION_FAILED: 31,
  INVALID_TIMESTAMP: 32,
  UNSUPPORTED_SASL_MECHANISM: 33,
  ILLEGAL_SASL_STATE: 34,
  UNSUPPORTED_VERSION: 35,
  TOPIC_ALREADY_EXISTS: 36,
  INVALID_PARTITIONS: 37,
  INVALID_REPLICATION_FACTOR: 38,
  INVALID_REPLICA_ASSIGNMENT: 39,
  INVALID_CONFIG: 40,
  INVALID_REQUEST: 42,
  POLICY_VIOLATION: 44,
  OUT_OF_ORDER_SEQUENCE_NUMBER: 45,
  INVALID_PRODUCER_EPOCH: 47,
  INVALID_TXN_STATE: 48,
  INVALID_PRODUCER_ID_MAPPING: 49,
  INVALID_TRANSACTION_TIMEOUT: 50,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 53,
  OPERATION_NOT_ATTEMPTED: 55,
  KAFKA_STORAGE_ERROR: 56,
  SASL_AUTHENTICATION_FAILED: 58,
  UNKNOWN_PRODUCER_ID: 59,
  NON_EMPTY_GROUP: 68,
  GROUP_ID_NOT_FOUND: 69,
  FETCH_SESSION_ID_NOT_FOUND: 70,
  UNSUPPORTED_COMPRESSION_TYPE: 76,
  GROUP_MAX_SIZE_REACHED: 81,
  FENCED_INSTANCE_ID: 82,
  GROUP_SUBSCRIBED_TO_TOPIC: 86,
  INVALID_RECORD: 87,
  UNSTABLE_OFFSET_COMMIT: 88,
  PRODUCER_FENCED: 90,
  UNKNOWN_TOPIC_ID: 100,
  TRANSACTIONAL_ID_NOT_FOUND: 105,
  FENCED_MEMBER_EPOCH: 110,
  UNRELEASED_INSTANCE_ID: 111,
  UNSUPPORTED_ASSIGNOR: 112,
  STALE_MEMBER_EPOCH: 113,
  MISMATCHED_ENDPOINT_TYPE: 114,
  UNSUPPORTED_ENDPOINT_TYPE: 115,
  TRANSACTION_ABORTABLE: 120,
  INVALID_REGULAR_EXPRESSION: 128,
} as const;

export type KafkaErrorName = keyof typeof errorCodes;

/** A failure that only Kafka's protocol has, or whose code is already decided. */
export class KafkaError extends Error {
  readonly code: KafkaErrorName;

  constructor(code: KafkaErrorName, message: string) {
    super(message);
    this.name = 'KafkaError';
    this.code = code;
  }
}

/** Refuses a batch because of some of its records. */
export class RefusedRecords extends KafkaError {
  readonly records: readonly RecordError[];

  constructor(code: KafkaErrorName, records: readonly RecordError[]) {
    super(code, `record ${records[0]?.index} ${records[0]?.message}`);
    this.records = records.map(({ index, message }) => ({ index, message: `the record ${message}` }));
  }
}

export type ErrorTable = Readonly<Partial<Record<ErrorName, KafkaErrorName>>>;

/** The error fields of a response. The encoder leaves out the message where a response has none. */
export interface Failure {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export const success: Failure = { errorCode: errorCodes.NONE, errorMessage: null };

/** These apply unless an API's table says otherwise. */
const commonErrors: ErrorTable = {
  TOPIC_NOT_FOUND: 'UNKNOWN_TOPIC_OR_PARTITION',
  PARTITION_NOT_FOUND: 'UNKNOWN_TOPIC_OR_PARTITION',
  OFFSET_OUT_OF_RANGE: 'OFFSET_OUT_OF_RANGE',
  TIMEOUT: 'REQUEST_TIMED_OUT',
  CANCELLED: 'REQUEST_TIMED_OUT',
  SHUTTING_DOWN: 'REQUEST_TIMED_OUT',
  NOT_AVAILABLE: 'REQUEST_TIMED_OUT',
  NOT_LEADER: 'REQUEST_TIMED_OUT',
  PROPOSAL_DROPPED: 'REQUEST_TIMED_OUT',
  INVALID_REQUEST: 'INVALID_REQUEST',
  INVALID_CONFIG: 'INVALID_CONFIG',
  UNSUPPORTED_VERSION: 'UNSUPPORTED_VERSION',
};

/** For the partitions in a read. */
export const partitionErrors: ErrorTable = {
  UNAUTHORIZED: 'TOPIC_AUTHORIZATION_FAILED',
  NOT_AVAILABLE: 'NOT_LEADER_OR_FOLLOWER',
  NOT_LEADER: 'NOT_LEADER_OR_FOLLOWER',
  STALE_EPOCH: 'NOT_LEADER_OR_FOLLOWER',
  LIMIT_EXCEEDED: 'NOT_LEADER_OR_FOLLOWER',
  DISK_FULL: 'KAFKA_STORAGE_ERROR',
  STORAGE_FAILED: 'KAFKA_STORAGE_ERROR',
  CORRUPT_LOG: 'KAFKA_STORAGE_ERROR',
  CORRUPT_BATCH: 'CORRUPT_MESSAGE',
  BACKUP_CORRUPT: 'CORRUPT_MESSAGE',
};

/** For calls to a coordinator. Every client retries NOT_COORDINATOR, and none takes it as proof that nothing happened. */
export const coordinatorErrors: ErrorTable = {
  NOT_AVAILABLE: 'NOT_COORDINATOR',
  NOT_LEADER: 'NOT_COORDINATOR',
  TIMEOUT: 'NOT_COORDINATOR',
  CANCELLED: 'NOT_COORDINATOR',
  SHUTTING_DOWN: 'NOT_COORDINATOR',
  STORAGE_FAILED: 'NOT_COORDINATOR',
  CORRUPT_LOG: 'NOT_COORDINATOR',
  DISK_FULL: 'COORDINATOR_NOT_AVAILABLE',
  NOT_ENOUGH_REPLICAS: 'COORDINATOR_NOT_AVAILABLE',
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: 'COORDINATOR_NOT_AVAILABLE',
  LIMIT_EXCEEDED: 'COORDINATOR_NOT_AVAILABLE',
};

/** Translates a KafkaError or a DomainError, and rethrows anything else. */
export function failureOf(error: unknown, table: ErrorTable): Failure {
  if (error instanceof KafkaError) return { errorCode: errorCodes[error.code], errorMessage: boundText(error.message) };
  if (!isDomainError(error)) throw error;
  const name = table[error.code] ?? commonErrors[error.code] ?? 'UNKNOWN_SERVER_ERROR';
  return { errorCode: errorCodes[name], errorMessage: boundText(error.message) };
}

/** Resolves with the result of `work`, or with the error fields if it fails. Both have `errorCode` and `errorMessage`. */
export async function attempt<Result extends object>(
  table: ErrorTable,
  work: () => Result | Promise<Result>,
): Promise<Failure & Partial<Result>> {
  try {
    return { ...success, ...(await work()) };
  } catch (error) {
    return failureOf(error, table) as Failure & Partial<Result>;
  }
}
