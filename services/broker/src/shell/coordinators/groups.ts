/** Sets up this broker's consumer group coordinators. */
import {
  decodeGroupRecord,
  encodeGroupRecord,
  GroupCoordinator,
  type GroupLimits,
  type GroupRecord,
  isIdleGroupRecord,
} from '@fleetmq/coordinator';
import { groupsTopic } from '@fleetmq/metadata';
import type { Barriers } from './barriers.ts';
import type { CoordinatorHost } from './coordinator-host.ts';
import { Coordinators, type CoordinatorsOptions } from './coordinators.ts';

export interface Groups extends Coordinators<GroupCoordinator, GroupRecord> {}

export function createGroups(limits: GroupLimits, barriers: Barriers, options: CoordinatorsOptions): Groups {
  const { logger } = options;
  const onPresumedDead = (groupId: string, { memberId, clientId }: { memberId: string; clientId: string }): void => {
    const reason =
      'it has not called since it joined, or its connection was dropped and it stayed silent for groups.disconnect-grace-ms';
    logger.warn({ groupId, memberId, clientId, reason }, 'removing a group member before its session timeout');
  };
  const onEvicted = (groupId: string): void => {
    const remedy = 'delete unused groups, or raise groups.per-partition and groups.offset-bytes';
    logger.warn({ groupId, remedy }, 'removing the offsets of an idle group, because its coordinator is nearly full');
  };
  const create = (): GroupCoordinator => new GroupCoordinator(limits, onPresumedDead, onEvicted);
  return new Coordinators(
    {
      topic: groupsTopic,
      idField: 'group_id',
      create,
      encode: encodeGroupRecord,
      decode: decodeGroupRecord,
      isIdle: ({ groups }, record) => isIdleGroupRecord(groups.get(record.groupId), record),
      onApplied: ({ kind, groupId }) => kind === 'group' && barriers.wake(groupId),
      // A successor grants every member a full session, so for that long it cannot reassign a partition that this
      // coordinator lets a member read.
      leaseMs: limits.sessionTimeoutMs,
    },
    options,
  );
}

/** The coordinator for the groups of one `__groups` partition. */
export type GroupHost = CoordinatorHost<GroupCoordinator, GroupRecord>;
