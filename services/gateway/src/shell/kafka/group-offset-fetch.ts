/** Reads the offsets of groups. A group or partition that a request repeats is read and returned once. */
import { KafkaGroupService } from '@fleetmq/gen/broker/kafka';
import type { OffsetResult } from '@fleetmq/gen/client/consumer';
import { errorCodes, type Init } from '@fleetmq/kafka';
import type { OffsetFetchRequest, OffsetFetchResponse } from '@fleetmq/kafka/messages';
import type { Rights } from '@fleetmq/security';
import { chunksOf, errorName, isTopicName, type TopicPartitionName } from '@fleetmq/shared';
import { callGroups } from './group-calls.ts';
import type { Handler, KafkaCall, KafkaSession } from './session.ts';

type WantedGroup = OffsetFetchRequest['groups'][number];
type PartitionResult = Init<OffsetFetchResponse['topics'][number]['partitions'][number]>;

const { fetchKafkaOffsets } = KafkaGroupService.method;
/** With the longest metadata, this many offsets still fit in one response of a coordinator. */
const partitionsMax = 1_000;
const noOffset = -1n;
/**
 * If its assignment has changed meanwhile, librdkafka uses the offset of an unstable partition despite the error. Kafka's
 * -1 makes it reset that partition, whereas this value, its OFFSET_STORED, makes it ask again. Other clients ignore it.
 */
const unstableOffset = -1_000n;

/** Version 2 adds the group's error code, version 8 takes many groups, and version 9 names the member (KIP-848). */
export const offsetFetch: Handler<OffsetFetchRequest, OffsetFetchResponse> = async (request, call) => {
  const { version } = call;
  const entries = version >= 8 ? request.groups : [{ ...request, memberId: null, memberEpoch: -1 }];
  const wanted = Map.groupBy(entries, ({ groupId }) => groupId);
  const groups = await callGroups(call, wanted.keys(), {
    method: fetchKafkaOffsets,
    operation: 'DESCRIBE',
    // Clients retry this code after a pause, without looking for another coordinator.
    errors: { NOT_AVAILABLE: 'COORDINATOR_LOAD_IN_PROGRESS' },
    serve: (groupId, rights) => readGroup(call, rights, wanted.get(groupId) ?? [], request.requireStable),
  });
  if (version >= 8) return { groups };
  const { errorCode, topics } = groups[0] as (typeof groups)[number];
  if (version >= 2 || errorCode === errorCodes.NONE) return { errorCode, topics };
  return {
    topics: request.topics?.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, committedOffset: noOffset, errorCode })),
    })),
  };
};

/** `entries` are those of one group. Null `topics` means all of its offsets. */
async function readGroup(
  { session, budget }: KafkaCall,
  rights: Rights,
  entries: readonly WantedGroup[],
  requireStable: boolean,
) {
  const found = new Map<string, Map<number, PartitionResult>>();
  const resultsOf = (topic: string): Map<number, PartitionResult> => found.getOrInsertComputed(topic, () => new Map());
  const named: TopicPartitionName[] = [];
  for (const [topic, repeats] of Map.groupBy(
    entries.flatMap(({ topics }) => topics ?? []),
    ({ name }) => name,
  )) {
    await session.pace();
    const results = resultsOf(topic);
    const isDenied = rights.denial('DESCRIBE', 'topic', topic) !== undefined;
    const errorCode = isDenied ? errorCodes.TOPIC_AUTHORIZATION_FAILED : errorCodes.NONE;
    const isReadable = !isDenied && isTopicName(topic);
    for (const partition of new Set(repeats.flatMap(({ partitionIndexes }) => partitionIndexes))) {
      results.set(partition, { partitionIndex: partition, committedOffset: noOffset, metadata: '', errorCode });
      if (isReadable && partition >= 0) named.push({ topic, partition });
    }
  }
  const calls = chunksOf(named, partitionsMax);
  if (entries.some(({ topics }) => topics === null)) calls.push([]);
  for (const partitions of calls) {
    const { offsets } = await callCoordinator(session, entries[0] as WantedGroup, partitions, requireStable);
    for (const result of offsets) {
      const { topic = '', partition = 0 } = result.topicPartition ?? {};
      budget.spend(result.metadata.length);
      resultsOf(topic).set(partition, { partitionIndex: partition, metadata: result.metadata, ...outcomeOf(result) });
    }
  }
  return { topics: [...found].map(([name, results]) => ({ name, partitions: [...results.values()] })) };
}

function callCoordinator(
  session: KafkaSession,
  { groupId, memberId, memberEpoch }: WantedGroup,
  partitions: TopicPartitionName[],
  requireStable: boolean,
): Promise<{ readonly offsets: readonly OffsetResult[] }> {
  const request = { groupId, partitions, requireStable };
  const isMember = Boolean(memberId) || memberEpoch >= 0;
  const caller = { memberId: memberId ?? '', generation: memberEpoch };
  return session.call(fetchKafkaOffsets, isMember ? { ...request, caller } : request);
}

/** A partition fails only because it is unstable or denied. */
function outcomeOf({ errorCode, offset = noOffset }: OffsetResult): PartitionResult {
  if (errorCode === 0) return { committedOffset: BigInt.asIntN(64, offset) };
  return errorName(errorCode) === 'UNAUTHORIZED'
    ? { committedOffset: noOffset, errorCode: errorCodes.TOPIC_AUTHORIZATION_FAILED }
    : { committedOffset: unstableOffset, errorCode: errorCodes.UNSTABLE_OFFSET_COMMIT };
}
