import { type ErrorName, isDomainError } from '@fleetmq/client/web';

export function hasCode(error: unknown, ...codes: ErrorName[]): boolean {
  return isDomainError(error) && codes.includes(error.code);
}

/** Whether the same call may succeed later without any change by the user. */
export function isTransient(error: unknown): boolean {
  return isDomainError(error) && (error.retriable || error.outcomeUnknown);
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** The message for a form whose request has failed, which must not suggest that nothing happened if that is unknown. */
export function failureOf(error: unknown): string {
  const isUnknown = isDomainError(error) && error.outcomeUnknown;
  return isUnknown
    ? `The cluster did not respond, but may have carried out the request.\n${error.message}`
    : messageOf(error);
}
