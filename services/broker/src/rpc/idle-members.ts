/** Serves the combined heartbeats of a gateway's waiting members. A partition of `__groups` that fails affects only its own groups. */
import { type IdleMember, IdleMemberService } from '@fleetmq/gen/broker/idle_members';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { RpcContext } from './context.ts';

const membersMax = 1_000;

export function idleMemberRoutes(context: RpcContext): ServiceRoutes {
  return typedRoutes(IdleMemberService, {
    async keepMembers({ members }) {
      if (members.length > membersMax)
        throw new DomainError(
          'INVALID_REQUEST',
          `the request has ${members.length} members; at most ${membersMax} are allowed`,
        );
      const byPartition = Map.groupBy(members, ({ coordinatorPartition }) => coordinatorPartition);
      const results = await Promise.all(Array.from(byPartition, ([partition, some]) => keep(context, partition, some)));
      const kept = new Set(results.flat());
      return { kept: members.map((member) => kept.has(member)), heartbeatMs: context.config.groups['heartbeat-ms'] };
    },
  });
}

/** Returns the members that were kept. The others learn the reason from their own heartbeats. */
async function keep({ groups }: RpcContext, partition: number, members: readonly IdleMember[]): Promise<IdleMember[]> {
  try {
    const host = await groups.hostAt(partition, 'internal');
    return await host.call((coordinator, moment) => {
      return { answer: members.filter((member) => coordinator.keep(member, moment)), records: [] };
    });
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return [];
  }
}
