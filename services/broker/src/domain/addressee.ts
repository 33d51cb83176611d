/** Whether a message of another broker is meant for this one: addresses are used again, by other brokers and clusters (P12). */
import { DomainError } from '@fleetmq/shared';

/** Throws WRONG_CLUSTER, WRONG_TARGET; NOT_AVAILABLE while `clusterId` is empty, as it is before the first metadata. */
export function requireAddressee(
  message: { readonly clusterId: string; readonly targetId: number },
  clusterId: string,
  localId: number,
): void {
  if (clusterId === '') throw new DomainError('NOT_AVAILABLE', 'this broker has no metadata yet');
  if (message.clusterId !== clusterId) {
    throw new DomainError('WRONG_CLUSTER', `this is cluster ${clusterId}, the message is for ${message.clusterId}`);
  }
  if (message.targetId !== localId) {
    throw new DomainError('WRONG_TARGET', `this is broker ${localId}, the message is for broker ${message.targetId}`);
  }
}
