/**
 * How errors cross the wire: the number of each gRPC status, the error that a bare status stands for (from another
 * server, a proxy or the transport), the error fields of a result, and `rustmq.common.ErrorResponse`. Errors are never
 * identified by their text. Statuses: https://grpc.io/docs/guides/status-codes
 */
import { type ErrorName, errorCodes, errorName, errorNumber, type StatusName } from './codes.ts';
import { boundText, DomainError } from './errors.ts';

const statuses: Readonly<Record<StatusName, { readonly number: number; readonly means: ErrorName }>> = {
  canceled: { number: 1, means: 'CANCELLED' },
  unknown: { number: 2, means: 'UNKNOWN_ERROR' },
  invalid_argument: { number: 3, means: 'INVALID_REQUEST' },
  deadline_exceeded: { number: 4, means: 'TIMEOUT' },
  not_found: { number: 5, means: 'INVALID_REQUEST' },
  already_exists: { number: 6, means: 'INVALID_REQUEST' },
  permission_denied: { number: 7, means: 'UNAUTHORIZED' },
  resource_exhausted: { number: 8, means: 'LIMIT_EXCEEDED' },
  failed_precondition: { number: 9, means: 'INVALID_REQUEST' },
  aborted: { number: 10, means: 'NOT_AVAILABLE' },
  out_of_range: { number: 11, means: 'OFFSET_OUT_OF_RANGE' },
  unimplemented: { number: 12, means: 'UNIMPLEMENTED' },
  internal: { number: 13, means: 'UNKNOWN_ERROR' },
  unavailable: { number: 14, means: 'NOT_AVAILABLE' },
  data_loss: { number: 15, means: 'CORRUPT_LOG' },
  unauthenticated: { number: 16, means: 'UNAUTHENTICATED' },
};

const namesByStatus: ReadonlyMap<number, ErrorName> = new Map(
  Object.values(statuses).map(({ number, means }) => [number, means]),
);

/** gRPC status number of a code. */
export function statusOf(code: ErrorName): number {
  return statuses[errorCodes[code].status].number;
}

/**
 * How Connect and gRPC's libraries refuse an oversized message. They send no detail, and their status alone would mean
 * LIMIT_EXCEEDED, which clients retry.
 */
const tooLarge = /larger than (configured (read|write)MaxBytes|max)/;

/** The code that stands for a bare status number, when the peer sent no ErrorResponse. */
export function errorNameOfStatus(status: number, message = ''): ErrorName {
  if (status === statusOf('REQUEST_TOO_LARGE') && tooLarge.test(message)) return 'REQUEST_TOO_LARGE';
  return namesByStatus.get(status) ?? 'UNKNOWN_ERROR';
}

/** The `error_code` and `error_message` of a failed result in a response body. */
export interface ResultError {
  readonly errorCode: number;
  readonly errorMessage: string;
}

/**
 * Encodes a failure for a response body. The message is bounded and never empty: clients whose protobuf library reads an
 * unknown code as OK, such as prost, recognize failures by it.
 */
export function toResultError({ code, message }: Pick<DomainError, 'code' | 'message'>): ResultError {
  return { errorCode: errorNumber(code), errorMessage: message === '' ? code : boundText(message) };
}

/** The fields of a `rustmq.common.ErrorResponse`. */
export interface ErrorResponseFields {
  readonly code: number;
  readonly message: string;
  readonly retriable: boolean;
  /** Empty if there is no hint. */
  readonly leaderHint: string;
  readonly retryAfter?: { readonly seconds: bigint; readonly nanos: number } | undefined;
}

/** Decodes a peer's error. An unknown code becomes UNKNOWN_ERROR, and `retriable` is kept as sent. */
export function fromErrorResponse(response: ErrorResponseFields, cause?: unknown): DomainError {
  const { retryAfter, leaderHint } = response;
  const code = errorName(response.code);
  return new DomainError(code, response.message === '' ? code : response.message, {
    retriable: response.retriable,
    ...(leaderHint === '' ? {} : { leaderHint }),
    ...(retryAfter === undefined ? {} : { retryAfterMs: Number(retryAfter.seconds) * 1_000 + retryAfter.nanos / 1e6 }),
    ...(cause === undefined ? {} : { cause }),
  });
}
