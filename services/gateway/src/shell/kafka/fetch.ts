/**
 * Serves Fetch. There are no fetch sessions (KIP-227), which a server may decline, so every request names all of its
 * partitions. Size limits apply as in Kafka, except that a batch that was stored compressed can exceed them.
 */
import { create, toBinary } from '@bufbuild/protobuf';
import { ConsumerService, FetchRequestSchema } from '@fleetmq/gen/client/consumer';
import { CompressionType } from '@fleetmq/gen/common/types';
import { errorCodes, failureOf, type Init, KafkaError, noUuid, partitionErrors, toKafkaRecords } from '@fleetmq/kafka';
import type { FetchRequest, FetchResponse } from '@fleetmq/kafka/messages';
import { durationToProto } from '@fleetmq/metadata/wire';
import { chunksOf, DomainError, isDomainError, type TopicPartitionName } from '@fleetmq/shared';
import { fetchBounds, readFetch, readFetchResult } from '../../wire/fetch.ts';
import { fetchPartitions } from '../fetch/fetch-calls.ts';
import { leaderEntriesMax } from '../routing/upstreams.ts';
import { assertPossible, topicNames, unknownTopicId } from './partitions.ts';
import type { Handler, KafkaSession } from './session.ts';

type PartitionResult = Init<FetchResponse['responses'][number]['partitions'][number]>;

interface Slot extends TopicPartitionName {
  readonly topicId: string;
  readonly fetchOffset: bigint;
  /** Where to read on, after offsets that have no records. */
  gapEnd?: bigint;
  readonly partitionMaxBytes: number;
  result?: PartitionResult;
}

interface Budget {
  readonly waitMs: number;
  readonly bytesMax: number;
  /** The reads that may follow this one, for partitions in which it finds only offsets without records. */
  readonly rereads: number;
}

const acceptedCodecs = [
  CompressionType.COMPRESSION_LZ4,
  CompressionType.COMPRESSION_ZSTD,
  CompressionType.COMPRESSION_SNAPPY,
];
/** The wait of a fetch that cannot long-poll, because it has too many partitions or the response memory is full. */
const pollMs = 100;
const rereadsMax = 16;
/** After a response of this size, more records are probably waiting. */
const backlogBytesMin = 64 * 1024;

export const fetchRecords: Handler<FetchRequest, FetchResponse> = (request, { session }) => {
  // Epochs 0 and -1 mark a full fetch, whatever the session ID.
  if (request.sessionEpoch > 0 || request.sessionEpoch < -1)
    return { errorCode: errorCodes.FETCH_SESSION_ID_NOT_FOUND };
  if (!session.hasBacklog) return serve(session, request);
  return session.fetchQueue.run(() => serve(session, { ...request, maxWaitMs: 0 }));
};

async function serve(session: KafkaSession, request: FetchRequest): Promise<Init<FetchResponse>> {
  const { node, socket } = session;
  const names = await topicNames(
    session,
    request.topics.map(({ topic, topicId }) => ({ name: topic, topicId })),
  );
  const topics = request.topics.map(({ topicId, partitions }, index) =>
    partitions.map(({ partition, fetchOffset, partitionMaxBytes }): Slot => {
      const slot = { topic: names[index] ?? '', partition, topicId, fetchOffset, partitionMaxBytes };
      try {
        if (names[index] === undefined) throw unknownTopicId(topicId);
        assertPossible(slot);
        if (fetchOffset >= 0n && fetchOffset <= Number.MAX_SAFE_INTEGER) return slot;
        throw new KafkaError('OFFSET_OUT_OF_RANGE', `invalid offset ${fetchOffset}`);
      } catch (error) {
        return { ...slot, result: failedResult(slot, error) };
      }
    }),
  );
  const slots = topics.flat();
  const chunks = chunksOf(
    slots.filter(({ result }) => result === undefined),
    leaderEntriesMax,
  );
  const mayWait = request.minBytes > 0 && slots.every(({ result }) => result === undefined);
  const waitMs = mayWait ? Math.max(0, request.maxWaitMs) : 0;
  const hasRoom = node.answers.roomFor(socket.connection) > 0;
  const bytesMax = Math.min(
    request.maxBytes,
    node.config.limits['fetch-bytes'],
    node.answers.trustIn(socket.connection),
  );

  let bytes = 0;
  session.hasBacklog = false;
  const first = node.upstreams.nextTurn();
  for (let step = 0; hasRoom && step < chunks.length && (bytes === 0 || bytes < bytesMax); step++) {
    const budget = {
      waitMs: chunks.length === 1 ? waitMs : 0,
      bytesMax: Math.max(1, bytesMax - bytes),
      rereads: rereadsMax,
    };
    bytes += await fetchChunk(session, request, chunks[(first + step) % chunks.length] as Slot[], budget);
  }
  session.hasBacklog ||= bytes >= backlogBytesMin;
  if (bytes === 0 && (!hasRoom || chunks.length !== 1))
    await node.upstreams.pause(Math.min(waitMs, pollMs), socket.closed);
  // A client fetches a partition without a result again from the same offset.
  const responses = request.topics.map(({ topic, topicId }, index) => {
    return { topic, topicId, partitions: topics[index]?.flatMap(({ result }) => result ?? []) ?? [] };
  });
  return { responses: responses.filter(({ partitions }) => partitions.length > 0) };
}

/** Sets the results of the slots, and returns the size of their records. */
async function fetchChunk(
  session: KafkaSession,
  request: FetchRequest,
  slots: readonly Slot[],
  budget: Budget,
): Promise<number> {
  const { node, image } = session;
  const transcoding = { ...session.transcoding, allocate: (length: number) => session.allocateForResponse(length) };
  const message = create(FetchRequestSchema, {
    maxWait: durationToProto(budget.waitMs),
    minBytes: Math.max(0, request.minBytes),
    maxBytes: budget.bytesMax,
    isolationLevel: request.isolationLevel === 0 ? 0 : 1,
    acceptedCodecs,
    partitions: slots.map(({ topic, partition, fetchOffset, gapEnd, partitionMaxBytes }) => {
      return {
        topicPartition: { topic, partition },
        fetchOffset: gapEnd ?? fetchOffset,
        partitionMaxBytes: Math.max(1, partitionMaxBytes),
      };
    }),
  });
  const bounds = { ...fetchBounds, bytesMax: budget.bytesMax, waitMaxMs: node.config.limits['fetch-wait-ms'] };
  const params = readFetch(toBinary(FetchRequestSchema, message), bounds);
  const { results, release } = await fetchPartitions(
    node.upstreams,
    params,
    session.admit(ConsumerService.method.fetch),
  );
  let bytes = 0;
  const inGaps: Slot[] = [];
  for (const [index, slot] of slots.entries()) {
    try {
      const { code, message, batches, nextOffset, ...offsets } = readFetchResult(results[index] as Uint8Array);
      if (code !== 'OK') throw new DomainError(code, message);
      // The records may be those of a topic that has since taken this one's name.
      if (slot.topicId !== noUuid && image.topicByName(slot.topic)?.topicId !== slot.topicId)
        throw unknownTopicId(slot.topicId);
      const endOffset = request.isolationLevel === 0 ? offsets.highWatermark : offsets.lastStableOffset;
      const isLastRead = nextOffset >= endOffset || budget.rereads === 0;
      const range = {
        fetchOffset: Number(slot.fetchOffset),
        nextOffset: isLastRead ? nextOffset : undefined,
        bytesMax: Math.min(slot.partitionMaxBytes, budget.bytesMax - bytes),
      };
      const isFull = bytes > 0 && bytes >= budget.bytesMax;
      const records = isFull ? undefined : await toKafkaRecords(batches, range, transcoding);
      bytes += records?.length ?? 0;
      if (records?.length === 0 && !isLastRead && nextOffset > (slot.gapEnd ?? slot.fetchOffset)) {
        slot.gapEnd = BigInt(nextOffset);
        inGaps.push(slot);
      }
      slot.result = {
        partitionIndex: slot.partition,
        highWatermark: BigInt(offsets.highWatermark),
        lastStableOffset: BigInt(offsets.lastStableOffset),
        logStartOffset: BigInt(offsets.logStartOffset),
        records,
      };
    } catch (error) {
      if (isDomainError(error) && error.code === 'CORRUPT_BATCH') {
        session.warn(
          { topic: slot.topic, partition: slot.partition, reason: error.message },
          'a stored batch cannot be transcoded',
        );
      }
      session.hasBacklog ||= isDomainError(error) && error.code === 'LIMIT_EXCEEDED';
      slot.result = failedResult(slot, error);
    }
  }
  release();
  if (inGaps.length === 0 || bytes >= budget.bytesMax) return bytes;
  const rest = { waitMs: 0, bytesMax: budget.bytesMax - bytes, rereads: budget.rereads - 1 };
  return bytes + (await fetchChunk(session, request, inGaps, rest));
}

function failedResult({ partition }: TopicPartitionName, error: unknown): PartitionResult {
  return { partitionIndex: partition, errorCode: failureOf(error, partitionErrors).errorCode, highWatermark: -1n };
}
