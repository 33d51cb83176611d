/**
 * Sends requests to their servers and reports the result of each batch. Small requests go as unbatched records on the
 * server's ProduceStream, and all others unchanged in a ProduceBatch call. It only chooses between the two, and never
 * retries.
 */

import { ProducerService } from '@fleetmq/gen/client/producer';
import { BusyMap, DomainError, formatTopicPartition } from '@fleetmq/shared';
import type { Channel, RawMessage, StreamingChannel } from '../rpc/channel.ts';
import { asRetriable, checkBody, errorOfResult, isDenied, toClientError } from '../rpc/errors.ts';
import type { Acks } from './acks.ts';
import type { BatchPosition, ProducerBatch } from './batch.ts';
import type { ProducerPorts } from './deps.ts';
import type { PartitionQueue } from './partition-queue.ts';
import { ProduceStream } from './stream.ts';
import type { CallTrace } from './tracing-hooks.ts';
import type { WindowEntry } from './window.ts';
import {
  type BatchResult,
  decodeProduceBatchResponse,
  encodeProduce,
  encodeProduceBatch,
  type LoosePart,
  type ProduceHead,
} from './wire.ts';

/** One batch of a request. It is a class for the same reason as `WindowEntry`. */
export class Part {
  readonly queue: PartitionQueue;
  readonly entry: WindowEntry<ProducerBatch>;

  constructor(queue: PartitionQueue, entry: WindowEntry<ProducerBatch>) {
    this.queue = queue;
    this.entry = entry;
  }
}

export interface CarriedRequest {
  readonly channel: Channel;
  readonly parts: readonly Part[];
  readonly bytes: number;
  /** Aborts the request if it is a unary call. */
  readonly signal: AbortSignal;
}

export interface RequestDispatcherOptions {
  readonly ports: Pick<ProducerPorts, 'clock' | 'gatewayClock' | 'timers' | 'tracing' | 'denials'>;
  readonly clientId: string;
  readonly transactionalId: string | undefined;
  readonly acks: Acks;
  readonly requestTimeoutMs: number;
  /** Ends the streams. */
  readonly closing: AbortSignal;
  /** Either this or `onFailed` is called once for each part. */
  readonly onWritten: (part: Part, place: BatchPosition) => void;
  readonly onFailed: (part: Part, error: DomainError, request: CarriedRequest) => void;
  /** Called after every part of a request has been reported. */
  readonly onEnd: (request: CarriedRequest) => void;
}

const { produceBatch: produceBatchMethod, produceStream: produceStreamMethod } = ProducerService.method;
/** Requests within these limits use the stream. For larger ones, a unary call adds little and avoids copying. */
const looseBytesMax = 16 * 1024;
const loosePartsMax = 8;
/** How long the client waits for a response beyond the server's own timeout. */
const answerMarginMs = 2000;

export class RequestDispatcher {
  readonly #options: RequestDispatcherOptions;
  readonly #streams = new Map<Channel, ProduceStream>();
  /** The number of unary calls in flight that carry a batch of each queue. */
  readonly #openCalls = new BusyMap<PartitionQueue, number>();

  constructor(options: RequestDispatcherOptions) {
    this.#options = options;
  }

  carry(request: CarriedRequest): void {
    const loose = this.#looseParts(request);
    void (loose === undefined ? this.#call(request) : this.#stream(request, loose));
  }

  /** Returns the parts as unbatched records for the stream, in order, or undefined if they need a unary call. */
  #looseParts({ channel, parts, bytes }: CarriedRequest): LoosePart[] | undefined {
    if (channel.rawBidi === undefined || bytes > looseBytesMax || parts.length > loosePartsMax) return undefined;
    if (!this.#streamTo(channel as StreamingChannel).prepare()) return undefined;
    // A single message lets the server check all its partitions against the transaction in one request.
    if (this.#options.transactionalId !== undefined && parts.length > 1) return undefined;
    const loose: LoosePart[] = [];
    for (const { queue, entry } of parts) {
      // This batch could overtake the one in the unary call, and would then be rejected as out of sequence.
      if (this.#openCalls.has(queue)) return undefined;
      const records = entry.batch.loose();
      if (records === undefined) return undefined;
      const { topic, partition } = queue;
      const { identity, baseSequence } = entry;
      const hasDefaultTimes = this.#hasDefaultTimes(entry.batch);
      loose.push({ topic, partition, records, identity, baseSequence, hasDefaultTimes });
    }
    return loose;
  }

  /** A caller that has supplied its own clock has chosen its times. */
  #hasDefaultTimes(batch: ProducerBatch): boolean {
    return batch.hasDefaultTimes && this.#options.ports.gatewayClock !== undefined;
  }

  async #stream(request: CarriedRequest, loose: readonly LoosePart[]): Promise<void> {
    const stream = this.#streamTo(request.channel as StreamingChannel);
    const head = this.#headOf(request);
    const leftMs = this.#leftMs(request);
    const mark = this.#options.ports.denials?.mark();
    await Promise.all(
      request.parts.map(async (part, index) => {
        const trace = this.#options.ports.tracing?.startProduce(produceStreamMethod, request.channel, [
          part.entry.batch,
        ]);
        const encode = (correlationId: number): RawMessage =>
          encodeProduce(head, loose[index] as LoosePart, correlationId, trace?.headers);
        try {
          const answer = await stream.send(encode, head.timeoutMs + answerMarginMs, leftMs + answerMarginMs);
          const isRenewed = isDenied(answer) && (await this.#renew(request, [part], mark));
          this.#settle(request, part, answer, trace, isRenewed);
        } catch (thrown) {
          trace?.fail(thrown);
          const error = toClientError(thrown);
          const isRenewed =
            error.code === 'UNAUTHORIZED' && !error.retriable && (await this.#renew(request, [part], mark));
          this.#options.onFailed(part, isRenewed ? asRetriable(error) : error, request);
        }
        trace?.end();
      }),
    );
    this.#options.onEnd(request);
  }

  async #call(request: CarriedRequest): Promise<void> {
    const { channel, parts, signal } = request;
    const head = this.#headOf(request);
    const message = encodeProduceBatch(
      head,
      parts.map(({ queue, entry }) => ({
        topic: queue.topic,
        partition: queue.partition,
        batch: entry.batch.wire(entry),
        hasDefaultTimes: this.#hasDefaultTimes(entry.batch),
      })),
    );
    this.#countCalls(parts, 1);
    const mark = this.#options.ports.denials?.mark();
    const trace = this.#options.ports.tracing?.startProduce(
      produceBatchMethod,
      channel,
      parts.map(({ entry }) => entry.batch),
    );
    try {
      const call = { timeoutMs: head.timeoutMs + answerMarginMs, signal, trace: trace?.headers };
      const response = decodeProduceBatchResponse(await channel.rawUnary(produceBatchMethod, message, call));
      checkBody(response, `produce at ${channel.address}`);
      const denied = parts.filter((_, index) => isDenied(response.partitions[index] ?? {}));
      const isRenewed = denied.length > 0 && (await this.#renew(request, denied, mark));
      parts.forEach((part, index) => {
        const result = response.partitions[index];
        if (result !== undefined) this.#settle(request, part, result, trace, isRenewed);
        else this.#options.onFailed(part, leftOut(part, channel), request);
      });
    } catch (thrown) {
      const isAbandoned = signal.aborted && !this.#options.closing.aborted;
      const error = toClientError(isAbandoned ? signal.reason : thrown);
      trace?.fail(error);
      for (const part of parts) this.#options.onFailed(part, error, request);
    }
    trace?.end();
    this.#countCalls(parts, -1);
    this.#options.onEnd(request);
  }

  /** Resolves with whether there is a new token for those of the denied parts that have not been retried with one. */
  async #renew(request: CarriedRequest, denied: readonly Part[], mark = 0): Promise<boolean> {
    const { ports, closing: signal } = this.#options;
    if (ports.denials === undefined || denied.every(wasDenied)) return false;
    return await ports.denials.renew(mark, { timeoutMs: this.#leftMs(request), signal });
  }

  #settle(
    request: CarriedRequest,
    part: Part,
    result: BatchResult,
    trace: CallTrace | undefined,
    isRenewed: boolean,
  ): void {
    const { onFailed, onWritten, ports } = this.#options;
    if (result.errorCode === 0) {
      if (wasDenied(part)) ports.denials?.noteAllowed?.();
      onWritten(part, { baseOffset: Number(result.offset), timestampMs: Number(result.logAppendTimeMs) });
      return;
    }
    const mayRetry = isRenewed && isDenied(result) && !wasDenied(part);
    const error = errorOfResult(mayRetry ? { ...result, retriable: true } : result, nameOf(part)) as DomainError;
    trace?.fail(error);
    onFailed(part, error, request);
  }

  #headOf(request: CarriedRequest): ProduceHead {
    const { clientId, transactionalId, acks, requestTimeoutMs } = this.#options;
    return { clientId, transactionalId, acks, timeoutMs: Math.min(requestTimeoutMs, this.#leftMs(request)) };
  }

  /** The time until the last of the request's delivery timeouts. */
  #leftMs({ parts }: CarriedRequest): number {
    const deadlineMs = Math.max(...parts.map(({ entry }) => entry.batch.deadlineMs));
    return Math.max(1, deadlineMs - this.#options.ports.clock.monotonicMs());
  }

  #streamTo(channel: StreamingChannel): ProduceStream {
    const known = this.#streams.get(channel);
    if (known !== undefined) return known;
    const { ports, closing } = this.#options;
    const stream = new ProduceStream(channel, ports, closing);
    this.#streams.set(channel, stream);
    return stream;
  }

  #countCalls(parts: readonly Part[], step: 1 | -1): void {
    for (const { queue } of parts) {
      const count = (this.#openCalls.get(queue) ?? 0) + step;
      if (count > 0) this.#openCalls.set(queue, count);
      else this.#openCalls.delete(queue);
    }
  }
}

function wasDenied({ entry }: Part): boolean {
  return entry.lastError?.code === 'UNAUTHORIZED';
}

function nameOf({ queue }: Part): string {
  return formatTopicPartition(queue.topic, queue.partition);
}

function leftOut(part: Part, { address }: Channel): DomainError {
  return new DomainError('UNKNOWN_ERROR', `${address} left out the result of ${nameOf(part)}`);
}
