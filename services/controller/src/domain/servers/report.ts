/** Summarizes the servers and the planner's progress for an operator. `ListServersResponse` describes the fields. */
import type { ServerImage } from '@fleetmq/metadata';
import type { CopiedBytes } from '../copy-progress.ts';
import type { LossRisk } from './loss-risk.ts';
import { topicsLeftAlone } from './plan-replicas.ts';
import type { Plan, Step } from './planner.ts';
import { controllerOf, describeAbsent, isUp, obstacleOf, type Situation, serversIn } from './situation.ts';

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
  { isInDoubt, ...risk }: LossRisk & { readonly isInDoubt: boolean },
  bytes: CopiedBytes,
  problem: string | undefined,
): ServerReport {
  const { view, registry } = situation;
  const recovery = risk.canLoseServer ? undefined : recoveryOf(situation, isInDoubt);
  const step = plan.steps.find(({ action }) => action !== undefined) ?? plan.steps[0] ?? recovery;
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
function recoveryOf(situation: Situation, isInDoubt: boolean): Step | undefined {
  const { view, fullDisks } = situation;
  if (isInDoubt) return { description: 'checking that the servers reach each other' };
  const down = serversIn(situation, 'member').find((id) => !isUp(situation, id));
  if (down !== undefined) return { description: describeAbsent(situation, down), isWaiting: true };
  const shortage = fullDisks[0] === undefined ? undefined : obstacleOf(situation, fullDisks[0]);
  if (shortage !== undefined) return { description: shortage, isWaiting: true };
  const demoted = serversIn(situation, 'member')
    .map((id) => view.broker(id))
    .find((broker) => broker?.slow);
  if (demoted !== undefined) {
    const description = `server ${demoted.brokerId} is demoted until its ${demoted.slow} is fast again: repair that, or restart it`;
    return { description, isWaiting: true };
  }
  const partitions = view.topics().flatMap(({ topicId }) => view.partitions(topicId));
  const isBehind = partitions.some(({ replicas, inSyncReplicas }) => inSyncReplicas.length < replicas.length);
  return isBehind ? { description: 'replicas are catching up' } : undefined;
}
