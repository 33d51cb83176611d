/**
 * Erases the output of the selected jobs, in every erasable topic that has some of the queue's. The leaders select chunks by their headers,
 * and return the jobs of those that name no owner, which are then looked up here. The status reports whatever that leaves.
 */
import { fromBinary } from '@bufbuild/protobuf';
import type { Job, Lookup } from '@fleetmq/coordinator';
import { type EraseChunksResponse, QueuePeerService } from '@fleetmq/gen/broker/queue';
import type { SearchedOffsets } from '@fleetmq/gen/client/erasure';
import { RecordSchema, type ErasureSelector as WireSelector } from '@fleetmq/gen/common/types';
import { effectiveTopicConfig, type TopicImage } from '@fleetmq/metadata';
import { DomainError, parseStreamKey, type StreamedJob, streamPrefixOf } from '@fleetmq/shared';
import { type ErasureSelector, selectsRecord } from '../../domain/erasure-selector.ts';
import { selectsOwner } from '../../domain/job-keys.ts';
import { searchedOffsetsToProto } from '../../wire/erasure.ts';
import type { ErasureCursor } from '../../wire/queue-erasure.ts';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import { findStreamTopics } from '../streams/stream-topics.ts';
import type { QueueRunner } from './queue-runner.ts';

export interface ChunkErasureRequest {
  readonly selector: ErasureSelector;
  /** The same selector, for the leaders. */
  readonly wireSelector: WireSelector | undefined;
  readonly validateOnly: boolean;
  readonly brokers: BrokerCalls;
}

type Offsets = Pick<SearchedOffsets, 'fromOffset' | 'toOffset'>;

const callTimeoutMs = 30_000;

/** Serves one pass over the stream topics, within one call of EraseJobs. */
export class ChunkErasure {
  count = 0;
  readonly #runner: QueueRunner;
  readonly #request: ChunkErasureRequest;
  readonly #cursor: ErasureCursor;
  #topics: TopicImage[] | undefined;

  constructor(runner: QueueRunner, request: ChunkErasureRequest, cursor: ErasureCursor) {
    this.#runner = runner;
    this.#request = request;
    this.#cursor = cursor;
  }

  /** Moves the cursor by one step. Returns false once the pass is complete. */
  async advance(): Promise<boolean> {
    const cursor = this.#cursor;
    this.#topics ??= await this.#findTopics();
    if (this.#topics === undefined) return true;
    const topic = this.#topics.find((each) => rankOf(each) >= cursor.streamRank);
    if (topic === undefined) {
      this.#topics = undefined;
      return false;
    }
    if (rankOf(topic) > cursor.streamRank) this.#moveTo(rankOf(topic), 0);
    if (cursor.partition < topic.partitionCount) await this.#search(topic);
    else this.#moveTo(cursor.streamRank + 1, 0);
    return true;
  }

  /** Returns undefined while the brokers are still reading. */
  async #findTopics(): Promise<TopicImage[] | undefined> {
    const { brokers } = this.#request;
    const { image } = brokers;
    const queue = image.topicByName(this.#runner.topic.name) ?? this.#runner.topic;
    const { found, isReading, unreported } = await findStreamTopics(brokers, queue).catch((cause: unknown) =>
      Promise.reject(failureIn('the stream topics', cause)),
    );
    if (isReading) return undefined;
    const topics = new Set([...found.map(({ topic }) => topic), ...(unreported === undefined ? [] : [unreported])]);
    const erasable = [...topics].filter((topic) => effectiveTopicConfig(topic, image.cluster, 1).isErasable);
    return erasable.sort((left, right) => rankOf(left) - rankOf(right));
  }

  async #search(topic: TopicImage): Promise<void> {
    const cursor = this.#cursor;
    const { position: fromOffset, endOffset: toOffset } = cursor;
    const offsets = toOffset === 0 ? undefined : searchedOffsetsToProto({ fromOffset, toOffset });
    const response = await this.#call(topic, offsets, undefined);
    if (response.hasUnreadable) cursor.unsearchedCount++;
    const { remaining, unownedKeys } = response;
    const jobs = await this.#selectJobs(unownedKeys.flatMap((key) => parseStreamKey(key) ?? []));
    let searched = offsets && { ...offsets, toOffset: remaining?.fromOffset ?? offsets.toOffset };
    while (jobs.length > 0 && searched !== undefined) searched = (await this.#call(topic, searched, jobs)).remaining;
    if (remaining === undefined) return this.#moveTo(cursor.streamRank, cursor.partition + 1);
    cursor.position = Number(remaining.fromOffset);
    cursor.endOffset = Number(remaining.toOffset);
  }

  /** Without `jobs`, the selector applies. */
  async #call(
    { name: topic, topicId }: TopicImage,
    offsets: Offsets | undefined,
    jobs: string[] | undefined,
  ): Promise<EraseChunksResponse> {
    const { brokers, wireSelector, validateOnly } = this.#request;
    const { partition } = this.#cursor;
    const target = { topicPartition: { topic, partition }, topicId, queue: this.#runner.topic.name };
    const selection = jobs === undefined ? { selector: wireSelector } : { jobs };
    const request = { ...target, ...selection, offsets, validateOnly };
    const response = await brokers
      .call(brokers.leaderOf(topicId, partition), QueuePeerService.method.eraseChunks, request, callTimeoutMs)
      .catch((cause: unknown) => Promise.reject(failureIn(`the stream topic ${topic}`, cause)));
    this.count += response.count;
    return response;
  }

  /** Returns the key prefixes of those that the selector selects. */
  async #selectJobs(jobs: readonly StreamedJob[]): Promise<string[]> {
    const runner = this.#runner;
    const selected: string[] = [];
    for (const streamed of jobs) {
      const decide = async ({ fate, job, result }: Lookup): Promise<boolean | undefined> => {
        const known = result ?? job;
        // Another job had this position before the queue was created again.
        if (known?.addedMs !== streamed.addedAtMs) return false;
        if (fate.kind === 'unfinished' || fate.kind === 'dead') return await this.#selectsByRecord(fate.at);
        // An erased job has lost its key, but its worker may write until the lease ends.
        if (job?.lease !== undefined) return await this.#selectsByRecord(job);
        return selectsOwner(this.#request.selector, known);
      };
      if (await runner.pager.run(runner.queue.operations.lookup(streamed, runner.moment()).andThen(decide)))
        selected.push(streamPrefixOf(streamed));
    }
    return selected;
  }

  async #selectsByRecord(job: Job): Promise<boolean> {
    const record = await this.#runner.readers[job.partition]?.recordOf(job);
    if (record === undefined) return false;
    const { key, headers } = fromBinary(RecordSchema, record);
    return selectsRecord(this.#request.selector, { key, headers });
  }

  #moveTo(streamRank: number, partition: number): void {
    Object.assign(this.#cursor, { streamRank, partition, position: 0, endOffset: 0 });
  }
}

/** A cursor has only numbers, and must stay valid while other topics come and go. The end of an ID is random. */
function rankOf({ topicId }: TopicImage): number {
  return Number.parseInt(topicId.slice(-12), 16);
}

/** The caller retries, and must not take a leader's hint for the way to the coordinator. */
function failureIn(place: string, cause: unknown): unknown {
  if (!(cause instanceof DomainError)) return cause;
  return new DomainError('NOT_AVAILABLE', `${place} cannot be searched: ${cause.message}`, { cause });
}
