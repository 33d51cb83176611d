/** The errors with which a caller abandons a call. */
import { DomainError, isDomainError } from '@fleetmq/shared';

export function timeout(path: string, timeoutMs: number): DomainError {
  const text = `${path} got no response within ${Math.ceil(timeoutMs)} ms; its outcome is unknown`;
  return new DomainError('TIMEOUT', text, { outcomeUnknown: true });
}

/** `reason` is the abort reason of the caller's signal. */
export function cancellation(reason: unknown): DomainError {
  return isDomainError(reason) ? reason : new DomainError('CANCELLED', 'the call was cancelled', { cause: reason });
}
