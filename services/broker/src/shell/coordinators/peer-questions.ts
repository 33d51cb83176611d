/**
 * Queries other brokers for what a group call needs: partition offsets, and the groups of other coordinators. Requests
 * go to the internal listeners, including this broker's own, and are batched by leader. Retries are left to the caller.
 */

import { create } from '@bufbuild/protobuf';
import type { GroupPage, OffsetAnswer } from '@fleetmq/coordinator';
import {
  ConsumerService,
  type GroupSummary,
  IsolationLevel,
  type ListGroupsRequest,
  type ListOffsetsPartitionResponse,
  OffsetBoundary,
  type StartPosition,
  StartPositionSchema,
} from '@fleetmq/gen/client/consumer';
import { apiVersion, endpointOf, groupsTopic, type PartitionImage } from '@fleetmq/metadata';
import { authorityOf, type MetadataWatch } from '@fleetmq/metadata/link';
import { durationFromProto } from '@fleetmq/metadata/wire';
import type { LaneTransport } from '@fleetmq/rpc';
import type { Rights } from '@fleetmq/security';
import { callerHeaders } from '@fleetmq/security/gate';
import { chunksOf, DomainError, errorName, isDomainError, type TopicPartitionName, toOffset } from '@fleetmq/shared';
import { locatePartition } from '../../domain/topics.ts';
import { assertOk } from '../assert-ok.ts';
import type { RecordAges } from '../fetch/record-ages.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { LagLookups, ResumePoint } from './group-lag.ts';

export interface PeerQuestionsOptions {
  readonly watch: MetadataWatch;
  readonly partitions: Partitions;
  readonly recordAges: RecordAges;
  readonly transportOf: (url: string) => LaneTransport;
}

interface OffsetEntry {
  readonly topicPartition: TopicPartitionName;
  readonly position: StartPosition;
}

interface OffsetOptions {
  readonly includeAge: boolean;
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

type OffsetResult = ListOffsetsPartitionResponse | DomainError;

export const peerTimeoutMs = 5_000;
/** Less than half of `peerTimeoutMs`, so that a coordinator whose lag lookups both time out still responds in time. */
const lagTimeoutMs = 2_000;
/** The most entries that a broker accepts in one ListOffsets request. */
const partitionsMax = 1_000;

const latest = create(StartPositionSchema, { position: { case: 'boundary', value: OffsetBoundary.LATEST } });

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
    const entries = targets.map((topicPartition) => ({ topicPartition, position }));
    const results = await this.#listOffsets(entries, { includeAge: false, signal, timeoutMs });
    return results.map((result) => (isDomainError(result) ? result : toOffset(result.offset)));
  }

  /** The lookups that `measureLag` needs. What this broker has in memory needs no call, which would cost far more. */
  lagLookups(signal: AbortSignal, watermarkTimeoutMs = lagTimeoutMs): LagLookups {
    const { partitions, recordAges } = this.#options;
    const ledHere = ({ topic, partition }: TopicPartitionName): Replica | undefined => {
      const replica = partitions.byName(topic, partition);
      return replica?.state.leader?.servable === true ? replica : undefined;
    };
    return {
      highWatermarks: (targets) =>
        localFirst<TopicPartitionName, number | DomainError>(
          targets,
          (target) => ledHere(target)?.state.highWatermark,
          (rest) => this.offsetsAt(rest, latest, signal, watermarkTimeoutMs),
        ),
      resumePoints: (offsets) =>
        localFirst<OffsetAnswer, ResumePoint | undefined>(
          offsets,
          ({ target, offset = 0 }) => {
            const replica = ledHere(target);
            // Counting markers may need a read.
            const ageMs = replica?.config.isErasable ? undefined : replica && recordAges.cachedAgeMs(replica, offset);
            return ageMs === undefined ? undefined : { offset: Math.max(offset, replica?.startOffset ?? 0), ageMs };
          },
          (rest) => this.#resumePoints(rest, signal),
        ),
    };
  }

  /** ListOffsets clamps an exact offset to the log's range. */
  async #resumePoints(offsets: readonly OffsetAnswer[], signal: AbortSignal): Promise<(ResumePoint | undefined)[]> {
    const entries = offsets.map(({ target, offset = 0 }) => {
      const position = create(StartPositionSchema, { position: { case: 'offset', value: BigInt(offset) } });
      return { topicPartition: target, position };
    });
    const results = await this.#listOffsets(entries, { includeAge: true, signal, timeoutMs: lagTimeoutMs });
    return results.map((result) =>
      isDomainError(result)
        ? undefined
        : {
            offset: toOffset(result.offset),
            ageMs: durationFromProto(result.age, 'age'),
            markerCount: Number(result.markerCount),
          },
    );
  }

  async #listOffsets(entries: readonly OffsetEntry[], options: OffsetOptions): Promise<OffsetResult[]> {
    const results = new Map<OffsetEntry, OffsetResult | undefined>();
    const byLeader = new Map<LaneTransport, OffsetEntry[]>();
    for (const entry of entries) {
      try {
        const transport = this.#leaderOf(entry.topicPartition);
        byLeader.getOrInsert(transport, []).push(entry);
      } catch (error) {
        if (!isDomainError(error)) throw error;
        results.set(entry, error);
      }
    }
    const calls = [...byLeader].flatMap(([transport, led]) => {
      return chunksOf(led, partitionsMax).map(async (chunk) => {
        const found = await askOffsets(transport, chunk, options);
        for (const [index, entry] of chunk.entries()) results.set(entry, found[index]);
      });
    });
    await Promise.all(calls);
    return entries.map((entry) => results.get(entry) ?? unanswered(entry.topicPartition));
  }

  /**
   * Returns a page of the groups that the caller may see, ordered by ID. Throws NOT_AVAILABLE if a coordinator is
   * unreachable, or if its partition is corrupt and `allowMissing` is not set.
   */
  async groups(
    { prefix, after, size, topic = '' }: GroupPage,
    { includeLag: withLag, allowMissing }: Pick<ListGroupsRequest, 'includeLag' | 'allowMissing'>,
    rights: Rights,
    signal: AbortSignal,
  ): Promise<{ found: GroupSummary[]; missing: { partition: number; reason: string }[] }> {
    const missing: { partition: number; reason: string }[] = [];
    const { partitionCount } = this.#options.watch.image.topicByName(groupsTopic) ?? { partitionCount: 0 };
    const request = { version: apiVersion, prefix, topic, pageToken: after };
    const ask = async (partition: number, pageSize: number, includeLag: boolean): Promise<GroupSummary[]> => {
      const coordinator = this.#leaderOf({ topic: groupsTopic, partition });
      const asked = { ...request, pageSize, includeLag, coordinatorPartition: partition };
      try {
        const { listGroups } = ConsumerService.method;
        const { message } = await coordinator.unary(listGroups, signal, peerTimeoutMs, callerHeaders(rights), asked);
        assertOk(message);
        return message.groups;
      } catch (error) {
        if (!isDomainError(error) || signal.aborted) throw error;
        if (allowMissing && error.code === 'CORRUPT_LOG') {
          missing.push({ partition, reason: error.message });
          return [];
        }
        const text = `the coordinator of ${groupsTopic}-${partition} is unavailable: ${error.message}`;
        throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
      }
    };
    const lists = await Promise.all(
      Array.from({ length: partitionCount }, (_, partition) => ask(partition, size, false)),
    );
    const page = lists
      .flat()
      .sort((a, b) => (a.groupId < b.groupId ? -1 : 1))
      .slice(0, size);
    if (!withLag) return { found: page, missing };
    // Every coordinator has returned up to a full page. Lag is costly, so each measures only its share of the merged
    // one.
    const lastId = page.at(-1)?.groupId ?? '';
    const shares = lists.map((list, partition) => {
      const count = list.filter(({ groupId }) => groupId <= lastId).length;
      return count === 0 ? [] : ask(partition, count, true);
    });
    const measured = new Map((await Promise.all(shares)).flat().map((group) => [group.groupId, group]));
    return { found: page.map((group) => measured.get(group.groupId) ?? group), missing };
  }

  /** Throws TOPIC_NOT_FOUND, PARTITION_NOT_FOUND, or NOT_AVAILABLE while the partition has no leader. */
  #leaderOf({ topic, partition }: TopicPartitionName): LaneTransport {
    const { watch, transportOf } = this.#options;
    const { leaderId }: PartitionImage = locatePartition(watch.image, topic, partition);
    const leader = watch.image.broker(leaderId);
    const endpoint = leader && endpointOf(leader, 'internal');
    if (endpoint !== undefined) return transportOf(`http://${authorityOf(endpoint)}`);
    throw new DomainError('NOT_AVAILABLE', `${topic}-${partition} has no leader at the moment`, { retryAfterMs: 100 });
  }
}

/** Returns a result for each entry, in order. `remote` gets the entries for which `local` has none. */
async function localFirst<Entry, Result>(
  entries: readonly Entry[],
  local: (entry: Entry) => Result | undefined,
  remote: (rest: readonly Entry[]) => Promise<Result[]>,
): Promise<Result[]> {
  const known = entries.map(local);
  const rest = (await remote(entries.filter((_, index) => known[index] === undefined))).values();
  return known.map((result) => result ?? (rest.next().value as Result));
}

async function askOffsets(
  transport: LaneTransport,
  partitions: readonly OffsetEntry[],
  { includeAge, signal, timeoutMs }: OffsetOptions,
): Promise<OffsetResult[]> {
  const isolationLevel = IsolationLevel.READ_UNCOMMITTED;
  const request = {
    version: apiVersion,
    partitions: [...partitions],
    isolationLevel,
    includeAge,
    countMarkers: includeAge,
  };
  try {
    const { listOffsets } = ConsumerService.method;
    const { message } = await transport.unary(listOffsets, signal, timeoutMs, undefined, request);
    assertOk(message);
    return message.partitions.map((result) => {
      return result.errorCode === 0 ? result : new DomainError(errorName(result.errorCode), result.errorMessage);
    });
  } catch (error) {
    if (!isDomainError(error) || signal.aborted) throw error;
    return partitions.map(() => error);
  }
}

function unanswered({ topic, partition }: TopicPartitionName): DomainError {
  return new DomainError('NOT_AVAILABLE', `the leader of ${topic}-${partition} returned no result for it`);
}
