/**
 * ListOffsets and DeleteRecords. Each call is split by partition leader, and the results are returned in the caller's
 * order. Partitions whose leader has moved are retried until the deadline.
 */
import type { MessageInitShape } from '@bufbuild/protobuf';
import {
  ConsumerService,
  IsolationLevel,
  type ListOffsetsPartitionResponse,
  OffsetBoundary,
  type StartPositionSchema,
} from '@fleetmq/gen/client/consumer';
import { DomainError, formatTopicPartition, type Offset, toOffset } from '@fleetmq/shared';
import type { Channel, UnaryCall } from './channel.ts';
import { checkBody, errorOfResult, toClientError, toDuration, type WireResult } from './errors.ts';
import type { Metadata } from './metadata.ts';
import { awaitRetry, Reasons } from './retry.ts';

export interface PartitionRef {
  readonly topic: string;
  readonly partition: number;
}

/** A position in a partition: its start, its end, an offset, or the first record at or after a time. */
export type Position = 'earliest' | 'latest' | number | Date;

/** The maximum number of entries in one call. */
const entriesMax = 1000;

/** Converts a position to its wire form. Throws INVALID_REQUEST for an invalid one. */
export function toStartPosition(position: Position): MessageInitShape<typeof StartPositionSchema> {
  if (position === 'earliest') return { position: { case: 'boundary', value: OffsetBoundary.EARLIEST } };
  if (position === 'latest') return { position: { case: 'boundary', value: OffsetBoundary.LATEST } };
  if (position instanceof Date) {
    const ms = position.getTime();
    if (Number.isNaN(ms)) throw new DomainError('INVALID_REQUEST', 'the position is an invalid Date');
    const seconds = Math.floor(ms / 1000);
    return {
      position: { case: 'timestamp', value: { seconds: BigInt(seconds), nanos: (ms - seconds * 1000) * 1_000_000 } },
    };
  }
  if (typeof position !== 'number') {
    const text = `the position is "${position}", expected "earliest", "latest", an offset or a Date`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  return { position: { case: 'offset', value: BigInt(toOffset(position)) } };
}

interface Question<Extra> extends PartitionRef {
  readonly extra: Extra;
}

interface Bounds {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** Whether a consumer reads only committed transactions, or open and aborted ones too. Kafka: `isolation.level`. */
export type Isolation = 'committed' | 'uncommitted';

/** Returns the value of a request's `isolation_level`. */
export function isolationLevelOf(isolation: Isolation): IsolationLevel {
  return isolation === 'committed' ? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED;
}

export interface PartitionListing extends PartitionRef {
  readonly offset: Offset;
  /**
   * The size of the partition's log on its leader's disk, after compression. Present only with the `sizes` option.
   */
  readonly sizeBytes?: number;
  /** The size of the partition's records in tiered storage. Present only with `sizes`, and only for a tiered topic. */
  readonly remoteBytes?: number;
  /** Why a tiered partition's records stay local, or cannot be read from the store. Present only with `sizes`. */
  readonly tieringProblem?: string;
  /** How many of the offsets from this one on are erasure markers. Present only with `sizes`, and only if there are any. */
  readonly markerCount?: number;
}

/** Like `listOffsets`, but returns only the offsets. */
export async function findOffsets(...args: Parameters<typeof listOffsets>): Promise<Offset[]> {
  return (await listOffsets(...args)).map(({ offset }) => toOffset(offset));
}

/** Resolves each position, in order. `latest` is the end of what `isolation` (default `committed`) can read. */
export async function listOffsets(
  metadata: Metadata,
  clientId: string,
  questions: readonly (PartitionRef & { readonly position: Position })[],
  bounds: Bounds & { readonly isolation?: Isolation; readonly countMarkers?: boolean },
): Promise<ListOffsetsPartitionResponse[]> {
  const isolationLevel = isolationLevelOf(bounds.isolation ?? 'committed');
  const { countMarkers = false } = bounds;
  return await askLeaders(
    metadata,
    questions.map(({ topic, partition, position }) => ({ topic, partition, extra: toStartPosition(position) })),
    bounds,
    async (channel, asked, call) => {
      const partitions = asked.map(({ topic, partition, extra }) => ({
        topicPartition: { topic, partition },
        position: extra,
      }));
      const method = ConsumerService.method.listOffsets;
      const response = await channel.unary(method, { clientId, partitions, isolationLevel, countMarkers }, call);
      return checkBody(response, 'list offsets').partitions;
    },
  );
}

/** Deletes records below the given offsets, and returns the new log start offsets in request order. */
export async function deleteRecordsBefore(
  metadata: Metadata,
  clientId: string,
  requests: readonly (PartitionRef & { readonly beforeOffset: number })[],
  bounds: Bounds,
): Promise<Offset[]> {
  const results = await askLeaders(
    metadata,
    requests.map(({ topic, partition, beforeOffset }) => ({ topic, partition, extra: BigInt(toOffset(beforeOffset)) })),
    bounds,
    async (channel, asked, call) => {
      const partitions = asked.map(({ topic, partition, extra }) => ({
        topicPartition: { topic, partition },
        beforeOffset: extra,
      }));
      const method = ConsumerService.method.deleteRecords;
      const timeout = toDuration(call.timeoutMs);
      const response = await channel.unary(method, { clientId, partitions, timeout, inlineErrors: true }, call);
      return checkBody(response, 'delete records').partitions;
    },
  );
  return results.map(({ logStartOffset }) => toOffset(logStartOffset));
}

/** Retries the partitions with retriable errors until all have a result. Throws the first permanent error. */
export async function askLeaders<Extra, Result extends WireResult>(
  metadata: Metadata,
  questions: readonly Question<Extra>[],
  bounds: Bounds,
  ask: (channel: Channel, asked: readonly Question<Extra>[], call: UnaryCall) => Promise<readonly Result[]>,
): Promise<Result[]> {
  const { clock } = metadata.ports;
  const deadlineMs = clock.monotonicMs() + bounds.timeoutMs;
  const answers = new Array<Result | undefined>(questions.length);
  const reasons = new Reasons();
  let open = questions.map((_, index) => index);
  for (let attempt = 1; open.length > 0; attempt++) {
    const last = new Map<string, number>();
    for (const index of open) {
      const { topic, partition } = questions[index] as Question<Extra>;
      last.set(topic, Math.max(partition, last.get(topic) ?? 0));
    }
    for (const [topic, partition] of last) {
      if (attempt === 1) await metadata.topic(topic, bounds, partition);
      else await metadata.refresh(topic, bounds);
    }
    const failures: DomainError[] = [];
    const call = { timeoutMs: Math.max(1, deadlineMs - clock.monotonicMs()), signal: bounds.signal };
    await Promise.all(
      groupByChannel(metadata, questions, open, failures).map(async ([channel, indices]) => {
        try {
          const results = await ask(
            channel,
            indices.map((index) => questions[index] as Question<Extra>),
            call,
          );
          indices.forEach((index, at) => {
            const { topic, partition } = questions[index] as Question<Extra>;
            const result = results[at];
            const error =
              result === undefined
                ? new DomainError('UNKNOWN_ERROR', `${channel.address} returned no result for a partition`)
                : errorOfResult(result, formatTopicPartition(topic, partition));
            if (error === undefined) answers[index] = result;
            else failures.push(reasons.explain(error));
          });
        } catch (thrown) {
          failures.push(reasons.explain(toClientError(thrown)));
        }
      }),
    );
    open = open.filter((index) => answers[index] === undefined);
    const final = failures.find(({ retriable }) => !retriable);
    if (final !== undefined) throw final;
    if (failures.length === 0) continue;
    const retry = { attempt, deadlineMs, signal: bounds.signal, onRetry: () => metadata.rotate() };
    await awaitRetry(failures[0] as DomainError, retry, metadata.ports);
  }
  return answers as Result[];
}

function groupByChannel<Extra>(
  metadata: Metadata,
  questions: readonly Question<Extra>[],
  open: readonly number[],
  failures: DomainError[],
): [Channel, number[]][] {
  const groups: [Channel, number[]][] = [];
  const latest = new Map<Channel, number[]>();
  for (const index of open) {
    const { topic, partition } = questions[index] as Question<Extra>;
    const channel = metadata.route(topic, partition);
    if (channel === undefined) {
      failures.push(unroutable(metadata, topic, partition));
      continue;
    }
    let group = latest.get(channel);
    if (group === undefined || group.length === entriesMax) {
      group = [];
      latest.set(channel, group);
      groups.push([channel, group]);
    }
    group.push(index);
  }
  return groups;
}

/** Explains why a partition has no route: it does not exist, or it currently has no leader. */
export function unroutable(metadata: Metadata, topic: string, partition: number): DomainError {
  const known = metadata.cachedTopic(topic);
  if (known !== undefined && known.partitions[partition] === undefined) {
    return new DomainError(
      'PARTITION_NOT_FOUND',
      `topic ${topic} has no partition ${partition} (it has ${known.partitions.length} partitions)`,
    );
  }
  return new DomainError('NOT_AVAILABLE', `${formatTopicPartition(topic, partition)} has no leader at the moment`);
}
