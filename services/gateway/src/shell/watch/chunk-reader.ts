/**
 * Reads the chunks of one job from its queue's stream topic. The caller must have been allowed to read the job.
 *
 * A worker reports a job's outcome only after its chunks are stored, so reading to the topic's end after that gets them all.
 */

import { timestampMs } from '@bufbuild/protobuf/wkt';
import type { Job } from '@fleetmq/gen/client/queue';
import { effectiveQueueConfig, type TopicImage } from '@fleetmq/metadata';
import { chunkIndexHeader, DomainError, streamPrefixOf, toLatin1, topicReplaced, whenAborted } from '@fleetmq/shared';
import { refOf } from '../../domain/messages/work.ts';
import type { ChunkOrder, StreamRecord } from '../../domain/watch/chunk-order.ts';
import type { ChunkCursor } from '../../domain/watch/feeds.ts';
import { encodeChunkCursor } from '../../wire/watch/cursors.ts';
import { type PlacedMessage, sizeOfAll } from '../../wire/watch/placed-message.ts';
import { encodeDetails } from '../../wire/watch/responses.ts';
import type { Sending } from '../feeds/merged-stream.ts';
import { findEnds, findRanges, logsOf } from '../follow/log-reads.ts';
import { ownKeyRead } from '../keys/key-calls.ts';
import { findTopic } from '../messages/calls.ts';
import type { FeedCall, SendUpdate } from './feed-call.ts';
import { followKeys, type Step } from './follow-keys.ts';

/** A fast model's tokens are sent in batches, 20 times a second. */
const gapMs = 50;

export class ChunkReader {
  readonly #call: FeedCall;
  readonly #queue: TopicImage;
  readonly #job: ChunkCursor['job'];
  readonly #order: ChunkOrder;
  readonly #send: SendUpdate;
  readonly #prefix: string;
  #topicId = '';
  #offsets: number[] = [];
  #sentCursor = '';

  constructor(
    call: FeedCall,
    queue: TopicImage,
    { partition, offset, addTime }: Job,
    order: ChunkOrder,
    send: SendUpdate,
  ) {
    this.#call = call;
    this.#queue = queue;
    this.#job = { partition, offset: Number(offset) };
    this.#order = order;
    this.#send = send;
    this.#prefix = streamPrefixOf({ ...this.#job, queue: queue.name, addedAtMs: addTime ? timestampMs(addTime) : 0 });
  }

  /** Sends the chunks until the job has ended, and returns the result of `awaitEnd`. */
  async read<End>(from: ChunkCursor | undefined, awaitEnd: () => Promise<End>): Promise<End> {
    const { context } = this.#call;
    const isSameJob = from !== undefined && refOf(from.job) === refOf(this.#job);
    await this.#start(isSameJob ? from.position : undefined);
    const running = new AbortController();
    const stop = (): void => running.abort('ended');
    const stopListening = whenAborted(context.signal, stop);
    const end = awaitEnd();
    void end.then(stop, stop).then(stopListening);
    await this.#follow(running.signal);
    const outcome = await end;
    await this.#readToEnd();
    await this.#closeGap();
    return outcome;
  }

  async #readToEnd(): Promise<void> {
    const { node, context, limited } = this.#call;
    const topic = await this.#findTopic();
    await this.#follow(context.signal, await limited(({ signal }) => findEnds(node.upstreams, topic, signal)));
  }

  /** A chunk that arrived too early was passed over. Reading again needs no buffer, and ends once it finds nothing new. */
  async #closeGap(): Promise<void> {
    const order = this.#order;
    while (order.hasGap) {
      const { count } = order;
      await this.#start({ topicId: this.#topicId, offsets: [] });
      await this.#readToEnd();
      // An aborted reading is incomplete.
      this.#call.context.signal.throwIfAborted();
      order.endRereading();
      if (order.count === count) return;
    }
  }

  async #start(position: ChunkCursor['position'] | undefined): Promise<void> {
    const { node, limited } = this.#call;
    this.#topicId = position?.topicId ?? '';
    const topic = await this.#findTopic();
    const ranges = await limited(({ signal }) => findRanges(node.upstreams, logsOf(topic), signal));
    this.#topicId = topic.topicId;
    // If retention has deleted any of this job's chunks, their numbers show that.
    this.#offsets = ranges.map(({ start }, partition) => Math.max(start, position?.offsets[partition] ?? 0));
  }

  async #follow(signal: AbortSignal, ends?: readonly number[]): Promise<void> {
    const { node, account } = this.#call;
    const selection = { keys: new Set<string>(), prefixes: [this.#prefix] };
    const admit = async () => ownKeyRead(await this.#findTopic(), selection, signal, account);
    const following = { admit, offsets: this.#offsets, ...(ends ? { ends } : { gapMs }) };
    await followKeys(node, following, (step) => this.#take(step));
  }

  #take({ messages, warnings }: Step): Sending {
    const { isReset, chunks: taken } = this.#order.take(messages.map((message) => this.#recordOf(message)));
    const chunks = taken.map(({ message }) => message);
    const { run, count, hasGap } = this.#order;
    const position = { topicId: this.#topicId, offsets: this.#offsets };
    const cursor = encodeChunkCursor({ job: this.#job, run, count, hasGap, position });
    const details = isReset || warnings.length > 0 ? encodeDetails({ reset: isReset, warnings }) : undefined;
    const isChanged = cursor !== this.#sentCursor || details !== undefined;
    this.#sentCursor = cursor;
    // The chunks of other runs, and those that are read again, are not sent.
    if (chunks.length < messages.length) this.#call.account.charge(sizeOfAll(messages) - sizeOfAll(chunks));
    const isNews = isReset || chunks.length > 0;
    return isChanged ? this.#send({ cursor, messages: chunks, details, isNews }) : undefined;
  }

  #recordOf(message: PlacedMessage): StreamRecord & { readonly message: PlacedMessage } {
    const { key, value, headers } = message.record;
    const run = key === undefined ? 0 : Number(toLatin1(key.subarray(this.#prefix.length)));
    const index = headers.findLast((header) => header.key === chunkIndexHeader)?.value;
    const isValid = Number.isSafeInteger(run) && run > 0;
    return {
      message,
      run: isValid ? run : -1,
      isChunk: value !== undefined,
      index: index && Number(toLatin1(index)),
    };
  }

  async #findTopic(): Promise<TopicImage> {
    const { upstreams } = this.#call.node;
    const name = effectiveQueueConfig(this.#queue).streamTopic;
    if (!name) {
      const text = `the queue ${this.#queue.name} has no stream: create a topic, and name it in the queue's streamTopic`;
      throw new DomainError('INVALID_CONFIG', text);
    }
    const topic = await findTopic(upstreams, name);
    if (this.#topicId !== '' && topic.topicId !== this.#topicId) throw topicReplaced(name);
    return topic;
  }
}
