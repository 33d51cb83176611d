import { ConnectError } from '@connectrpc/connect';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { fromConnectError } from '@fleetmq/shared/connect-errors';

/** Converts what a transport threw. The lane throws DomainErrors; Connect's own transports throw ConnectErrors. */
export function errorOf(thrown: unknown): DomainError {
  if (isDomainError(thrown)) return thrown;
  if (thrown instanceof ConnectError) return fromConnectError(thrown);
  return new DomainError('UNKNOWN_ERROR', 'controller call failed', { cause: thrown });
}
