/**
 * Checks that a message from another broker is meant for this one, since other brokers and clusters can reuse an
 * address (P12).
 */
import { DomainError } from '@fleetmq/shared';

/** Throws WRONG_CLUSTER or WRONG_TARGET. */
export function requireAddressee(
  message: { readonly clusterId: string; readonly targetId: number },
  clusterId: string,
  localId: number,
): void {
  if (message.clusterId !== clusterId) {
    throw new DomainError(
      'WRONG_CLUSTER',
      `a message for cluster ${message.clusterId} was sent to cluster ${clusterId}`,
    );
  }
  if (message.targetId !== localId) {
    throw new DomainError('WRONG_TARGET', `a message for broker ${message.targetId} was sent to broker ${localId}`);
  }
}
