/**
 * Reads, trims and appends to a queue's partitions at their leaders, for the queue's coordinator. A broker calls itself directly,
 * because every round trip adds to the time from adding a job to running it.
 */

import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { UnfinishedRuns } from '@fleetmq/coordinator';
import {
  QueuePeerService,
  ReadJobsRequestSchema,
  ReadJobsResponseSchema,
  type RetainJobsRequest,
} from '@fleetmq/gen/broker/queue';
import { apiVersion, isQueue } from '@fleetmq/metadata';
import { Rights } from '@fleetmq/security';
import {
  type BrokerId,
  DomainError,
  isDomainError,
  type Offset,
  Semaphore,
  type TopicId,
  type TopicPartitionName,
  whenAborted,
} from '@fleetmq/shared';
import { ackLevel } from '../../domain/custom-acks.ts';
import { releaseAnswers } from '../../wire/fetch.ts';
import {
  type JobsRead,
  type LogExtent,
  type QueuePartition,
  type ReadResult,
  readToProto,
  resultFromProto,
} from '../../wire/queue-reads.ts';
import type { Fetcher } from '../fetch/fetcher.ts';
import { needsInflation } from '../fetch/stored-codecs.ts';
import { readRecent } from '../fetch/whole-log.ts';
import type { RemovableEnd } from '../maintenance/log-ages.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Producer } from '../produce/producer.ts';
import { ignoreDomainError } from '../store/best-effort.ts';
import { RemoteWaits, type RemoteWaitsOptions } from './remote-waits.ts';

export interface QueuePeersOptions extends RemoteWaitsOptions {
  readonly localId: number;
  readonly partitions: Partitions;
  readonly fetcher: Fetcher;
  readonly producer: Pick<Producer, 'appendBatch'>;
  readonly removableEnd: RemovableEnd;
  readonly compact: () => void;
}

export type { JobsRead, LogExtent, ReadResult };
export type JobList = Pick<RetainJobsRequest, 'leaderEpoch' | 'runs' | 'completeTimeMs' | 'onlyForSweep'>;

type Turns = Readonly<Record<'reads' | 'trims', Semaphore>>;

/** This many reads first wait in calls of their own, which is cheaper for a busy partition. */
const ownWaitsMax = 16;
/** How many reads of jobs, and how many trims, are in flight to one leader. Thousands of queues may want one at once, and each takes buffers. */
const inFlightMax = 8;
const readWaitMs = 5_000;
const callTimeoutMs = 5_000;
const noCodecs: ReadonlySet<number> = new Set();

export class QueuePeers {
  readonly #options: QueuePeersOptions;
  readonly #remoteWaits = new Map<BrokerId, RemoteWaits>();
  readonly #turns = new Map<BrokerId, Turns>();
  #ownWaits = 0;

  constructor(options: QueuePeersOptions) {
    this.#options = options;
  }

  /** Rejects with the leader's errors and those of `BrokerCalls`. */
  async read(read: JobsRead, signal: AbortSignal): Promise<ReadResult> {
    const leaderId = this.#options.brokers.leaderOf(read.topicId as TopicId, read.partition);
    if (read.maxBytes === 0 || read.maxWaitMs) return await this.#readAt(leaderId, read, signal);
    return await this.#turnsAt(leaderId).reads.run(() => this.#readAt(leaderId, read, signal), signal, signal);
  }

  #turnsAt(leaderId: BrokerId): Turns {
    return this.#turns.getOrInsertComputed(leaderId, () => ({
      reads: new Semaphore(inFlightMax),
      trims: new Semaphore(inFlightMax),
    }));
  }

  async #readAt(leaderId: BrokerId, read: JobsRead, signal: AbortSignal): Promise<ReadResult> {
    const { localId, brokers } = this.#options;
    if (leaderId === localId) return await this.readLocal(read, [signal]);
    const timeoutMs = (read.maxWaitMs ?? 0) + callTimeoutMs;
    return resultFromProto(
      await brokers.call(leaderId, QueuePeerService.method.readJobs, readToProto(read), timeoutMs),
    );
  }

  /** Like `read`, but first waits until the partition differs from `known` or changes its leader. It may return earlier. */
  async readOnChange(read: JobsRead, known: LogExtent, signal: AbortSignal): Promise<ReadResult> {
    const { localId, brokers } = this.#options;
    const leaderId = brokers.leaderOf(read.topicId as TopicId, read.partition);
    if (leaderId === localId) return await this.readLocalOnChange(read, known, signal);
    const waits = this.#remoteWaits.getOrInsertComputed(leaderId, () => new RemoteWaits(leaderId, this.#options));
    const isLeader = (): boolean =>
      brokers.image.partition(read.topicId as TopicId, read.partition)?.leaderId === leaderId;
    if (!waits.isAvailable || (read.maxBytes > 0 && this.#ownWaits < ownWaitsMax)) {
      const found = await this.#waitAlone(read, signal);
      if (found.nextOffset !== read.offset || !waits.isAvailable || !isLeader()) return found;
    }
    const request = toBinary(ReadJobsRequestSchema, create(ReadJobsRequestSchema, readToProto(read, known)));
    const response = await waits.wait(request, isLeader, signal);
    if (response !== undefined) return resultFromProto(fromBinary(ReadJobsResponseSchema, response));
    signal.throwIfAborted();
    return await this.#waitAlone(read, signal);
  }

  #waitAlone(read: JobsRead, signal: AbortSignal): Promise<ReadResult> {
    this.#ownWaits++;
    return this.read({ ...read, maxWaitMs: readWaitMs }, signal).finally(() => this.#ownWaits--);
  }

  async readLocalOnChange(read: JobsRead, known: LogExtent, signal: AbortSignal): Promise<ReadResult> {
    const replica = this.#options.partitions.leading(this.#targetOf(read).topic, read.partition, 'internal');
    const isUnchanged =
      replica.state.leader?.highWatermark === known.highWatermark &&
      replica.startOffset <= known.logStartOffset &&
      replica.openLog().lastStableOffset(known.highWatermark) === known.lastStableOffset;
    if (isUnchanged && !signal.aborted) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const stops = [replica.onReadable(resolve), whenAborted(signal, resolve)];
      await promise;
      for (const stop of stops) stop();
    }
    return justAppended(replica, read) ?? (await this.readLocal(read, [signal]));
  }

  /** Rejects like `read`. */
  async trim(place: QueuePartition, beforeOffset: number): Promise<void> {
    const { localId, brokers } = this.#options;
    const leaderId = brokers.leaderOf(place.topicId as TopicId, place.partition);
    const request = { version: apiVersion, ...place, beforeOffset: BigInt(beforeOffset) };
    await this.#turnsAt(leaderId).trims.run(async () => {
      if (leaderId === localId) await this.trimLocal(place, beforeOffset);
      else await brokers.call(leaderId, QueuePeerService.method.trimJobs, request, callTimeoutMs);
    });
  }

  leaderEpochOf({ topicId, partition }: QueuePartition): number {
    return this.#options.brokers.image.partition(topicId as TopicId, partition)?.leaderEpoch ?? 0;
  }

  /** Tells every replica which records are needed. One that is unreachable learns it the next time. */
  async retain(place: QueuePartition, list: JobList): Promise<void> {
    const { localId, brokers } = this.#options;
    const { replicas = [] } = brokers.image.partition(place.topicId as TopicId, place.partition) ?? {};
    const request = { version: apiVersion, ...place, ...list };
    const tell = async (brokerId: BrokerId): Promise<unknown> =>
      brokerId === localId
        ? this.retainLocal(request)
        : await brokers.call(brokerId, QueuePeerService.method.retainJobs, request, callTimeoutMs);
    await Promise.all(replicas.map((brokerId) => tell(brokerId).catch(ignoreDomainError)));
  }

  retainLocal(list: QueuePartition & JobList): void {
    const { topicId, partition, leaderEpoch, onlyForSweep } = list;
    const replica = this.#options.partitions.find(topicId, partition);
    if (!replica?.config.isQueue || replica.state.leaderEpoch !== leaderEpoch) return;
    const runs = new UnfinishedRuns(list.runs);
    const endOffset = Math.min(runs.endOffset, replica.state.highWatermark);
    // A replica that is behind has yet to copy some of the finished jobs.
    const completeTimeMs = endOffset < runs.endOffset ? 0 : Number(list.completeTimeMs);
    replica.neededJobs = { runs, leaderEpoch, endOffset, completeTimeMs, onlyForSweep };
    if (!onlyForSweep) this.#options.compact();
  }

  /** Rejects like `read`. */
  async add(place: QueuePartition, batch: Uint8Array): Promise<void> {
    const { localId, brokers } = this.#options;
    const leaderId = brokers.leaderOf(place.topicId as TopicId, place.partition);
    if (leaderId === localId) return await this.addLocal(place, batch);
    await brokers.call(
      leaderId,
      QueuePeerService.method.addJob,
      { version: apiVersion, ...place, batch },
      callTimeoutMs,
    );
  }

  addLocal(place: QueuePartition, batch: Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      const command = {
        target: this.#targetOf(place),
        acks: ackLevel.all,
        customAckCount: 0,
        timeoutMs: callTimeoutMs,
        callMs: undefined,
        listener: 'internal',
      } as const;
      this.#options.producer.appendBatch(command, batch, (outcome) =>
        isDomainError(outcome) ? reject(outcome) : resolve(),
      );
    });
  }

  async readLocal(read: JobsRead, signals: readonly AbortSignal[]): Promise<ReadResult> {
    const { fetcher } = this.#options;
    const { topicId, offset, maxBytes, maxWaitMs = 0 } = read;
    const target = this.#targetOf(read);
    const context = {
      listener: 'internal',
      acceptedCodecs: noCodecs,
      isCommittedOnly: !read.uncommitted,
      holder: read,
      rights: Rights.unrestricted,
    } as const;
    const { offset: fetchOffset } = await fetcher.locate(target, { kind: 'offset', offset }, context);
    const params = { target, fetchOffset, maxBytes: 0, leaderEpoch: 0, topicId };
    const pass =
      maxBytes === 0 || fetchOffset < offset
        ? undefined
        : await fetcher.fetch([params], { maxBytes, minBytes: 1, maxWaitMs }, context, signals);
    const found = pass?.answers[0] ?? (await fetcher.read(params, 0, context, false));
    const batches = new Uint8Array(found.batches);
    pass?.claim.release();
    releaseAnswers([found]);
    if (found.error !== undefined) throw found.error;
    return { ...found, batches, free: () => void batches.buffer.transfer(0) };
  }

  /** Followers learn the new start in their own time. If the records reappear after a failover, they stay finished. */
  async trimLocal(place: QueuePartition, beforeOffset: number): Promise<void> {
    const { partitions, removableEnd } = this.#options;
    const replica = partitions.leading(this.#targetOf(place).topic, place.partition, 'internal');
    const log = replica.openLog();
    const before = Math.min(beforeOffset, replica.state.leader?.highWatermark ?? 0, removableEnd(replica));
    if (before <= log.startOffset) return;
    await log.advanceStartOffset(before as Offset);
    replica.onLogStartMoved();
  }

  #targetOf({ topicId, partition }: QueuePartition): TopicPartitionName {
    const topic = this.#options.brokers.image.topicById(topicId as TopicId);
    if (topic !== undefined && isQueue(topic)) return { topic: topic.name, partition };
    throw new DomainError('TOPIC_NOT_FOUND', `this broker knows no queue with the topic ID ${topicId.slice(0, 100)}`);
  }
}

/** Returns the jobs that the leader still has in memory, unless they need the fetcher to hide, decompress or refuse anything. */
function justAppended(replica: Replica, { offset, maxBytes }: JobsRead): ReadResult | undefined {
  const { log, state, startOffset: logStartOffset } = replica;
  if (log === undefined || !state.leader?.servable || replica.failure !== undefined) return undefined;
  const { highWatermark } = state.leader;
  const lastStableOffset = log.lastStableOffset(highWatermark);
  if (maxBytes === 0 || offset < logStartOffset || offset >= lastStableOffset) return undefined;
  const request = { from: offset as Offset, upTo: lastStableOffset as Offset, maxBytes, mustFit: false };
  const recent = readRecent(log, request, { isCommittedOnly: true });
  if (recent === undefined) return undefined;
  const isPlain = recent.aborted.length === 0 && !needsInflation(recent.bytes, noCodecs);
  const batches = isPlain ? new Uint8Array(recent.bytes) : undefined;
  recent.lease?.release();
  return batches && { batches, nextOffset: recent.nextOffset, logStartOffset, lastStableOffset, highWatermark };
}
