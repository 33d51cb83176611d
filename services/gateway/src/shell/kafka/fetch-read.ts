/** Reads the partitions of one Fetch response from their leaders, and transcodes as many records as its limits allow. */
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { CompressionType } from '@fleetmq/gen/common/types';
import {
  compressKafkaRecords,
  errorCodes,
  failureOf,
  type Init,
  type KafkaRecords,
  noUuid,
  partitionErrors,
  toKafkaRecords,
} from '@fleetmq/kafka';
import type { FetchResponse } from '@fleetmq/kafka/messages';
import { DomainError, type ErrorName, isDomainError, type Lease, toSafeInteger } from '@fleetmq/shared';
import { isStoreOutage } from '../../domain/retry.ts';
import type { Result } from '../../wire/entries.ts';
import { fetchBounds, fetchParamsOf, readFetchResult } from '../../wire/fetch.ts';
import { type FetchedResults, fetchPartitions } from '../fetch/fetch-calls.ts';
import type { LateReads } from '../fetch/late-reads.ts';
import type { Portion } from './fetch-shares.ts';
import { unknownTopicId } from './partitions.ts';
import type { KafkaSession } from './session.ts';

type PartitionResult = Init<FetchResponse['responses'][number]['partitions'][number]>;

export interface Slot extends Portion {
  readonly topicId: string;
  readonly fetchOffset: bigint;
  /** Where to read on, after offsets that have no records. */
  gapEnd?: bigint;
  /** Whether its records are in tiered storage, and that is down. */
  hasOutage?: boolean;
  readonly partitionMaxBytes: number;
  result: PartitionResult | undefined;
}

export interface FetchPlan {
  /** The partitions that the client may read, in the order of its request. */
  readonly slots: readonly Slot[];
  readonly version: number;
  readonly isolationLevel: 0 | 1;
  readonly minBytes: number;
  readonly waitMs: number;
  readonly bytesMax: number;
  /** The first batch may exceed the gateway's limit, but not this one. */
  readonly clientBytesMax: number;
}

export interface FilledSlots {
  /** The slots in the order in which they were read. */
  readonly order: readonly Slot[];
  /** The size of their records before compression. */
  readonly bytes: number;
}

interface Reader {
  readonly session: KafkaSession;
  readonly lateReads: LateReads<Result>;
  /** Receives the pooled memory of the records. Fresh memory would cause a full GC every few responses. */
  readonly leases: Lease[];
}

interface Budget extends FetchPlan {
  /** The size that each partition should get. */
  readonly shareBytes: number;
  /** The size of the records that the response already has. */
  readonly usedBytes: number;
  /** The reads that may follow this one, for partitions in which it finds only offsets without records. */
  readonly rereads: number;
}

const acceptedCodecs = [
  CompressionType.COMPRESSION_LZ4,
  CompressionType.COMPRESSION_ZSTD,
  CompressionType.COMPRESSION_SNAPPY,
];
/** A Fetch response has no error messages, so the log gives the details. */
const warnings: Partial<Record<ErrorName, string>> = {
  CORRUPT_BATCH: 'a stored batch cannot be transcoded',
  BACKUP_CORRUPT: 'an object in tiered storage is missing or corrupt',
};
const rereadsMax = 16;
const zstdVersion = 10;
const skipped = { records: new Uint8Array(0), isComplete: false };

/** Sets the results of the plan's slots. */
export async function fillSlots(reader: Reader, plan: FetchPlan): Promise<FilledSlots> {
  const { slots, bytesMax, clientBytesMax } = plan;
  // Within its own limit, a client decides by the order of its request which partitions come first (KIP-74).
  const { order, shareBytes } =
    bytesMax < clientBytesMax
      ? reader.session.fetchShares.plan(slots, bytesMax)
      : { order: slots, shareBytes: bytesMax };
  const bytes = await read(reader, { ...plan, slots: order, shareBytes, usedBytes: 0, rereads: rereadsMax });
  // KafkaJS discards a whole response for one partition's error, so beside other partitions an outage is an empty result.
  if (slots.every(({ hasOutage }) => hasOutage))
    for (const slot of slots) slot.result = unreadResult(slot.partition, errorCodes.KAFKA_STORAGE_ERROR);
  await compress(reader.session, plan);
  return { order, bytes };
}

async function compress(session: KafkaSession, { version, slots }: FetchPlan): Promise<void> {
  const configured = session.node.config.kafka['fetch-compression'];
  if (configured === 'none') return;
  const type = configured === 'zstd' && version < zstdVersion ? 'gzip' : configured;
  for (const slot of slots) {
    const plain = slot.result?.records;
    if (!plain?.length) continue;
    const records = await session.fetchQueue.compressions.run(() =>
      compressKafkaRecords(plain, type, session.transcoding),
    );
    slot.result = { ...slot.result, records };
  }
}

/** Returns the leaders' result for each slot, which is empty if its leader is late. */
export function fetchStored(
  { session, lateReads }: Omit<Reader, 'leases'>,
  { slots, waitMs, minBytes, bytesMax, isolationLevel }: FetchPlan,
  shareBytes: number,
): Promise<FetchedResults> {
  const { node } = session;
  const partitions = slots.map(({ topic, partition, fetchOffset, gapEnd, partitionMaxBytes }) => ({
    topic,
    partition,
    offset: toSafeInteger<number>(gapEnd ?? fetchOffset, 'fetch_offset'),
    maxBytes: Math.max(1, Math.min(partitionMaxBytes, shareBytes)),
  }));
  const budget = { maxWaitMs: waitMs, minBytes: Math.max(0, minBytes), maxBytes: bytesMax };
  const bounds = { ...fetchBounds, bytesMax, waitMaxMs: node.config.limits['fetch-wait-ms'] };
  const params = fetchParamsOf({ ...budget, partitions, isolationLevel, acceptedCodecs }, bounds);
  return fetchPartitions(node.upstreams, params, { ...session.admit(ConsumerService.method.fetch), lateReads }, 0);
}

function allocate({ session, leases }: Reader, length: number): Uint8Array {
  const lease = session.node.ports.buffers?.take(length);
  if (lease === undefined) return session.transcoding.allocate(length);
  leases.push(lease);
  return lease.bytes;
}

/** Sets the results of the slots, and returns the size of all records in the response. */
async function read(reader: Reader, budget: Budget): Promise<number> {
  const { session } = reader;
  const { image } = session;
  const { slots } = budget;
  const transcoding = { ...session.transcoding, allocate: (length: number) => allocate(reader, length) };
  const remaining = { ...budget, bytesMax: budget.bytesMax - budget.usedBytes };
  const { results, release } = await fetchStored(reader, remaining, budget.shareBytes);
  let bytes = budget.usedBytes;
  let isFull = false;
  const inGaps: Slot[] = [];
  for (const [index, slot] of slots.entries()) {
    if (results[index]?.length === 0) continue;
    try {
      const { code, message, batches, nextOffset, ...offsets } = readFetchResult(results[index] as Uint8Array);
      slot.hasOutage = isStoreOutage({ code, highWatermark: offsets.highWatermark });
      if (code !== 'OK' && !slot.hasOutage) throw new DomainError(code, message);
      // The records may be those of a topic that has since taken this one's name.
      if (slot.topicId !== noUuid && image.topicByName(slot.topic)?.topicId !== slot.topicId)
        throw unknownTopicId(slot.topicId);
      const endOffset = budget.isolationLevel === 0 ? offsets.highWatermark : offsets.lastStableOffset;
      const isLastRead = nextOffset >= endOffset || budget.rereads === 0 || batches.length === 0;
      const range = {
        fetchOffset: Number(slot.fetchOffset),
        nextOffset: isLastRead ? nextOffset : undefined,
        bytesMax: Math.min(slot.partitionMaxBytes, budget.bytesMax - bytes),
        targetBytes: budget.shareBytes,
        firstBytesMax: bytes === 0 ? budget.clientBytesMax : undefined,
      };
      const transcoded: KafkaRecords = isFull ? skipped : await toKafkaRecords(batches, range, transcoding);
      const { records, isComplete } = transcoded;
      // Each further partition would have a batch decompressed, only to find that it does not fit either.
      if (!isComplete && records.length === 0 && range.bytesMax < slot.partitionMaxBytes) isFull = true;
      bytes += records.length;
      slot.batchBytes = records.length > 0 ? (batches[0]?.length ?? 0) : 0;
      slot.hasMore = !slot.hasOutage && (isComplete ? nextOffset : slot.fetchOffset) < endOffset;
      if (isComplete && records.length === 0 && !isLastRead && nextOffset > (slot.gapEnd ?? slot.fetchOffset)) {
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
      const warning = isDomainError(error) && warnings[error.code];
      if (warning) session.warn({ topic: slot.topic, partition: slot.partition, reason: error.message }, warning);
      session.hasBacklog ||= isDomainError(error) && error.code === 'LIMIT_EXCEEDED';
      slot.result = failedResult(slot.partition, error);
    }
  }
  release();
  if (inGaps.length === 0 || bytes >= budget.bytesMax) return bytes;
  return read(reader, { ...budget, slots: inGaps, waitMs: 0, usedBytes: bytes, rereads: budget.rereads - 1 });
}

export function failedResult(partition: number, error: unknown): PartitionResult {
  return unreadResult(partition, failureOf(error, partitionErrors).errorCode);
}

export function unreadResult(partition: number, errorCode: number): PartitionResult {
  return { partitionIndex: partition, errorCode, highWatermark: -1n };
}
