/** The acknowledgment levels of a write, and their validation. */
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { DomainError } from '@fleetmq/shared';
import { show } from '../options/check-options.ts';

/** When a write is acknowledged. A number means durable on that many replicas, including the leader. */
export type Acks = 'none' | 'leader' | 'majority' | 'all' | number;

export const ackLevels = {
  none: AcknowledgmentLevel.ACK_NONE,
  leader: AcknowledgmentLevel.ACK_LEADER,
  majority: AcknowledgmentLevel.ACK_MAJORITY,
  all: AcknowledgmentLevel.ACK_ALL,
} as const;

/** Throws INVALID_ACKS unless the value is a valid acknowledgment level. */
export function checkAcks(acks: Acks): void {
  const isCount = typeof acks === 'number' && Number.isInteger(acks) && acks >= 1;
  if (!isCount && !(typeof acks === 'string' && Object.hasOwn(ackLevels, acks))) {
    throw new DomainError(
      'INVALID_ACKS',
      `acks is ${show(acks)}, expected none, leader, majority, all or a count of 1 or more`,
    );
  }
}
