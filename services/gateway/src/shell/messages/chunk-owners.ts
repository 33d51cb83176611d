/**
 * Gives the chunks that a worker publishes the key and the subject of their job, by which an erasure finds them. A worker that uses
 * Work sends only the run's key. The job is looked up with the caller's rights, so the headers reveal nothing that it could not read.
 */
import { timestampMs } from '@bufbuild/protobuf/wkt';
import { QueueService } from '@fleetmq/gen/client/queue';
import { effectiveQueueConfig } from '@fleetmq/metadata';
import type { RecordHeader } from '@fleetmq/record';
import { rightsOf } from '@fleetmq/security/gate';
import {
  isDomainError,
  ownerHeadersOf,
  ownerKeyHeader,
  parseStreamKey,
  type StreamedJob,
  streamPrefixOf,
  toLatin1,
} from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import type { NewMessage, Publication, Receipt } from '../../domain/messages/publish.ts';
import { askCoordinator } from '../routing/coordinator-calls.ts';
import type { MessageContext } from './calls.ts';
import { type PublishDeps, publish } from './publish.ts';

/** The headers of this many jobs are kept, at up to about 2 kB each. */
const jobsMax = 4_096;
/** The headers may be what exceeds a limit, or what differs from a first attempt that was stored without them. */
const refusalsOfHeaders: readonly string[] = ['RECORD_TOO_LARGE', 'INVALID_REQUEST', 'DUPLICATE_REQUEST'];

export class ChunkOwners {
  readonly #deps: PublishDeps;
  /** By the job's key prefix. An unknown job has no headers. */
  readonly #headers = new LRUCache<string, readonly RecordHeader[]>({ max: jobsMax });

  constructor(deps: PublishDeps) {
    this.#deps = deps;
  }

  /** Only the first message is examined, unless that is a chunk. */
  publish(publication: Publication, context: MessageContext): Promise<Receipt[]> {
    const [first] = publication.messages;
    const hasChunks = first !== undefined && this.#jobOf(publication.topic, first, context) !== undefined;
    return hasChunks ? this.#publishChunks(publication, context) : publish(this.#deps, publication, context);
  }

  async #publishChunks(publication: Publication, context: MessageContext): Promise<Receipt[]> {
    const messages: NewMessage[] = [];
    for (const message of publication.messages) {
      const job = this.#jobOf(publication.topic, message, context);
      const owner = job === undefined ? [] : await this.#headersOf(job, context);
      const missing = owner.filter(({ key }) => !hasHeader(message, key));
      messages.push({ ...message, headers: [...message.headers, ...missing] });
    }
    try {
      return await publish(this.#deps, { ...publication, messages }, context);
    } catch (error) {
      if (!isDomainError(error) || !refusalsOfHeaders.includes(error.code)) throw error;
      return await publish(this.#deps, publication, context);
    }
  }

  /** Returns undefined unless the message is a chunk without an owner, and the caller may read its job. */
  #jobOf(topic: string, message: NewMessage, context: MessageContext): StreamedJob | undefined {
    const job = message.key && parseStreamKey(toLatin1(message.key));
    if (job === undefined || hasHeader(message, ownerKeyHeader)) return undefined;
    const queue = this.#deps.upstreams.image.topicByName(job.queue);
    const isChunk = queue !== undefined && effectiveQueueConfig(queue).streamTopic === topic;
    return isChunk && rightsOf(context).allows('READ', 'topic', job.queue) ? job : undefined;
  }

  async #headersOf(job: StreamedJob, context: MessageContext): Promise<readonly RecordHeader[]> {
    const prefix = streamPrefixOf(job);
    const headers = this.#headers.get(prefix) ?? (await this.#lookUp(job, context));
    this.#headers.set(prefix, headers);
    return headers;
  }

  /** A temporary failure fails the call, because its retry must store the same records to be recognized. */
  async #lookUp(
    { queue, partition, offset, addedAtMs }: StreamedJob,
    context: MessageContext,
  ): Promise<RecordHeader[]> {
    const request = { queue, job: { partition, offset: BigInt(offset) } };
    try {
      const { job } = await askCoordinator(this.#deps, QueueService.method.getJob, request, context);
      if (job?.record === undefined || job.addTime === undefined) return [];
      return timestampMs(job.addTime) === addedAtMs ? ownerHeadersOf(job.record) : [];
    } catch (error) {
      if (!isDomainError(error) || error.retriable || context.signal.aborted) throw error;
      return [];
    }
  }
}

function hasHeader({ headers }: NewMessage, name: string): boolean {
  return headers.some(({ key }) => key === name);
}
