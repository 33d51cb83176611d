/** Throws the error that a FleetMQ response carries in its body. */
import { DomainError, errorName } from '@fleetmq/shared';

export function assertOk(answer: { readonly errorCode: number; readonly errorMessage: string }): void {
  if (answer.errorCode === 0) return;
  const code = errorName(answer.errorCode);
  throw new DomainError(code, answer.errorMessage === '' ? code : answer.errorMessage);
}
