/** Commits and deletes the offsets of groups, which Kafka's and FleetMQ's own clients share. */
import { type CommitClassicOffsetsRequest, KafkaGroupService, TransactionPurpose } from '@fleetmq/gen/broker/kafka';
import {
  attempt,
  consumerProtocolType,
  type ErrorTable,
  errorCodes,
  failureOf,
  type Init,
  KafkaError,
} from '@fleetmq/kafka';
import type {
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetDeleteRequest,
  OffsetDeleteResponse,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '@fleetmq/kafka/messages';
import type { Rights } from '@fleetmq/security';
import { chunksOf, DomainError, errorName, formatTopicPartition, isDomainError } from '@fleetmq/shared';
import { authorizeGroup, callerOf, groupErrors } from './group-calls.ts';
import type { Handler, KafkaSession } from './session.ts';
import { assertMayWrite, resolveIdentity, transactionErrors } from './transactions.ts';

const { commitClassicOffsets, deleteClassicOffsets, describeClassicGroup } = KafkaGroupService.method;
const metadataLengthMax = 4_096;
/** With the longest metadata, this many offsets still fit in one call. */
const partitionsMax = 1_000;

type CommitRequest = OffsetCommitRequest | TxnOffsetCommitRequest;
type Commit = CommitRequest['topics'][number]['partitions'][number];

interface CommitKind {
  readonly errors: ErrorTable;
  /** Throws if the user lacks a right other than those on the group and the topics. */
  readonly authorize?: () => void;
  /** Returns the call's remaining fields. It runs only if there is something to commit. */
  readonly fields: () => Promise<
    Partial<Pick<CommitClassicOffsetsRequest, 'transactionalId' | 'producerId' | 'producerEpoch' | 'classicOnly'>>
  >;
}

export const offsetCommit: Handler<OffsetCommitRequest, OffsetCommitResponse> = (request, { session, version }) =>
  commit(session, request, { errors: groupErrors, fields: async () => ({ classicOnly: version < 9 }) });

export const txnOffsetCommit: Handler<TxnOffsetCommitRequest, TxnOffsetCommitResponse> = (request, { session }) => {
  const { transactionalId } = request;
  return commit(session, request, {
    errors: {
      // No version of this request gets PRODUCER_FENCED from Kafka.
      ...transactionErrors(false),
      ...groupErrors,
      STALE_MEMBER_EPOCH: 'ILLEGAL_GENERATION',
    },
    authorize: () => assertMayWrite(session, transactionalId),
    async fields() {
      const { producerId, producerEpoch } = await resolveIdentity(session, request, TransactionPurpose.WRITE);
      return { transactionalId, producerId, producerEpoch };
    },
  });
};

/** As in Kafka, the last of a partition's entries wins. */
async function commit(
  session: KafkaSession,
  request: CommitRequest,
  kind: CommitKind,
): Promise<Init<OffsetCommitResponse>> {
  const { groupId, topics } = request;
  const errors: ErrorTable = { ...kind.errors, LIMIT_EXCEEDED: 'INVALID_COMMIT_OFFSET_SIZE' };
  const codes = new Map<Commit, number>();
  const whole = await attempt(errors, async () => {
    const rights = session.rights(commitClassicOffsets);
    kind.authorize?.();
    authorizeGroup(rights, 'READ', groupId);
    const refusalOf = await partitionChecks(session, rights, topics);
    const accepted: { topic: string; entry: Commit }[] = [];
    for (const { name: topic, partitions } of topics) {
      for (const entry of partitions) {
        const refusal = refusalOf(topic, entry.partitionIndex) ?? valueRefusal(entry);
        if (refusal === undefined) accepted.push({ topic, entry });
        else codes.set(entry, refusal);
      }
    }
    if (accepted.length === 0) return {};
    const fields = { groupId, caller: callerOf(request, request.generationIdOrMemberEpoch), ...(await kind.fields()) };
    const byPartition = Map.groupBy(accepted, ({ topic, entry }) => formatTopicPartition(topic, entry.partitionIndex));
    for (const chunk of chunksOf([...byPartition.values()], partitionsMax)) {
      const offsets = chunk
        .flatMap((repeats) => repeats.slice(-1))
        .map(({ topic, entry }) => ({
          topicPartition: { topic, partition: entry.partitionIndex },
          offset: BigInt.asUintN(64, entry.committedOffset),
          metadata: entry.committedMetadata ?? '',
        }));
      const response = await session.call(commitClassicOffsets, { ...fields, offsets });
      for (const [index, { errorCode }] of response.offsets.entries()) {
        const code = errorCode && failureOf(new DomainError(errorName(errorCode), ''), errors).errorCode;
        for (const { entry } of chunk[index] ?? []) codes.set(entry, code);
      }
    }
    return {};
  });
  const resultOf = (entry: Commit) => ({
    partitionIndex: entry.partitionIndex,
    errorCode: codes.get(entry) ?? whole.errorCode,
  });
  return { topics: topics.map(({ name, partitions }) => ({ name, partitions: partitions.map(resultOf) })) };
}

function valueRefusal({ committedMetadata }: Commit): number | undefined {
  return (committedMetadata?.length ?? 0) > metadataLengthMax ? errorCodes.OFFSET_METADATA_TOO_LARGE : undefined;
}

/** Returns a function that gives the error code for a partition of `topics` that is denied or does not exist. */
async function partitionChecks(
  session: KafkaSession,
  rights: Rights,
  topics: OffsetDeleteRequest['topics'],
): Promise<(topic: string, partition: number) => number | undefined> {
  const { image, node } = session;
  const denied = new Map<string, ReadonlySet<number>>();
  for (const [name, repeats] of Map.groupBy(topics, (topic) => topic.name)) {
    const denialOf = rights.partitionDenials('READ', name);
    const entries = repeats.flatMap(({ partitions }) => partitions.filter((each) => denialOf(each.partitionIndex)));
    if (entries.length > 0) denied.set(name, new Set(entries.map((each) => each.partitionIndex)));
    await session.pace();
  }
  const refusalOf = (topic: string, partition: number): number | undefined => {
    if (denied.get(topic)?.has(partition)) return errorCodes.TOPIC_AUTHORIZATION_FAILED;
    const exists = partition >= 0 && partition < (image.topicByName(topic)?.partitionCount ?? 0);
    return exists ? undefined : errorCodes.UNKNOWN_TOPIC_OR_PARTITION;
  };
  const mayBeOutdated = topics.some(({ name, partitions }) =>
    partitions.some(({ partitionIndex }) => refusalOf(name, partitionIndex) === errorCodes.UNKNOWN_TOPIC_OR_PARTITION),
  );
  if (mayBeOutdated) await node.latest.reachUnlessDown();
  return refusalOf;
}

export const offsetDelete: Handler<OffsetDeleteRequest, OffsetDeleteResponse> = ({ groupId, topics }, { session }) =>
  attempt(groupErrors, async () => {
    const rights = session.rights(deleteClassicOffsets);
    authorizeGroup(rights, 'DELETE', groupId);
    const { members, protocolType } = await session.call(describeClassicGroup, { groupId });
    if (members.length > 0 && (protocolType || consumerProtocolType) !== consumerProtocolType) {
      throw new KafkaError('NON_EMPTY_GROUP', `group ${groupId} has members that are not consumers`);
    }
    const refusalOf = await partitionChecks(session, rights, topics);
    const results = [];
    for (const [name, repeats] of Map.groupBy(topics, (topic) => topic.name)) {
      const indexes = new Set(repeats.flatMap(({ partitions }) => partitions.map((each) => each.partitionIndex)));
      const checked = [...indexes].map((partitionIndex) => ({
        partitionIndex,
        refusal: refusalOf(name, partitionIndex),
      }));
      const valid = checked.filter(({ refusal }) => refusal === undefined).map((each) => each.partitionIndex);
      const code = valid.length === 0 ? errorCodes.NONE : await deleteOffsets(session, groupId, name, valid);
      results.push({
        name,
        partitions: checked.map(({ partitionIndex, refusal }) => ({ partitionIndex, errorCode: refusal ?? code })),
      });
    }
    return { topics: results };
  });

/** Returns the partitions' error code. */
async function deleteOffsets(
  session: KafkaSession,
  groupId: string,
  topic: string,
  partitions: number[],
): Promise<number> {
  try {
    await session.call(deleteClassicOffsets, { groupId, topic, partitions });
  } catch (error) {
    const code = isDomainError(error) && error.code;
    if (code === 'GROUP_NOT_EMPTY') return errorCodes.GROUP_SUBSCRIBED_TO_TOPIC;
    // A group disappears with its last offset, which an earlier topic of this request may have had.
    if (code !== 'GROUP_NOT_FOUND') throw error;
  }
  return errorCodes.NONE;
}
