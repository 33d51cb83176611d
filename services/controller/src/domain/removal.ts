/**
 * Decides whether an operator may remove a broker that still has replicas. This check runs before the proposal because
 * the operator can override it. The command itself (`apply-brokers.ts`) checks that the broker is stopped and is not
 * any partition's last in-sync replica.
 */
import { type BrokerId, DomainError } from '@fleetmq/shared';
import { requireBroker } from './apply/apply-brokers.ts';
import type { UnregisterBroker } from './commands.ts';
import type { MetadataView } from './view.ts';

export interface Removal {
  readonly brokerId: BrokerId;
  /** Abandons the broker's replicas. They remain in their assignments until they are moved to other brokers. */
  readonly force: boolean;
}

/** Throws BROKER_NOT_FOUND, or INVALID_REQUEST if the broker holds replicas and the removal is not forced. */
export function planRemoval(view: MetadataView, { brokerId, force }: Removal): UnregisterBroker {
  requireBroker(view, brokerId);
  const { replicaCount } = view.holding(brokerId);
  if (replicaCount > 0 && !force) {
    const held = `${replicaCount} replica${replicaCount === 1 ? '' : 's'}`;
    const text = `broker ${brokerId} still holds ${held}: move them with "fleetmq broker drain ${brokerId} --move-replicas"`;
    throw new DomainError('INVALID_REQUEST', `${text}, or force the removal to abandon them`);
  }
  return { kind: 'unregister-broker', brokerId };
}
