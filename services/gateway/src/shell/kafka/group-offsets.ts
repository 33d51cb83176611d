/** Commits, reads and deletes the offsets of groups, which Kafka's and FleetMQ's own clients share. */
import { KafkaGroupService, TransactionPurpose } from '@fleetmq/gen/broker/kafka';
import { ConsumerService, type OffsetResult } from '@fleetmq/gen/client/consumer';
import {
  attempt,
  type ErrorTable,
  errorCodes,
  failureOf,
  type Init,
  KafkaError,
  partitionErrors,
} from '@fleetmq/kafka';
import type {
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetDeleteRequest,
  OffsetDeleteResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '@fleetmq/kafka/messages';
import { chunksOf, DomainError, errorName, isDomainError, isTopicName } from '@fleetmq/shared';
import { locate } from '../../domain/locate.ts';
import { assertGroupId, callerOf, groupErrors } from './groups.ts';
import { callPartitions } from './partitions.ts';
import type { Handler, KafkaSession } from './session.ts';
import { assertMayWrite, resolveIdentity, transactionErrors } from './transactions.ts';

const { commitClassicOffsets, deleteClassicOffsets } = KafkaGroupService.method;
const metadataLengthMax = 4_096;
/** The most partitions that a coordinator accepts in one call. */
const partitionsMax = 10_000;
/** How long a fetch of stable offsets waits for an open transaction before the client has to retry. */
const stableWaitMs = 2_000;

interface Transaction {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

async function commit(
  session: KafkaSession,
  request: OffsetCommitRequest | TxnOffsetCommitRequest,
  errors: ErrorTable,
  transactionOf?: () => Promise<Transaction>,
): Promise<Init<OffsetCommitResponse>> {
  const { groupId } = request;
  const rights = session.rights(commitClassicOffsets);
  const commits = request.topics.map(({ name, partitions }) =>
    partitions.map(({ partitionIndex, committedOffset, committedMetadata }) => {
      return { topic: name, partition: partitionIndex, offset: committedOffset, metadata: committedMetadata ?? '' };
    }),
  );
  const outcomes = await callPartitions(commits, {
    errors: { ...errors, LIMIT_EXCEEDED: 'INVALID_COMMIT_OFFSET_SIZE' },
    check({ topic, offset, metadata }) {
      assertGroupId(groupId);
      rights.require('READ', 'group', groupId);
      const denial = rights.denial('READ', 'topic', topic);
      if (denial !== undefined) throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', denial.message);
      if (offset < 0n || offset > Number.MAX_SAFE_INTEGER)
        throw new KafkaError('OFFSET_OUT_OF_RANGE', `invalid offset ${offset}`);
      if (metadata.length > metadataLengthMax)
        throw new KafkaError('OFFSET_METADATA_TOO_LARGE', 'the metadata is too long');
    },
    async send(entries) {
      const offsets = entries.map(({ topic, partition, offset, metadata }) => ({
        topicPartition: { topic, partition },
        offset,
        metadata,
      }));
      const caller = callerOf(request, request.generationIdOrMemberEpoch);
      return (await session.call(commitClassicOffsets, { groupId, caller, offsets, ...(await transactionOf?.()) }))
        .offsets;
    },
  });
  const topics = request.topics.map(({ name }, index) => ({
    name,
    partitions: outcomes[index]?.map(({ entry, errorCode }) => ({ partitionIndex: entry.partition, errorCode })),
  }));
  return { topics };
}

export const offsetCommit: Handler<OffsetCommitRequest, OffsetCommitResponse> = (request, { session }) =>
  commit(session, request, groupErrors);

export const txnOffsetCommit: Handler<TxnOffsetCommitRequest, TxnOffsetCommitResponse> = (
  request,
  { session, version },
) => {
  const { transactionalId } = request;
  const errors: ErrorTable = {
    ...transactionErrors(version >= 5),
    ...groupErrors,
    PRODUCER_FENCED: 'INVALID_PRODUCER_EPOCH',
  };
  return commit(session, request, errors, async () => {
    assertMayWrite(session, transactionalId);
    const { producerId, producerEpoch } = await resolveIdentity(session, request, TransactionPurpose.WRITE);
    return { transactionalId, producerId, producerEpoch };
  });
};

type WantedTopics = readonly { readonly name: string; readonly partitionIndexes: readonly number[] }[] | null;

export const offsetFetch: Handler<OffsetFetchRequest, OffsetFetchResponse> = async (request, { session, version }) => {
  if (version >= 8) {
    const groups = [];
    for (const { groupId, topics } of request.groups) {
      groups.push({ groupId, ...(await fetchOffsets(session, groupId, topics, request.requireStable)) });
    }
    return { groups };
  }
  const result = await fetchOffsets(session, request.groupId, request.topics, request.requireStable);
  const { errorCode } = result;
  if (version >= 2 || errorCode === errorCodes.NONE) return result;
  // Version 1 has errors only for partitions.
  const topics = request.topics?.map(({ name, partitionIndexes }) => {
    return {
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, committedOffset: -1n, errorCode })),
    };
  });
  return { topics };
};

/** Null `topics` means all of the group's offsets. */
function fetchOffsets(session: KafkaSession, groupId: string, topics: WantedTopics, requireStable: boolean) {
  // Clients retry this code after a pause, without looking for another coordinator.
  return attempt({ ...groupErrors, NOT_AVAILABLE: 'COORDINATOR_LOAD_IN_PROGRESS' }, async () => {
    assertGroupId(groupId);
    const wanted = topics?.flatMap(({ name, partitionIndexes }) =>
      partitionIndexes.map((partition) => ({ topic: name, partition })),
    );
    const isPossible = ({ topic, partition }: { topic: string; partition: number }): boolean =>
      isTopicName(topic) && partition >= 0;
    const found: { topic: string; partition: number; result?: OffsetResult }[] =
      wanted?.filter((each) => !isPossible(each)) ?? [];
    for (const partitions of wanted === undefined ? [[]] : chunksOf(wanted.filter(isPossible), partitionsMax)) {
      const request = { groupId, partitions: [...partitions], requireStable };
      const { offsets } = await session.call(
        ConsumerService.method.fetchOffsets,
        request,
        requireStable ? { deadlineMs: stableWaitMs } : {},
      );
      for (const result of offsets)
        found.push({
          topic: result.topicPartition?.topic ?? '',
          partition: result.topicPartition?.partition ?? 0,
          result,
        });
    }
    const byTopic = [...Map.groupBy(found, ({ topic }) => topic)].map(([name, entries]) => ({
      name,
      partitions: entries.map(({ partition, result }) => ({
        partitionIndex: partition,
        committedOffset: result?.offset ?? -1n,
        committedLeaderEpoch: -1,
        metadata: result?.metadata ?? '',
        errorCode: result?.errorCode
          ? failureOf(new DomainError(errorName(result.errorCode), ''), partitionErrors).errorCode
          : errorCodes.NONE,
      })),
    }));
    return { topics: byTopic };
  });
}

export const offsetDelete: Handler<OffsetDeleteRequest, OffsetDeleteResponse> = ({ groupId, topics }, { session }) =>
  attempt(groupErrors, async () => {
    assertGroupId(groupId);
    const rights = session.rights(deleteClassicOffsets);
    rights.require('DELETE', 'group', groupId);
    const results = [];
    for (const { name: topic, partitions } of topics) {
      const checked = partitions.map(({ partitionIndex: partition }) => {
        const location = locate(session.image, { topic, partition });
        const error =
          rights.denial('READ', 'topic', topic) ?? (location.kind === 'missing' ? location.error : undefined);
        return {
          partitionIndex: partition,
          errorCode: error ? failureOf(error, partitionErrors).errorCode : errorCodes.NONE,
        };
      });
      const valid = checked.filter(({ errorCode }) => errorCode === errorCodes.NONE);
      try {
        if (valid.length > 0)
          await session.call(deleteClassicOffsets, {
            groupId,
            topic,
            partitions: valid.map((each) => each.partitionIndex),
          });
      } catch (error) {
        if (!isDomainError(error) || error.code !== 'GROUP_NOT_EMPTY') throw error;
        for (const each of valid) each.errorCode = errorCodes.GROUP_SUBSCRIBED_TO_TOPIC;
      }
      results.push({ name: topic, partitions: checked });
    }
    return { topics: results };
  });
