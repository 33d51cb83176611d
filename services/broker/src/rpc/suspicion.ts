/** Passes dropped connections to the coordinators, whether a gateway or this broker's client listener has seen them. */
import { SuspicionService } from '@fleetmq/gen/broker/suspicion';
import { DropWatch, type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { runningMs } from '@fleetmq/shared';
import { gracePeriods } from '../shell/configured-limits.ts';
import type { RpcContext } from './context.ts';

const suspect = {
  async member({ groups, config, clock }: RpcContext, groupId: string, memberId: string): Promise<void> {
    const { memberMs } = gracePeriods(config);
    if (memberMs === undefined) return;
    const { coordinator } = await groups.hostOf(groupId, 'internal');
    coordinator.suspect(groupId, memberId, memberMs, runningMs(clock));
  },
  async worker({ queues, config }: RpcContext, queue: string, workerId: string): Promise<void> {
    const { workerMs } = gracePeriods(config);
    if (workerMs !== undefined) (await queues.runnerOf(queue, 'internal')).suspect(workerId, workerMs);
  },
};

export function suspicionRoutes(context: RpcContext): ServiceRoutes {
  return typedRoutes(SuspicionService, {
    async suspectMember({ groupId, memberId }) {
      await suspect.member(context, groupId, memberId);
      return {};
    },
    async suspectWorker({ queue, workerId }) {
      await suspect.worker(context, queue, workerId);
      return {};
    },
  });
}

/** Returns undefined on the internal listener, because a gateway's death says nothing about its clients. */
export function watchDrops(context: RpcContext, kind: 'member' | 'worker'): DropWatch | undefined {
  if (context.listener === 'internal') return undefined;
  return new DropWatch({ ...context, report: (scope, id) => suspect[kind](context, scope, id) });
}
