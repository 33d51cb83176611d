/**
 * Sends the group offsets and the queue state of a restore to their coordinators. Both operations are safe to retry.
 */
import type { PlannedOffset, PlannedTopic } from '@fleetmq/gen/broker/archive';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import { groupsTopic, partitionOfId, type TopicImage } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { apiVersion, type BrokerId, chunksOf, isDomainError, queuesTopic } from '@fleetmq/shared';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import type { Groups } from '../coordinators/groups.ts';
import type { Queues } from '../queues/queues.ts';
import type { Archive } from '../store/archive.ts';
import { readQueueState } from './queue-states.ts';

export interface CoordinatorStateOptions {
  readonly watch: MetadataWatch;
  readonly brokers: BrokerCalls;
  readonly groups: Pick<Groups, 'hostOf'>;
  readonly queues: Pick<Queues, 'coordinators'>;
  readonly signal: AbortSignal;
}

const callTimeoutMs = 30_000;
/** The approximate size of each request that carries a queue's state. */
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

/**
 * Restores a queue's state, and does nothing if the topic is not a queue. `archive` returns the backup to read it from.
 */
export async function restoreQueue(
  { topic, queueState, storedQueueState }: PlannedTopic,
  archive: () => Archive,
  options: CoordinatorStateOptions,
): Promise<void> {
  const { watch, brokers, queues, signal } = options;
  const name = topic?.state?.name ?? '';
  const topicId = watch.image.topicByName(name)?.topicId;
  if (topicId === undefined || (queueState.length === 0 && storedQueueState === undefined)) return;
  const coordinatorOf = await locator(queuesTopic, () => queues.coordinators.hostOf(name, 'internal'), options);
  const all = storedQueueState
    ? readQueueState(storedQueueState, { archive: archive(), history: await archive().history(signal), signal })
    : queueState;
  let values: Uint8Array[] = [];
  let [firstSlot, bytes] = [0, 0];
  const send = async (): Promise<void> => {
    const request = { version: apiVersion, topicId, firstSlot, values, metadataVersion: BigInt(watch.version) };
    await brokers.call(coordinatorOf(name), BackupPeerService.method.restoreQueue, request, callTimeoutMs);
    firstSlot += values.length;
    values = [];
    bytes = 0;
  };
  for await (const value of all) {
    values.push(value);
    bytes += value.length;
    if (bytes >= requestBytes) await send();
  }
  if (values.length > 0) await send();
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
