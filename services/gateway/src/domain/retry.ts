/**
 * Decides whether to retry a failed attempt at a partition's leader. A write with an unknown outcome is retried only if
 * the broker can deduplicate it (`isSafe`), and otherwise fails with a TIMEOUT that says the outcome is unknown. An
 * error that guarantees "nothing was written" can always be retried, but the guarantee holds only if no earlier attempt
 * had an unknown outcome.
 */
import { DomainError, type ErrorName, errorCatalogue, isGone } from '@fleetmq/shared';

/** `retry`: ask the leader again, after a look at the metadata. `answer`: pass the failure on. `unknown`: see above. */
export type RetryStep = 'retry' | 'answer' | 'unknown';

export interface Failure {
  readonly code: ErrorName;
  readonly message: string;
  /** The attempt may have been carried out. */
  readonly outcomeUnknown: boolean;
}

/** Codes that leave it open whether the attempt was carried out, whoever says them. */
const openCodes: ReadonlySet<ErrorName> = new Set(['TIMEOUT', 'SHUTTING_DOWN', 'CANCELLED']);

/** A failure that a broker named in the body of its answer. */
export function failureInBody(code: ErrorName, message: string): Failure {
  return { code, message, outcomeUnknown: openCodes.has(code) };
}

export function stepAfter(failure: Failure, isSafe: boolean): RetryStep {
  switch (failure.code) {
    case 'NOT_LEADER':
      return 'retry';
    case 'NOT_AVAILABLE':
      return failure.outcomeUnknown && !isSafe ? 'unknown' : 'retry';
    // A broker that stops, one that lost its leadership under a write, a connection of ours that was closed.
    case 'SHUTTING_DOWN':
    case 'CANCELLED':
    case 'TIMEOUT':
      return isSafe ? 'retry' : 'unknown';
    // This replica cannot go on; whether the batch is in its log decides nobody but the next leader.
    case 'STORAGE_FAILED':
      return isSafe ? 'retry' : 'answer';
    default:
      return 'answer';
  }
}

/**
 * The same for what the leader of a partition says, as the metadata here has it. One that does not know the partition has not
 * heard of it yet, or was the first to hear that it is gone; then the gateway hears it, too.
 */
export function stepAtLeader(failure: Failure, isSafe: boolean): RetryStep {
  return isGone(failure) ? 'retry' : stepAfter(failure, isSafe);
}

/** Whether a broker refused a request as a whole, for what stands in it beside its parts: every other one would, too. */
export function isRefusedWhole(status: Failure): boolean {
  return status.code === 'INVALID_REQUEST';
}

/** Whether a failure leaves it open that the write is in the log. */
export function isOpen(failure: Failure): boolean {
  return failure.outcomeUnknown || openCodes.has(failure.code);
}

/** The earlier attempt may be written once the gap before it has closed, or was before the broker forgot its producer. */
const sequenceCodes: ReadonlySet<ErrorName> = new Set(['OUT_OF_ORDER_SEQUENCE', 'UNKNOWN_PRODUCER']);

/** Whether the answer to a later attempt still tells the truth behind one with unknown outcome: only what is final does. */
export function isFinal(code: ErrorName): boolean {
  // The earlier attempt may have been written before its ACL was removed.
  if (code === 'UNAUTHORIZED') return false;
  return !errorCatalogue[code].retriable && !sequenceCodes.has(code);
}

/** For a partition that nobody could be asked for until the time was over. A leader hint would name an internal address. */
export function unansweredError(what: string, waitedMs: number, last: string): DomainError {
  const text = `${what}: no leader could serve the request within ${Math.round(waitedMs)} ms (${last}): try again`;
  return new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
}

/** For a write that may or may not be in the log. */
export function unknownError(what: string, last: string): DomainError {
  return new DomainError('TIMEOUT', `${what}: ${last}; the outcome is unknown, and the records may have been written`);
}
