/**
 * Converts between DomainErrors and gRPC's status headers: `grpc-status`, the percent-encoded `grpc-message`, and
 * `grpc-status-details-bin`, a google.rpc.Status whose only detail is a rustmq.common.ErrorResponse. A peer may omit any of them.
 *
 * A peer's text is never trusted: a broken encoding loses the text or the detail, but not the status.
 * Source: https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md ("Responses", "Status-Message").
 */
import type { IncomingHttpHeaders } from 'node:http2';
import { fromBinary, toBinary } from '@bufbuild/protobuf';
import { AnySchema, anyPack, anyUnpack } from '@bufbuild/protobuf/wkt';
import { type ErrorResponse, ErrorResponseSchema } from '@fleetmq/gen/common/errors';
import { RpcStatusField } from '@fleetmq/gen/fields';
import {
  boundText,
  DomainError,
  errorCatalogue,
  errorNameOfStatus,
  ForeignError,
  fromErrorResponse,
  type StatusName,
  statusOf,
  WireReader,
  WireWriter,
  wireBytes,
} from '@fleetmq/shared';
import { toErrorResponse } from '../call/errors.ts';
import { pushbackMs } from '../call/retry-policy.ts';

/** Percent-encodes the percent sign, and everything that is not printable ASCII. */
export function encodeStatusMessage(text: string): string {
  let encoded = '';
  for (const byte of new TextEncoder().encode(text)) {
    const plain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += plain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  // HTTP/2 forbids a value that begins or ends with a space, and receivers drop it.
  return encoded.replace(/^ | $/g, '%20');
}

/** Reverses `encodeStatusMessage`. Text with invalid escapes is returned unchanged. */
export function decodeStatusMessage(encoded: string): string {
  try {
    return decodeURIComponent(encoded);
  } catch {
    return encoded;
  }
}

/** Returns the trailers that end a call with this error. Every value is safe to use in a header. */
export function errorTrailers(error: DomainError, previousAttempts?: string): Record<string, string> {
  const status = statusOf(error.code);
  const message = boundText(error.message);
  const detail = toBinary(AnySchema, anyPack(ErrorResponseSchema, toErrorResponse(error)));
  const details = new WireWriter().varintField(RpcStatusField.code, status);
  details.textField(RpcStatusField.message, message).bytesField(RpcStatusField.details, detail);
  return {
    'grpc-status': String(status),
    'grpc-message': encodeStatusMessage(message),
    'grpc-status-details-bin': Buffer.from(details.finish()).toString('base64').replace(/=+$/, ''),
    ...pushbackOf(error, previousAttempts),
  };
}

/** The statuses that a retry policy is likely to list, although some of their errors are permanent. */
const retriedStatuses: ReadonlySet<StatusName> = new Set(['resource_exhausted', 'unavailable']);

/**
 * Returns the trailer that tells a client's retry policy how long to wait. A negative value forbids the retry.
 * `previousAttempts` is the request's `previousAttemptsHeader`.
 * Source: https://github.com/grpc/proposal/blob/master/A6-client-retries.md ("Pushback").
 */
export function pushbackOf(
  { code, retriable, retryAfterMs }: DomainError,
  previousAttempts: string | undefined,
): Record<string, string> {
  const name = 'grpc-retry-pushback-ms';
  if (!retriable && retriedStatuses.has(errorCatalogue[code].status)) return { [name]: '-1' };
  const delayMs = pushbackMs(retryAfterMs ?? 0, previousAttempts);
  if (delayMs === undefined) return {};
  // Clients parse a 32-bit integer.
  return { [name]: String(Math.min(2 ** 31 - 1, Math.ceil(delayMs))) };
}

/** Returns the error, or undefined for status 0. `headers` must contain `grpc-status`. */
export function errorOfTrailers(headers: IncomingHttpHeaders): DomainError | undefined {
  const status = headers['grpc-status'];
  if (status === '0') return undefined;
  const response = findErrorResponse(headers['grpc-status-details-bin']);
  if (response !== undefined) return fromErrorResponse(response);
  const code = typeof status === 'string' && /^\d{1,3}$/.test(status) ? Number(status) : 2;
  const text = headers['grpc-message'];
  const message =
    typeof text === 'string' && text !== '' ? decodeStatusMessage(text) : `the server returned status ${status}`;
  return new ForeignError(errorNameOfStatus(code, message), message);
}

function findErrorResponse(header: string | string[] | undefined): ErrorResponse | undefined {
  if (typeof header !== 'string') return undefined;
  try {
    return readDetail(Buffer.from(header, 'base64'));
  } catch {
    return undefined; // The plain grpc-status of the same trailers is used instead.
  }
}

function readDetail(status: Uint8Array): ErrorResponse | undefined {
  const reader = new WireReader(status);
  while (!reader.done) {
    if (reader.next() === RpcStatusField.details && reader.wireType === wireBytes) {
      const response = anyUnpack(fromBinary(AnySchema, reader.view()), ErrorResponseSchema);
      if (response !== undefined) return response;
    } else reader.skip(reader.wireType);
  }
  return undefined;
}

const statusOfHttp: ReadonlyMap<number, number> = new Map([
  [400, 13],
  [401, 16],
  [403, 7],
  [404, 12],
  [429, 14],
  [502, 14],
  [503, 14],
  [504, 14],
]);

/** Maps the status of a plain HTTP response: https://github.com/grpc/grpc/blob/master/doc/http-grpc-status-mapping.md */
export function errorOfHttpStatus(status: number): DomainError {
  if (status === 413) {
    const advice = "raise a proxy's limit on request bodies, such as nginx's client_max_body_size, to 5 MB";
    return new DomainError('REQUEST_TOO_LARGE', `the server returned HTTP 413: ${advice}`);
  }
  if (status === 431) return headersTooLarge('the server returned HTTP 431');
  const code = errorNameOfStatus(statusOfHttp.get(status) ?? 2);
  return new ForeignError(code, `the server returned HTTP ${status}, not gRPC`, { outcomeUnknown: status >= 500 });
}

export function headersTooLarge(detail: string): DomainError {
  const advice = 'if the call has an OIDC token, have the provider put fewer groups or claims into it';
  return new DomainError('INVALID_REQUEST', `the request headers are too large (${detail}): ${advice}`);
}
