/**
 * Queries other brokers for what a group call needs: partition offsets, and the groups of other coordinators. Requests go
 * to the internal listeners, including this broker's own, and are batched by leader. Retries are left to the caller.
 */

import { create } from '@bufbuild/protobuf';
import type { GroupPage } from '@fleetmq/coordinator';
import {
  ConsumerService,
  type GroupSummary,
  OffsetBoundary,
  type StartPosition,
  StartPositionSchema,
} from '@fleetmq/gen/client/consumer';
import { apiVersion, endpointOf, groupsTopic, type PartitionImage } from '@fleetmq/metadata';
import { authorityOf, type MetadataWatch } from '@fleetmq/metadata/link';
import type { Rights } from '@fleetmq/security';
import { callerHeaders } from '@fleetmq/security/gate';
import { chunksOf, DomainError, errorName, isDomainError, type TopicPartitionName, toOffset } from '@fleetmq/shared';
import type { LaneTransport } from '@fleetmq/shared/runtime';
import { locatePartition } from '../../domain/topics.ts';
import { assertOk } from '../assert-ok.ts';
import type { HighWatermarks } from './group-lag.ts';

export interface PeerQuestionsOptions {
  readonly watch: MetadataWatch;
  readonly transportOf: (url: string) => LaneTransport;
}

const peerTimeoutMs = 5_000;
/** Well below `peerTimeoutMs`, so that a coordinator whose lag lookup times out still returns its groups in time. */
const lagTimeoutMs = 2_000;
/** The most entries that a broker accepts in one ListOffsets request. */
const partitionsMax = 1_000;

export const latest = create(StartPositionSchema, { position: { case: 'boundary', value: OffsetBoundary.LATEST } });

export class PeerQuestions {
  readonly #options: PeerQuestionsOptions;

  constructor(options: PeerQuestionsOptions) {
    this.#options = options;
  }

  /** Resolves the position in each partition, in order, to an offset or to the reason why it is unknown. */
  async offsetsAt(
    targets: readonly TopicPartitionName[],
    position: StartPosition,
    signal: AbortSignal,
    timeoutMs = peerTimeoutMs,
  ): Promise<(number | DomainError)[]> {
    const answers = new Map<TopicPartitionName, number | DomainError>();
    const byLeader = new Map<LaneTransport, TopicPartitionName[]>();
    for (const target of targets) {
      try {
        const transport = this.#leaderOf(target);
        const led = byLeader.get(transport) ?? [];
        byLeader.set(transport, led);
        led.push(target);
      } catch (error) {
        if (!isDomainError(error)) throw error;
        answers.set(target, error);
      }
    }
    const calls = [...byLeader].flatMap(([transport, led]) => {
      return chunksOf(led, partitionsMax).map(async (chunk) => {
        const offsets = await askOffsets(transport, chunk, position, signal, timeoutMs);
        for (const [index, target] of chunk.entries()) answers.set(target, offsets[index] ?? unanswered(target));
      });
    });
    await Promise.all(calls);
    return targets.map((target) => answers.get(target) ?? unanswered(target));
  }

  /** The lookup that `measureLag` needs. */
  highWatermarks(signal: AbortSignal): HighWatermarks {
    return (partitions) => this.offsetsAt(partitions, latest, signal, lagTimeoutMs);
  }

  /** Returns a page of the groups that the caller may see, ordered by ID. Throws NOT_AVAILABLE if a coordinator is unreachable. */
  async groups(
    { prefix, after, size }: GroupPage,
    includeLag: boolean,
    rights: Rights,
    signal: AbortSignal,
  ): Promise<GroupSummary[]> {
    const { partitionCount } = this.#options.watch.image.topicByName(groupsTopic) ?? { partitionCount: 0 };
    const request = { version: apiVersion, prefix, pageToken: after, pageSize: size, includeLag };
    const ask = async (partition: number): Promise<GroupSummary[]> => {
      const coordinator = this.#leaderOf({ topic: groupsTopic, partition });
      const asked = { ...request, coordinatorPartition: partition };
      try {
        const { listGroups } = ConsumerService.method;
        const { message } = await coordinator.unary(listGroups, signal, peerTimeoutMs, callerHeaders(rights), asked);
        assertOk(message);
        return message.groups;
      } catch (error) {
        if (!isDomainError(error) || signal.aborted) throw error;
        const text = `the coordinator of ${groupsTopic}-${partition} is unavailable: ${error.message}`;
        throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
      }
    };
    const lists = await Promise.all(Array.from({ length: partitionCount }, (_, partition) => ask(partition)));
    return lists
      .flat()
      .sort((a, b) => (a.groupId < b.groupId ? -1 : 1))
      .slice(0, size);
  }

  /** TOPIC_NOT_FOUND, PARTITION_NOT_FOUND; NOT_AVAILABLE while nobody leads it. */
  #leaderOf({ topic, partition }: TopicPartitionName): LaneTransport {
    const { watch, transportOf } = this.#options;
    const { leaderId }: PartitionImage = locatePartition(watch.image, topic, partition);
    const leader = watch.image.broker(leaderId);
    const endpoint = leader && endpointOf(leader, 'internal');
    if (endpoint !== undefined) return transportOf(`http://${authorityOf(endpoint)}`);
    throw new DomainError('NOT_AVAILABLE', `${topic}-${partition} has no leader at the moment`, { retryAfterMs: 100 });
  }
}

async function askOffsets(
  transport: LaneTransport,
  targets: readonly TopicPartitionName[],
  position: StartPosition,
  signal: AbortSignal,
  timeoutMs: number,
): Promise<(number | DomainError)[]> {
  const partitions = targets.map((topicPartition) => ({ topicPartition, position }));
  const request = { version: apiVersion, partitions };
  try {
    const { listOffsets } = ConsumerService.method;
    const { message } = await transport.unary(listOffsets, signal, timeoutMs, undefined, request);
    assertOk(message);
    return message.partitions.map(({ errorCode, errorMessage, offset }) => {
      return errorCode === 0 ? toOffset(offset) : new DomainError(errorName(errorCode), errorMessage);
    });
  } catch (error) {
    if (!isDomainError(error) || signal.aborted) throw error;
    return targets.map(() => error);
  }
}

function unanswered({ topic, partition }: TopicPartitionName): DomainError {
  return new DomainError('NOT_AVAILABLE', `the leader of ${topic}-${partition} returned no result for it`);
}
