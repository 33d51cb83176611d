/** Answers "can I lose a machine now?". It counts only the voters that respond and the replicas that are in sync at this moment. */
import { replicationFactorOf } from '@fleetmq/metadata';
import { countOf } from '@fleetmq/shared/internal';
import { MinInsync } from '../min-insync.ts';
import type { ControllerFacts, Situation } from './situation.ts';

export interface LossRisk {
  readonly canLoseServer: boolean;
  readonly summary: string;
}

interface Facts extends Pick<Situation, 'view' | 'isJoint'> {
  readonly controllers: readonly Pick<ControllerFacts, 'isVoter' | 'isActive'>[];
}

const namedMax = 3;

export function lossRiskOf({ view, controllers, isJoint }: Facts): LossRisk {
  const minimum = new MinInsync(view);
  const atRisk: string[] = [];
  const accepted: string[] = [];
  let safeCount = 0;
  for (const { topicId, name, config, internal, chosenReplicas } of view.topics()) {
    const partitions = view.partitions(topicId);
    const unsafe = partitions.filter((each) => each.inSyncReplicas.length <= minimum.of(each));
    safeCount += partitions.length - unsafe.length;
    if (unsafe.length === 0) continue;
    const hasChosenOne = chosenReplicas === 1 && unsafe.every((each) => replicationFactorOf(each) === 1);
    if (hasChosenOne && !internal && config.has('min.insync.replicas')) accepted.push(name);
    else atRisk.push(name);
  }
  const voters = controllers.filter(({ isVoter }) => isVoter);
  const upCount = voters.filter(({ isActive }) => isActive).length;
  const reasons: string[] = [];
  if (2 * (upCount - 1) <= voters.length) reasons.push(`only ${countOf(upCount, 'running server')} can vote`);
  else if (isJoint) reasons.push('the voters are changing');
  if (atRisk.length > 0)
    reasons.push(`${namesOf(atRisk)} would stop (${safeCount} of ${view.partitionCount} partitions are safe)`);
  if (reasons.length > 0)
    return { canLoseServer: false, summary: `the cluster cannot lose a server now: ${reasons.join(', and ')}` };
  const exception = accepted.length === 0 ? '' : `, except for ${namesOf(accepted)}, with a single replica`;
  return { canLoseServer: true, summary: `the cluster can lose any one server${exception}` };
}

function namesOf(topics: readonly string[]): string {
  const more = topics.length > namedMax ? ` and ${topics.length - namedMax} more` : '';
  return `${topics.length === 1 ? 'topic' : 'topics'} ${topics.slice(0, namedMax).join(', ')}${more}`;
}
