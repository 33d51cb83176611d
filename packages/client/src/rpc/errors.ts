/**
 * Converts wire errors to DomainErrors. A failed call carries a status with an ErrorResponse, and a failed partition
 * carries a code in the body. A status without an ErrorResponse comes from another server, a proxy or the transport.
 *
 * `isOutcomeUnknown` is the only place that decides whether a failed write may have happened.
 */
import { Code, ConnectError } from '@connectrpc/connect';
import {
  DomainError,
  type DomainErrorOptions,
  type ErrorName,
  errorName,
  errorNumber,
  isDomainError,
} from '@fleetmq/shared';
import { fromConnectError } from '@fleetmq/shared/connect-errors';
import { describeThrown, propertyOf } from '../values/thrown.ts';

interface WireDuration {
  readonly seconds: bigint;
  readonly nanos: number;
}

/** A google.protobuf.Duration in milliseconds. */
export function durationMs(duration: WireDuration): number {
  return Number(duration.seconds) * 1000 + duration.nanos / 1e6;
}

/** The fields of a google.protobuf.Duration. `ms` is 0 or more. */
export function toDuration(ms: number): { seconds: bigint; nanos: number } {
  const whole = Math.ceil(ms);
  return { seconds: BigInt(Math.floor(whole / 1000)), nanos: (whole % 1000) * 1_000_000 };
}

/** Converts anything that a transport throws to a DomainError. */
export function toClientError(thrown: unknown): DomainError {
  if (isDomainError(thrown)) return thrown;
  if (thrown instanceof ConnectError) {
    // fetch reports every network error as a TypeError, even if the request was sent (https://fetch.spec.whatwg.org).
    // Cloudflare Workers throw a plain Error that is marked as retryable.
    const isNetworkError =
      propertyOf(thrown.cause, 'name') === 'TypeError' || propertyOf(thrown.cause, 'retryable') === true;
    if (thrown.code === Code.Unknown && isNetworkError) {
      const text = `no response (${thrown.rawMessage}): the gateway is unreachable, its certificate is not trusted, or its cors.origins does not include this origin`;
      return new DomainError('NOT_AVAILABLE', text, { cause: thrown, outcomeUnknown: true });
    }
    return fromConnectError(thrown);
  }
  // Errors are recognized by name, because `instanceof` fails across realms.
  if (propertyOf(thrown, 'name') === 'AbortError') return cancelled(thrown);
  return new DomainError('UNKNOWN_ERROR', `unexpected failure of the transport: ${describeThrown(thrown)}`, {
    cause: thrown,
  });
}

/** For code whose calls have converted their errors already. Unlike `toClientError`, it does not need the Connect library. */
export function toDomainError(cause: unknown): DomainError {
  return isDomainError(cause) ? cause : new DomainError('UNKNOWN_ERROR', `unexpected failure: ${cause}`, { cause });
}

/** Converts a signal's abort reason to CANCELLED, unless it is already a DomainError. */
export function cancelled(reason: unknown): DomainError {
  return isDomainError(reason)
    ? reason
    : new DomainError('CANCELLED', 'the call was cancelled by its signal', { cause: reason });
}

/** The same error, for a caller that knows why another attempt may succeed. */
export function asRetriable(error: DomainError): DomainError {
  const { code, message, outcomeUnknown } = error;
  return new DomainError(code, message, { retriable: true, outcomeUnknown, cause: error });
}

/** The error fields that responses and their partition results have in common. */
export interface WireResult {
  readonly errorCode: number;
  readonly errorMessage: string;
  readonly leaderHint?: string;
  readonly retriable?: boolean;
  readonly retryAfter?: WireDuration | undefined;
}

/** Returns the error in a response or one of its results, or undefined for OK. `what` prefixes the message. */
export function errorOfResult(result: WireResult, what: string): DomainError | undefined {
  if (result.errorCode === 0) return undefined;
  const code = errorName(result.errorCode);
  const options: { -readonly [Key in keyof DomainErrorOptions]: DomainErrorOptions[Key] } = {};
  if (result.leaderHint !== undefined && result.leaderHint !== '') options.leaderHint = result.leaderHint;
  // A server that refuses a token fails the whole call. In a result, the code means that the token expired in flight.
  if (result.retriable === true || code === 'UNAUTHENTICATED') options.retriable = true;
  if (result.retryAfter !== undefined) options.retryAfterMs = durationMs(result.retryAfter);
  return new DomainError(code, `${what}: ${result.errorMessage === '' ? code : result.errorMessage}`, options);
}

export function isDenied({ errorCode }: Partial<WireResult>): boolean {
  return errorCode === errorNumber('UNAUTHORIZED');
}

/** Returns a successful response body, and throws the error of a failed one. */
export function checkBody<Body extends WireResult>(body: Body, what: string): Body {
  const error = errorOfResult(body, what);
  if (error !== undefined) throw error;
  return body;
}

const unknownOutcome: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'TIMEOUT',
  'CANCELLED',
  'NOT_AVAILABLE',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'UNKNOWN_ERROR',
  'STORAGE_FAILED',
  'SHUTTING_DOWN',
]);

/** Whether a write that failed with this error may still have happened. Otherwise nothing was written. */
export function isOutcomeUnknown(error: DomainError): boolean {
  return error.outcomeUnknown || unknownOutcome.has(error.code);
}

/** Returns the error with the given `outcomeUnknown`, which may depend on earlier attempts. */
export function withOutcome(error: DomainError, outcomeUnknown: boolean): DomainError {
  if (error.outcomeUnknown === outcomeUnknown) return error;
  const text = `${error.message}; ${outcomeUnknown ? 'an attempt may still have been written' : 'nothing was written'}`;
  return new DomainError(error.code, text, { retriable: error.retriable, outcomeUnknown, cause: error });
}

/** The application's token or password function has thrown, so the cluster has refused nothing. */
export class SecretFunctionError extends DomainError {}
