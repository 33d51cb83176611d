/** Reads a cluster's brokers and partitions for the planner. A partition that is being reassigned counts as having arrived. */
import type { Admin, ClusterDescription, TopicDescription } from '@fleetmq/client';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { isDomainError, Semaphore } from '@fleetmq/shared';
import { CommandError, exitCode } from '../failure.ts';
import { pause } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import type { Broker, Layout, Partition } from './plan.ts';

const callsInFlightMax = 16;
const listingsMax = 5;

/** Reads the given topics, by default all, and leaves out those that no longer exist. */
export async function readLayout(terminal: Terminal, admin: Admin, topics?: readonly string[]): Promise<Layout> {
  const bounds = { signal: terminal.interrupted };
  const names = new Set(topics ?? (await listAllTopics(terminal, admin)));
  const calls = new Semaphore(callsInFlightMax);
  const read = async (name: string): Promise<Partition[]> => {
    try {
      return partitionsOf(await calls.run(() => admin.topics.describe(name, bounds)));
    } catch (error) {
      if (isDomainError(error) && error.code === 'TOPIC_NOT_FOUND') return [];
      throw error;
    }
  };
  const partitions = (await Promise.all([...names].map(read))).flat();
  return { brokers: brokersOf(await admin.describeCluster(bounds)), partitions };
}

/** A listing omits the topics that the caller may not describe, and a plan without them could unbalance the cluster. */
async function listAllTopics(terminal: Terminal, admin: Admin): Promise<readonly string[]> {
  const bounds = { signal: terminal.interrupted };
  for (let attempt = 1; ; attempt++) {
    const { topicCount } = await admin.describeCluster(bounds);
    const topics = await admin.topics.list({ ...bounds, includeInternal: true });
    if (topics.length >= topicCount) return topics.map(({ name }) => name);
    if (attempt === listingsMax) {
      throw new CommandError({
        exitCode: exitCode.denied,
        code: 'UNAUTHORIZED',
        message: `a rebalance needs all ${topicCount} topics, but you may describe only ${topics.length}`,
        advice: "ask an administrator for --operation describe on --topic '*', and --operation alter on --cluster",
      });
    }
    // The counts also differ while a topic is being created or deleted.
    await pause(terminal, 100 * attempt);
  }
}

function brokersOf({ brokers, slowBrokers, fullDisks }: ClusterDescription): Broker[] {
  const stateOf = (id: number, state: BrokerState): Broker['state'] => {
    if (state !== BrokerState.ACTIVE) return state === BrokerState.DRAINING ? 'draining' : 'fenced';
    if (slowBrokers.some(({ brokerId }) => brokerId === id)) return 'demoted';
    return fullDisks.some(({ role, nodeId }) => role === 'broker' && nodeId === id) ? 'full' : 'active';
  };
  return brokers.map(({ broker, state }) => {
    const id = Number(broker?.id);
    return { id, rack: broker?.rackId ?? '', state: stateOf(id, state) };
  });
}

function partitionsOf({ topic, failedReplicas }: TopicDescription): Partition[] {
  const failed = new Set(failedReplicas.map(({ topicPartition }) => topicPartition?.partition));
  return topic.partitions.map(
    ({ partition, leaderId, inSyncReplicas, addingReplicas, removingReplicas, replicas: all }) => {
      const replicas = all.filter((id) => !removingReplicas.includes(id));
      // A reassignment ends only when the replicas that stay are in sync too.
      const isInSync = replicas.every((id) => inSyncReplicas.includes(id) || addingReplicas.includes(id));
      let skipped: Partition['skipped'];
      if (topic.restoring) skipped = 'restoring';
      else if (leaderId === 0) skipped = 'offline';
      else if (!isInSync || failed.has(partition)) skipped = 'under-replicated';
      return { topic: topic.name, topicId: topic.topicId, partition, replicas, leaderId, skipped };
    },
  );
}
