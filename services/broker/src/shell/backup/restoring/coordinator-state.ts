/**
 * Sends the group offsets and the queue state of a restore to their coordinators. Both operations are safe to retry.
 */
import type { PlannedOffset, PlannedTopic } from '@fleetmq/gen/broker/archive';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import { groupsTopic, partitionOfId, type TopicImage } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { apiVersion, type BrokerId, chunksOf, isDomainError, queuesTopic } from '@fleetmq/shared';
import type { BrokerCalls } from '../../cluster/broker-calls.ts';
import type { Groups } from '../../coordinators/groups.ts';
import type { Queues } from '../../queues/queues.ts';
import type { Archive } from '../../store/archive.ts';
import { type QueueValue, readQueueStates } from '../planning/queue-states.ts';

export interface CoordinatorStateOptions {
  readonly watch: MetadataWatch;
  readonly brokers: BrokerCalls;
  readonly groups: Pick<Groups, 'hostOf'>;
  readonly queues: Pick<Queues, 'coordinators'>;
  readonly signal: AbortSignal;
}

interface Unsent {
  readonly name: string;
  readonly values: Uint8Array[];
  firstSlot: number;
}

const callTimeoutMs = 30_000;
/** The states of queues are sent whenever they have about this size together. */
const requestBytes = 1_048_576;

export async function restoreOffsets(
  offsets: readonly PlannedOffset[],
  options: CoordinatorStateOptions,
): Promise<void> {
  const { watch, brokers, groups } = options;
  if (offsets[0] === undefined) return;
  const { groupId: firstId } = offsets[0];
  const coordinatorOf = await locator(groupsTopic, () => groups.hostOf(firstId, 'internal'), options);
  for (const [brokerId, all] of Map.groupBy(offsets, ({ groupId }) => coordinatorOf(groupId))) {
    for (const some of chunksOf(all, 1_000)) {
      const request = { version: apiVersion, offsets: some, metadataVersion: BigInt(watch.version) };
      await brokers.call(brokerId, BackupPeerService.method.restoreOffsets, request, callTimeoutMs);
    }
  }
}

/** Restores the states of the queues among these topics. `archive` returns the backup to read them from. */
export async function restoreQueues(
  topics: readonly PlannedTopic[],
  archive: () => Archive,
  options: CoordinatorStateOptions,
): Promise<void> {
  const { watch, signal } = options;
  for (const topic of topics) {
    const values = topic.queueState.map((value): QueueValue => [0, value]);
    await sendStates([topic], values, options);
  }
  const stored = topics.filter(
    ({ topic, storedQueueState }) => storedQueueState && watch.image.topicByName(topic?.state?.name ?? ''),
  );
  for (const group of Map.groupBy(stored, ({ storedQueueState }) => storedQueueState?.range?.partition).values()) {
    const states = group.flatMap(({ storedQueueState }) => storedQueueState ?? []);
    const reader = { archive: archive(), history: await archive().history(signal), signal };
    await sendStates(group, readQueueStates(states, reader), options);
  }
}

/** Each value goes to the next slot of its queue. */
async function sendStates(
  topics: readonly PlannedTopic[],
  values: Iterable<QueueValue> | AsyncIterable<QueueValue>,
  options: CoordinatorStateOptions,
): Promise<void> {
  const unsent = topics.map(({ topic }): Unsent => ({ name: topic?.state?.name ?? '', firstSlot: 0, values: [] }));
  let bytes = 0;
  for await (const [queue, value] of values) {
    unsent[queue]?.values.push(value);
    bytes += value.length;
    if (bytes < requestBytes) continue;
    for (const each of unsent) await send(each, options);
    bytes = 0;
  }
  for (const each of unsent) await send(each, options);
}

async function send(unsent: Unsent, options: CoordinatorStateOptions): Promise<void> {
  const { watch, brokers, queues } = options;
  const { name, firstSlot } = unsent;
  const values = unsent.values.splice(0);
  const topicId = watch.image.topicByName(name)?.topicId;
  if (topicId === undefined || values.length === 0) return;
  const coordinatorOf = await locator(queuesTopic, () => queues.coordinators.hostOf(name, 'internal'), options);
  const request = { version: apiVersion, topicId, firstSlot, values, metadataVersion: BigInt(watch.version) };
  await brokers.call(coordinatorOf(name), BackupPeerService.method.restoreQueue, request, callTimeoutMs);
  unsent.firstSlot += values.length;
}

/**
 * Returns a function that finds the coordinator of a group or queue. If the internal topic does not exist yet, it calls
 * `use` to create it. `use` may create the topic and then fail because another broker is the coordinator. That failure
 * is ignored.
 */
async function locator(
  topic: string,
  use: () => Promise<unknown>,
  { watch, brokers }: CoordinatorStateOptions,
): Promise<(id: string) => BrokerId> {
  if (watch.image.topicByName(topic) === undefined) {
    await use().catch((error: unknown) => {
      if (!isDomainError(error) || watch.image.topicByName(topic) === undefined) throw error;
    });
  }
  const { topicId, partitionCount } = watch.image.topicByName(topic) as TopicImage;
  return (id) => brokers.leaderOf(topicId, partitionOfId(id, partitionCount));
}
