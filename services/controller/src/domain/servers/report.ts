/** Summarizes the servers and the planner's progress for an operator. `ListServersResponse` describes the fields. */
import type { ServerImage } from '@fleetmq/metadata/internal';
import type { CopiedBytes } from '../copy-progress.ts';
import { type LossRisk, lossRiskOf } from './loss-risk.ts';
import { topicsLeftAlone } from './plan-replicas.ts';
import type { Plan } from './planner.ts';
import { controllerOf, isUp, type Situation } from './situation.ts';

interface ServerStatus extends Pick<ServerImage, 'host' | 'port' | 'state'> {
  readonly id: number;
  readonly isUp: boolean;
  readonly isVoter: boolean;
  readonly replicaCount: number;
}

export interface ServerReport extends CopiedBytes, LossRisk {
  readonly servers: ServerStatus[];
  readonly activity: string;
  readonly isWaiting: boolean;
  readonly donePartitions: number;
  readonly totalPartitions: number;
  readonly leftAlone: ReturnType<typeof topicsLeftAlone>;
}

const leftAloneMax = 1_000;

/** `problem` says why the last action failed, if it did. */
export function reportServers(
  situation: Situation,
  plan: Plan,
  bytes: CopiedBytes,
  problem: string | undefined,
): ServerReport {
  const { view, registry } = situation;
  const step = plan.steps.find(({ action }) => action !== undefined) ?? plan.steps[0];
  const hasFailed = step?.action !== undefined && problem !== undefined;
  return {
    servers: registry.servers.map(({ serverId: id, host, port, state }) => ({
      id,
      host,
      port,
      state,
      isUp: isUp(situation, id),
      isVoter: controllerOf(situation, id)?.isVoter ?? false,
      replicaCount: view.holding(id).replicaCount,
    })),
    activity: hasFailed ? `${step.description} failed: ${problem}` : (step?.description ?? ''),
    isWaiting: hasFailed || step?.isWaiting === true,
    donePartitions: view.partitionCount - plan.pendingPartitions,
    totalPartitions: view.partitionCount,
    ...bytes,
    ...lossRiskOf(situation),
    leftAlone: topicsLeftAlone(view).slice(0, leftAloneMax),
  };
}
