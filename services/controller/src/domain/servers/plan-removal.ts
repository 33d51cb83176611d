/** Decides whether a server may start to leave. The planner checks each later step again, because servers can fail meanwhile. */
import type { ServerImage, ServerRegistry } from '@fleetmq/metadata';
import { type BrokerId, DomainError, formatTopicPartition } from '@fleetmq/shared';
import { possibleLeaders } from '../apply/apply-proven.ts';
import { requireTopic } from '../apply/apply-topics.ts';
import { replicasMinOf } from './plan-replicas.ts';
import { isLeaving, withServer } from './registry.ts';
import { controllerOf, describeDown, isBrokerUp, isUp, type Situation, serversIn } from './situation.ts';

/** Throws NOT_ENOUGH_REPLICAS if the removal would lose records, the quorum or a topic's ability to accept writes. */
export function planServerRemoval(situation: Situation, server: ServerImage): ServerRegistry {
  const { serverId } = server;
  const others = serversIn(situation, 'member').filter((id) => id !== serverId);
  const why = quorumRisk(situation, serverId, others) ?? dataRisk(situation, serverId, others);
  if (why === undefined) return withServer(situation.registry, { ...server, state: 'leaving' });
  throw new DomainError('NOT_ENOUGH_REPLICAS', `server ${serverId} cannot be removed, because ${why}`, {
    retriable: false,
  });
}

function quorumRisk(situation: Situation, serverId: BrokerId, others: readonly BrokerId[]): string | undefined {
  if (others.length === 0) return 'it is the last one: first add another with "fleetmq cluster invite"';
  if (!controllerOf(situation, serverId)?.isVoter) return undefined;
  const voters = others.filter((id) => controllerOf(situation, id)?.isVoter);
  const successors = voters.length > 0 ? voters : others.slice(0, 1);
  const down = successors.filter((id) => !isUp(situation, id));
  if (2 * down.length < successors.length) return undefined;
  return `the others would have no quorum while ${down.map(describeDown).join('; ')}`;
}

function dataRisk({ view }: Situation, serverId: BrokerId, others: readonly BrokerId[]): string | undefined {
  const isLost = (id: BrokerId): boolean => (id === serverId || isLeaving(view, id)) && !isBrokerUp(view, id);
  for (const partition of view.partitionsOfBroker(serverId)) {
    const topic = requireTopic(view, partition.topicId);
    if (possibleLeaders(partition).every(isLost)) {
      const name = formatTopicPartition(topic.name, partition.partition);
      return `it is down and has the last complete copy of ${name}: start it, or give up the records with "fleetmq topic delete ${topic.name}"`;
    }
    if (replicasMinOf(topic) > others.length) {
      return `topic ${topic.name} has min.insync.replicas=${replicasMinOf(topic)}: first add another server, or lower that setting to ${others.length}`;
    }
  }
  return undefined;
}
