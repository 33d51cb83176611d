/**
 * Converts a DomainError to a status with `rustmq.common.ErrorResponse` as its detail, as the lane's trailers do.
 * `connect-errors.ts` has the reverse mapping.
 *
 * Invariants: a code's status comes only from the catalogue; text that leaves the process is well-formed Unicode of limited
 * length; the details of an unexpected error (message, stack, paths) go to the log, and the client gets only its ID.
 */
import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { ConnectError } from '@connectrpc/connect';
import { type ErrorCode, type ErrorResponse, ErrorResponseSchema } from '@fleetmq/gen/common/errors';
import {
  AssertionFailure,
  boundText,
  DomainError,
  errorNumber,
  isDomainError,
  type Logger,
  statusOf,
} from '@fleetmq/shared';
import { fromConnectError } from '@fleetmq/shared/connect-errors';

export { fromConnectError };

/** The detail message that carries a DomainError, in a status or inside a response body. */
export function toErrorResponse(error: DomainError): ErrorResponse {
  const response = create(ErrorResponseSchema, {
    code: errorNumber(error.code) as ErrorCode,
    message: boundText(error.message),
    retriable: error.retriable,
    leaderHint: boundText(error.leaderHint ?? ''),
  });
  if (error.retryAfterMs !== undefined) {
    const wholeMs = Math.max(0, Math.ceil(error.retryAfterMs));
    const seconds = Math.floor(wholeMs / 1_000);
    response.retryAfter = {
      $typeName: 'google.protobuf.Duration',
      seconds: BigInt(seconds),
      nanos: (wholeMs - seconds * 1_000) * 1_000_000,
    };
  }
  return response;
}

/** The error that Connect sends for a DomainError, in each of its three protocols. */
export function toConnectError(error: DomainError): ConnectError {
  const detail = { desc: ErrorResponseSchema, value: toErrorResponse(error) };
  return new ConnectError(boundText(error.message), statusOf(error.code), undefined, [detail], error);
}

/**
 * Converts any thrown value to a DomainError. An unexpected one becomes UNKNOWN_ERROR with a generic message and an ID.
 * Its details are logged under that ID, at error level for a failed assertion and at warn level otherwise.
 */
export function toDomainError(thrown: unknown, logger: Logger): DomainError {
  if (isDomainError(thrown)) return thrown;
  if (thrown instanceof ConnectError) return fromConnectError(thrown);
  if (thrown instanceof Error && thrown.name === 'AbortError') {
    return isDomainError(thrown.cause) ? thrown.cause : new DomainError('CANCELLED', 'the call was cancelled');
  }
  const errorId = randomUUID();
  const fields = { errorId, err: thrown };
  if (thrown instanceof AssertionFailure) logger.error(fields, 'assertion failed in a call');
  else logger.warn(fields, 'unexpected error in a call');
  return new DomainError('UNKNOWN_ERROR', `internal error ${errorId}`, { cause: thrown });
}
