/** Summarizes the servers and the planner's progress for an operator. `ListServersResponse` describes the fields. */
import type { ServerImage } from '@fleetmq/metadata/internal';
import type { CopiedBytes } from '../copy-progress.ts';
import { type LossRisk, lossRiskOf } from './loss-risk.ts';
import { topicsLeftAlone } from './plan-replicas.ts';
import type { Plan, Step } from './planner.ts';
import { controllerOf, describeDown, isUp, type Situation, serversIn } from './situation.ts';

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
  const risk = lossRiskOf(situation);
  const step = plan.steps.find(({ action }) => action !== undefined) ?? plan.steps[0] ?? recoveryOf(situation, risk);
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
    ...risk,
    leftAlone: topicsLeftAlone(view).slice(0, leftAloneMax),
  };
}

/** After a failure, the planner has nothing to do, but the cluster is not safe again yet. */
function recoveryOf(situation: Situation, { canLoseServer }: LossRisk): Step | undefined {
  const { view } = situation;
  if (canLoseServer) return undefined;
  const down = serversIn(situation, 'member').find((id) => !isUp(situation, id));
  if (down !== undefined) return { description: describeDown(down), isWaiting: true };
  const partitions = view.topics().flatMap(({ topicId }) => view.partitions(topicId));
  const isBehind = partitions.some(({ replicas, inSyncReplicas }) => inSyncReplicas.length < replicas.length);
  return isBehind ? { description: 'replicas are catching up' } : undefined;
}
