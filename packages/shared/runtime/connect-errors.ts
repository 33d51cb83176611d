/**
 * The one mapping from ConnectError to DomainError, for servers and both clients. Browsers load this file as
 * `@fleetmq/shared/connect-errors`, so it must not import Node modules or the rest of the runtime.
 */
import { Code, type ConnectError } from '@connectrpc/connect';
import { ErrorResponseSchema } from '@fleetmq/gen/common/errors';
import { DomainError, errorNameOfStatus, fromErrorResponse, isDomainError } from '@fleetmq/shared';

/** A proxy or the transport can report these statuses after the server has executed the call. */
const unknownOutcome: ReadonlySet<Code> = new Set([
  Code.Canceled,
  Code.Unknown,
  Code.DeadlineExceeded,
  Code.Aborted,
  Code.Internal,
  Code.Unavailable,
  Code.DataLoss,
]);

/** Uses the DomainError that caused the error, else its ErrorResponse detail, else its status alone. */
export function fromConnectError(error: ConnectError): DomainError {
  if (isDomainError(error.cause)) return error.cause;
  const detail = error.findDetails(ErrorResponseSchema)[0];
  if (detail !== undefined) return fromErrorResponse(detail, error);
  // Connect reports a proxy's HTTP status only in its message.
  if (error.rawMessage === 'HTTP 413')
    return new DomainError('REQUEST_TOO_LARGE', 'the server returned HTTP 413', { cause: error });
  return new DomainError(errorNameOfStatus(error.code, error.rawMessage), error.rawMessage, {
    cause: error,
    outcomeUnknown: unknownOutcome.has(error.code),
  });
}
