/** The requests about the extent of partitions: ListOffsets, DeleteRecords and DescribeLogDirs. */

import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import {
  ConsumerService,
  type DeleteRecordsPartitionResponse,
  type IsolationLevel,
  type ListOffsetsPartitionResponse,
  OffsetBoundary,
  type StartPositionSchema,
} from '@fleetmq/gen/client/consumer';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { attempt, KafkaError, partitionErrors } from '@fleetmq/kafka';
import type {
  DeleteRecordsRequest,
  DeleteRecordsResponse,
  DescribeLogDirsRequest,
  DescribeLogDirsResponse,
  ListOffsetsRequest,
  ListOffsetsResponse,
} from '@fleetmq/kafka/messages';
import { replicationFactorOf } from '@fleetmq/metadata';
import { chunksOf, errorName, type TopicPartitionName } from '@fleetmq/shared';
import { isKnown } from '../../domain/locate.ts';
import { callPartitions } from './partitions.ts';
import type { Handler, KafkaSession } from './session.ts';

/** The timestamps with a special meaning. */
const special = { latest: -1n, earliest: -2n, highestTimestamp: -3n, earliestLocal: -4n, latestTiered: -5n };
const timestampMaxMs = 253_402_300_799_999n;
const probeIntervalMs = 500;
const entriesPerCall = 1_000;

interface Lookup extends TopicPartitionName {
  readonly timestamp: bigint;
}

interface Deletion extends TopicPartitionName {
  readonly offset: bigint;
}

async function lookUp(
  session: KafkaSession,
  lookups: readonly Lookup[],
  isolationLevel: IsolationLevel = 0,
): Promise<ListOffsetsPartitionResponse[]> {
  const partitions = lookups.map(({ topic, partition, timestamp }) => ({
    topicPartition: { topic, partition },
    position: positionOf(timestamp),
  }));
  return (await session.call(ConsumerService.method.listOffsets, { partitions, isolationLevel })).partitions;
}

/** Resolves once the partition's leader responds to a lookup, or the connection has closed. */
export async function untilResponsive(session: KafkaSession, target: TopicPartitionName): Promise<void> {
  const { closed } = session.socket;
  while (!closed.aborted) {
    const { code } = await attempt({}, async () => {
      const [result] = await lookUp(session, [{ ...target, timestamp: special.latest }]);
      return { code: errorName(result?.errorCode ?? 0) };
    });
    if (code !== 'NOT_AVAILABLE') return;
    await session.node.upstreams.pause(probeIntervalMs, closed);
  }
}

function positionOf(timestamp: bigint): MessageInitShape<typeof StartPositionSchema> {
  if (timestamp >= 0n) {
    return {
      position: {
        case: 'timestamp',
        value: timestampFromMs(Number(timestamp < timestampMaxMs ? timestamp : timestampMaxMs)),
      },
    };
  }
  return {
    position: {
      case: 'boundary',
      value: timestamp === special.latest ? OffsetBoundary.LATEST : OffsetBoundary.EARLIEST,
    },
  };
}

/**
 * Returns the results in order. The record with the highest timestamp is found by bisection, which takes up to 48 rounds
 * for all partitions together.
 */
async function findAll(
  session: KafkaSession,
  lookups: readonly Lookup[],
  isolationLevel: IsolationLevel,
): Promise<ListOffsetsPartitionResponse[]> {
  const results: ListOffsetsPartitionResponse[] = new Array(lookups.length);
  let searches = lookups.map(({ topic, partition, timestamp }, index) => {
    const isHighest = timestamp === special.highestTimestamp;
    return { topic, partition, index, isHighest, timestamp: isHighest ? 0n : timestamp, low: 0n, high: timestampMaxMs };
  });
  while (searches.length > 0) {
    const round = await lookUp(session, searches, isolationLevel);
    searches = searches.filter((search, at) => {
      const found = round[at] as ListOffsetsPartitionResponse;
      if (found.timestamp || found.errorCode !== 0 || !results[search.index]) results[search.index] = found;
      if (!search.isHighest || found.errorCode !== 0) return false;
      if (found.timestamp === undefined) search.high = search.timestamp - 1n;
      else search.low = BigInt(Math.max(Number(search.timestamp), timestampMs(found.timestamp))) + 1n;
      search.timestamp = (search.low + search.high) / 2n;
      return search.low <= search.high;
    });
  }
  return results;
}

/** A request can repeat a partition any number of times, so the brokers get its distinct entries, a part at a time. */
async function inParts<Entry extends Lookup | Deletion, Result>(
  entries: readonly Entry[],
  send: (part: readonly Entry[]) => Promise<Result[]>,
): Promise<Result[]> {
  const keyOf = (entry: Entry): string => Object.values(entry).join(' ');
  const results = new Map<string, Result | undefined>();
  const distinct = entries.filter((entry) => !results.has(keyOf(entry)) && results.set(keyOf(entry), undefined));
  for (const part of chunksOf(distinct, entriesPerCall)) {
    for (const [index, result] of (await send(part)).entries()) results.set(keyOf(part[index] as Entry), result);
  }
  return entries.map((entry) => results.get(keyOf(entry)) as Result);
}

/** Returns the check of a request's entries. Only partitions that exist are sent to the brokers. */
async function entryCheck(
  session: KafkaSession,
  name: 'listOffsets' | 'deleteRecords',
  entries: readonly TopicPartitionName[],
): Promise<(entry: TopicPartitionName) => void> {
  const rights = session.rights(ConsumerService.method[name]);
  const operation = name === 'listOffsets' ? 'DESCRIBE' : 'DELETE';
  await session.lookFor(entries.filter(({ topic }) => rights.allows(operation, 'topic', topic)));
  return (entry) => {
    rights.require(operation, 'topic', entry.topic);
    if (!isKnown(session.image, entry)) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', 'no such partition');
  };
}

/** The tiers meet at the end of the remote log. For both of their boundaries, `found` is the start of the whole log. */
function boundaryOf({ image }: KafkaSession, { topic, partition, timestamp }: Lookup, found: bigint): bigint {
  const topicId = image.topicByName(topic)?.topicId;
  const remoteEnd = BigInt((topicId && image.partition(topicId, partition)?.remote?.endOffset) ?? 0);
  if (timestamp === special.latestTiered) return remoteEnd > found ? remoteEnd - 1n : -1n;
  return timestamp === special.earliestLocal && remoteEnd > found ? remoteEnd : found;
}

export const listOffsets: Handler<ListOffsetsRequest, ListOffsetsResponse> = async (request, { session }) => {
  const isolationLevel = request.isolationLevel === 0 ? 0 : 1;
  const lookups = request.topics.map(({ name, partitions }) =>
    partitions.map(({ partitionIndex, timestamp }) => ({ topic: name, partition: partitionIndex, timestamp })),
  );
  const check = await entryCheck(session, 'listOffsets', lookups.flat());
  const outcomes = await callPartitions(lookups, {
    errors: partitionErrors,
    check(entry) {
      const { timestamp } = entry;
      check(entry);
      if (timestamp < special.latestTiered)
        throw new KafkaError('UNSUPPORTED_VERSION', `unknown timestamp ${timestamp}`);
    },
    send: (entries) => inParts(entries, (part) => findAll(session, part, isolationLevel)),
  });
  const topics = request.topics.map(({ name }, index) => ({
    name,
    partitions: outcomes[index]?.map(({ entry, errorCode, result }) => {
      const none = { partitionIndex: entry.partition, errorCode };
      if (result === undefined) return none;
      if (entry.timestamp < 0n && entry.timestamp !== special.highestTimestamp)
        return { ...none, offset: boundaryOf(session, entry, result.offset) };
      // Without a record at or after the time, FleetMQ returns the end of the log, and Kafka no offset.
      return result.timestamp
        ? { ...none, offset: result.offset, timestamp: BigInt(timestampMs(result.timestamp)) }
        : none;
    }),
  }));
  return { topics };
};

async function deleteAll(
  session: KafkaSession,
  entries: readonly Deletion[],
): Promise<DeleteRecordsPartitionResponse[]> {
  const toEnd = entries.filter(({ offset }) => offset === special.latest);
  const ends =
    toEnd.length === 0
      ? []
      : await lookUp(
          session,
          toEnd.map((entry) => ({ ...entry, timestamp: special.latest })),
        );
  const endOf = new Map(toEnd.map((entry, index) => [entry, ends[index]]));
  const partitions = entries.map((entry) => {
    return {
      topicPartition: { topic: entry.topic, partition: entry.partition },
      beforeOffset: endOf.get(entry)?.offset ?? entry.offset,
    };
  });
  const results = (await session.call(ConsumerService.method.deleteRecords, { partitions })).partitions;
  // If a partition's end is unknown, nothing was deleted from it.
  return results.map((result, index) => {
    const { errorCode = 0, errorMessage = '' } = endOf.get(entries[index] as Deletion) ?? {};
    return errorCode === 0 ? result : { ...result, errorCode, errorMessage };
  });
}

export const deleteRecords: Handler<DeleteRecordsRequest, DeleteRecordsResponse> = async (request, { session }) => {
  const deletions = request.topics.map(({ name, partitions }) =>
    partitions.map(({ partitionIndex, offset }) => ({ topic: name, partition: partitionIndex, offset })),
  );
  const check = await entryCheck(session, 'deleteRecords', deletions.flat());
  const outcomes = await callPartitions(deletions, {
    errors: { ...partitionErrors, INVALID_REQUEST: 'POLICY_VIOLATION', NOT_ENOUGH_REPLICAS: 'NOT_ENOUGH_REPLICAS' },
    check(entry) {
      const { offset } = entry;
      check(entry);
      if (offset < special.latest || offset > Number.MAX_SAFE_INTEGER)
        throw new KafkaError('OFFSET_OUT_OF_RANGE', `invalid offset ${offset}`);
    },
    send: (entries) => inParts(entries, (part) => deleteAll(session, part)),
  });
  const topics = request.topics.map(({ name }, index) => ({
    name,
    partitions: outcomes[index]?.map(({ entry, errorCode, result }) => {
      return { partitionIndex: entry.partition, errorCode, lowWatermark: result?.logStartOffset ?? -1n };
    }),
  }));
  return { topics };
};

/** Reports one directory, with each partition's size on its leader's disk. One whose leader is unavailable is left out. */
export const describeLogDirs: Handler<DescribeLogDirsRequest, DescribeLogDirsResponse> = (request, { session }) =>
  attempt({ UNAUTHORIZED: 'CLUSTER_AUTHORIZATION_FAILED' }, async () => {
    const { image } = session;
    const rights = session.rights(AdminService.method.describeCluster);
    const wanted =
      request.topics && new Map(request.topics.map(({ topic, partitions }) => [topic, new Set(partitions)]));
    const brokers = session.brokers();
    const lookups = image
      .topics()
      .filter(({ name }) => rights.allows('DESCRIBE', 'topic', name))
      .flatMap(({ name, topicId }) =>
        image
          .partitions(topicId)
          .filter(({ partition, leaderId }) => leaderId !== 0 && (wanted === null || wanted.get(name)?.has(partition)))
          .filter((each) => brokers.hasReplica(name, each.partition, replicationFactorOf(each)))
          .map(({ partition }) => ({ topic: name, partition, timestamp: special.latest })),
      );
    const results = lookups.length === 0 ? [] : await lookUp(session, lookups);
    const sized = results.filter(({ errorCode }) => errorCode === 0);
    const topics = [...Map.groupBy(sized, ({ topicPartition }) => topicPartition?.topic)].map(([name, sizes]) => ({
      name,
      partitions: sizes.map(({ topicPartition, sizeBytes }) => ({
        partitionIndex: topicPartition?.partition,
        partitionSize: sizeBytes,
      })),
    }));
    return { results: [{ logDir: 'fleetmq', topics }] };
  });
