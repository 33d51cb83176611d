/**
 * Reads Connect's JSON errors (https://connectrpc.com/docs/protocol#error-end-stream). A gateway adds a binary ErrorResponse as
 * a detail, unless it could not decode the request. The protocol does not allow a client to depend on a detail's `debug`.
 */
import { DomainError, type ErrorName, pageErrorNames } from '@fleetmq/shared';

export interface WireError {
  readonly code?: string;
  readonly message?: string;
  readonly details?: readonly { readonly type?: string; readonly value?: string }[];
}

/** Without a detail, any other status may be a proxy's report of an outage. */
const namesByStatus: Readonly<Record<string, ErrorName>> = {
  invalid_argument: 'INVALID_REQUEST',
  permission_denied: 'UNAUTHORIZED',
  resource_exhausted: 'REQUEST_TOO_LARGE',
  unauthenticated: 'UNAUTHENTICATED',
};

const lengthDelimited = 2;

/** Returns undefined if the error means an outage. */
export function errorOf(error: WireError | undefined): DomainError | undefined {
  const { code = '', message = '', details } = error ?? {};
  const detail = details?.find(({ type }) => type === 'rustmq.common.ErrorResponse')?.value;
  const name = namesByStatus[code];
  if (detail === undefined) return name && new DomainError(name, message);
  const [, number, , retriable, retryAfter] = fieldsOf(atob(detail));
  const [, seconds = 0, nanos = 0] = fieldsOf(retryAfter as string | undefined) as number[];
  return new DomainError(pageErrorNames[number as number] ?? 'UNKNOWN_ERROR', message, {
    retriable: retriable === 1,
    retryAfterMs: seconds * 1000 + nanos / 1e6,
  });
}

/** Returns the fields of a protobuf message by their numbers. The bytes of the message, and of a nested one, are Latin-1 text. */
function fieldsOf(bytes = ''): (number | string)[] {
  const fields: (number | string)[] = [];
  let at = 0;
  const readVarint = (): number => {
    const byte = bytes.charCodeAt(at++);
    return byte >= 128 ? byte - 128 + 128 * readVarint() : byte;
  };
  while (at < bytes.length) {
    const tag = readVarint();
    const value = readVarint();
    fields[tag >> 3] = value;
    if ((tag & 7) !== lengthDelimited) continue;
    fields[tag >> 3] = bytes.slice(at, at + value);
    at += value;
  }
  return fields;
}
