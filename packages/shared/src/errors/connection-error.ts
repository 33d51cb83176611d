/** Why this process could not open a connection, as data for callers that act on it or give their own advice. */

import { recognizeAcrossCopies } from './across-copies.ts';
import type { ErrorName } from './codes.ts';
import { DomainError, type DomainErrorOptions } from './errors.ts';

export type ConnectionFault =
  /** None of the causes below is known, as when nothing listens at the address. */
  | 'unreachable'
  | 'server-certificate-untrusted'
  /** It has expired, or is not valid yet. */
  | 'server-certificate-dates'
  | 'server-certificate-host'
  | 'client-certificate-required'
  | 'client-certificate-refused'
  /** The address is http://, but the server or the credentials need TLS. */
  | 'tls-required'
  /** The address is https://, but the server does not use TLS. */
  | 'tls-not-offered'
  /** TLS options were given for an http:// address. */
  | 'tls-options-unused';

/**
 * `fault` is never sent over the wire, so a server's own connection error reaches its caller as a plain DomainError.
 */
export class ConnectionError extends DomainError {
  readonly fault: ConnectionFault;

  constructor(code: ErrorName, fault: ConnectionFault, message: string, options?: DomainErrorOptions) {
    super(code, message, options);
    this.fault = fault;
  }
}
recognizeAcrossCopies(ConnectionError, 'ConnectionError');

const causesMax = 8;

/** The fault of the error, or of the first of its causes that has one. */
export function connectionFaultOf(error: unknown): ConnectionFault | undefined {
  for (let each = error, depth = 0; each instanceof Error && depth < causesMax; each = each.cause, depth++) {
    if (each instanceof ConnectionError) return each.fault;
  }
  return undefined;
}
