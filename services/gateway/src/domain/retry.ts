/**
 * Decides whether to retry a failed attempt at a partition's leader. A write with an unknown outcome is retried only if
 * the broker can deduplicate it (`isSafe`), and otherwise fails with a TIMEOUT that says the outcome is unknown. An
 * error that guarantees "nothing was written" can always be retried, but the guarantee holds only if no earlier attempt
 * had an unknown outcome.
 */
import { DomainError, type ErrorName, errorCatalogue, isGone } from '@fleetmq/shared';

/**
 * `retry` checks the metadata and calls the leader again, `answer` returns the failure to the caller, and `unknown`
 * reports that the outcome is unknown.
 */
export type RetryStep = 'retry' | 'answer' | 'unknown';

export interface Failure {
  readonly code: ErrorName;
  readonly message: string;
  /** Whether the attempt may have taken effect. */
  readonly outcomeUnknown: boolean;
}

/** These codes always mean that the attempt may have taken effect, whichever side reports them. */
const openCodes: ReadonlySet<ErrorName> = new Set(['TIMEOUT', 'SHUTTING_DOWN', 'CANCELLED']);

/** Describes a failure that a broker reported in the body of its response. */
export function failureInBody(code: ErrorName, message: string): Failure {
  return { code, message, outcomeUnknown: openCodes.has(code) };
}

export function stepAfter(failure: Failure, isSafe: boolean): RetryStep {
  switch (failure.code) {
    case 'NOT_LEADER':
      return 'retry';
    case 'NOT_AVAILABLE':
      return failure.outcomeUnknown && !isSafe ? 'unknown' : 'retry';
    // The broker is stopping, it lost its leadership during the write, or the gateway's connection was closed.
    case 'SHUTTING_DOWN':
    case 'CANCELLED':
    case 'TIMEOUT':
      return isSafe ? 'retry' : 'unknown';
    // The replica has failed, and only the next leader determines whether the batch is in the log.
    case 'STORAGE_FAILED':
      return isSafe ? 'retry' : 'answer';
    default:
      return 'answer';
  }
}

/**
 * Like `stepAfter`, for a failure from the broker that the gateway's metadata names as the leader. If that broker does
 * not know the partition, the call is retried: either the broker has not learned of the partition yet, or it learned of
 * its deletion first and the gateway soon will.
 */
export function stepAtLeader(failure: Failure, isSafe: boolean): RetryStep {
  return isGone(failure) ? 'retry' : stepAfter(failure, isSafe);
}

/**
 * Whether a broker rejected the whole request because of a field outside its entries. Every other broker would reject
 * it too.
 */
export function isRefusedWhole(status: Failure): boolean {
  return status.code === 'INVALID_REQUEST';
}

/** Whether a fetch result comes from a working leader that cannot read the offset from tiered storage at the moment. */
export function isStoreOutage(result: { readonly code: ErrorName | 'OK'; readonly highWatermark: number }): boolean {
  return result.code === 'NOT_AVAILABLE' && result.highWatermark > 0;
}

/** Whether the write may be in the log despite this failure. */
export function isOpen(failure: Failure): boolean {
  return failure.outcomeUnknown || openCodes.has(failure.code) || failure.code === 'STORAGE_FAILED';
}

/**
 * After these errors, an earlier attempt may still be written once the sequence gap closes, or may have been written
 * before the broker forgot the producer.
 */
const sequenceCodes: ReadonlySet<ErrorName> = new Set(['OUT_OF_ORDER_SEQUENCE', 'UNKNOWN_PRODUCER']);

/**
 * Whether this error from a retry can be returned even though an earlier attempt had an unknown outcome. Only a
 * permanent error can, because it applies to the earlier attempt too.
 */
export function isFinal(code: ErrorName): boolean {
  // The earlier attempt may have been written before its ACL was removed.
  if (code === 'UNAUTHORIZED') return false;
  return !errorCatalogue[code].retriable && !sequenceCodes.has(code);
}

/**
 * Returns the error for a partition that no leader served before the deadline. It has no leader hint, because that
 * would expose an internal address.
 */
export function unansweredError(what: string, waitedMs: number, last: string): DomainError {
  const text = `${what}: no leader could serve the request within ${Math.round(waitedMs)} ms (${last}): try again`;
  return new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
}

/** Returns the error for a write that may or may not be in the log. */
export function unknownError(what: string, last: string): DomainError {
  const cause = last.replace(/; (its|the) outcome( of the write)? is unknown$|[:;] nothing was written$/, '');
  return new DomainError('TIMEOUT', `${what}: ${cause}; the outcome is unknown, and the records may have been written`);
}
