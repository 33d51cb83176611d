/**
 * A small in-memory cluster for the client's tests. Its brokers and gateway listen on real sockets, share one state,
 * and follow the protocol. It enforces the rules that a client depends on (leaders, sequence numbers and the high
 * watermark), and lets a test inject faults.
 */
import { PassThrough } from 'node:stream';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { type Timestamp, timestampMs } from '@bufbuild/protobuf/wkt';
import {
  ConsumerService,
  type FetchPartitionResponse,
  FetchResponseSchema,
  type StartPosition,
  SubscribeRequestSchema,
} from '@fleetmq/gen/client/consumer';
import {
  ProduceBatchRequestSchema,
  ProduceBatchResponseSchema,
  type ProducePartitionResponse,
  ProduceRequestSchema,
  ProduceResponseSchema,
  ProducerService,
} from '@fleetmq/gen/client/producer';
import type { ErrorCode } from '@fleetmq/gen/common/errors';
import { type RecordBatch, RecordBatchSchema } from '@fleetmq/gen/common/types';
import { defaultBatchLimits, UnreadableFrameError, validateProduced } from '@fleetmq/record';
import { type RpcServer, rawBidi, rawServerStream, rawUnary, type ServiceRoutes, startRpcServer } from '@fleetmq/rpc';
import { DomainError, type ErrorName, errorNumber, isDomainError } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { FakeGroup } from './fake-group.ts';
import { adminRoutes, type FakeMetadata, metadataRoutes, mount } from './fake-metadata.ts';
import { appendTo, emptyPartition, type FakePartition, offsetOf, type PartitionId } from './fake-partition.ts';

export interface ProduceFault {
  /** Returns this error without writing the batch. */
  readonly refuse?: ErrorName;
  /** Writes the batch, and then returns this error. */
  readonly after?: ErrorName;
  /** Fails the whole call after the write. */
  readonly breakCall?: ErrorName;
  /** Delays handling the batch until this resolves. */
  readonly hold?: Promise<void>;
}

export interface FakeOptions {
  readonly brokers?: number;
  readonly topics?: Readonly<Record<string, number>>;
  readonly heartbeatMs?: number;
}

export class FakeCluster implements FakeMetadata, AsyncDisposable {
  readonly topics = new Map<string, FakePartition[]>();
  readonly #servers: RpcServer[] = [];
  readonly #listeners = new Set<() => void>();
  clusterId = 'fake';
  version = 1n;
  nextProducerId = 100n;
  /** The partition, producer and sequence number of each batch, in the order in which they were handled. */
  readonly seen: { topic: string; partition: number; producerId: bigint; sequence: number; records: number }[] = [];
  /** GetTopicMetadata calls. */
  looks = 0;
  /** ProduceBatch calls. */
  calls = 0;
  /** ProduceStreams that were opened. */
  streams = 0;
  /** The number of ProduceStreams that their producers ended cleanly rather than reset. */
  endedStreams = 0;
  onProduce: (topic: string, partition: number, sequence: number) => ProduceFault | undefined = () => undefined;
  /** These hooks choose the error, if any, that CommitTransaction and AbortTransaction return. */
  onCommit: () => ErrorName | undefined = () => undefined;
  onAbort: () => ErrorName | undefined = () => undefined;
  /** Called for each read of a subscribed partition. An error that it returns removes the partition from the stream. */
  onSubscribe: (topic: string, partition: number, offset: number) => ErrorName | undefined = () => undefined;
  /** A subscription ends after this many responses. */
  answersPerStream = Number.POSITIVE_INFINITY;
  readonly group = new FakeGroup(() =>
    [...this.topics].flatMap(([topic, made]) => made.map((_, partition) => ({ topic, partition }))),
  );
  /** Larger batches are rejected. */
  batchBytesMax: number = defaultBatchLimits.batchBytesMax;
  /** The maximum number of batches per partition in one response. */
  batchesPerAnswer = 4;
  subscriptions = 0;
  /** The number of subscriptions that are still open. */
  openSubscriptions = 0;

  static async start(options: FakeOptions = {}): Promise<FakeCluster> {
    const cluster = new FakeCluster();
    for (const [name, count] of Object.entries(options.topics ?? { t: 1 })) cluster.addTopic(name, count);
    for (let id = 0; id <= (options.brokers ?? 2); id++) {
      const listen = { host: '127.0.0.1', port: 0 };
      cluster.#servers.push(await startRpcServer({ listen, services: cluster.#routes(id), limits: {} }));
    }
    return cluster;
  }

  /** URL of the gateway. */
  get url(): string {
    return (this.#servers[0] as RpcServer).address.url;
  }

  get brokers(): FakeMetadata['brokers'] {
    return this.#servers.slice(1).map(({ address }) => address);
  }

  /** `host:port` of broker `id`, from 1. */
  broker(id: number): string {
    const { host, port } = (this.#servers[id] as RpcServer).address;
    return `${host}:${port}`;
  }

  addTopic(name: string, partitions: number): void {
    const brokers = Math.max(1, this.#servers.length - 1 || 2);
    const made = Array.from({ length: partitions }, (_, index) => emptyPartition((index % brokers) + 1));
    this.topics.set(name, made);
    this.version++;
  }

  partition(topic: string, partition = 0): FakePartition {
    const found = this.topics.get(topic)?.[partition];
    if (found === undefined) throw new DomainError('PARTITION_NOT_FOUND', `${topic}-${partition}`);
    return found;
  }

  moveLeader(topic: string, partition: number, leaderId: number): void {
    const moved = this.partition(topic, partition);
    moved.leaderId = leaderId;
    moved.leaderEpoch++;
    this.version++;
    this.#notify();
  }

  /** Wakes the subscriptions that are waiting for a change. */
  #notify(): void {
    for (const listener of this.#listeners) listener();
  }

  /** Starts an additional gateway, which the caller must close. */
  startGateway(limits: Parameters<typeof startRpcServer>[0]['limits'] = {}): Promise<RpcServer> {
    return startRpcServer({ listen: { host: '127.0.0.1', port: 0 }, services: this.#routes(0), limits });
  }

  async stopBroker(id: number): Promise<void> {
    await (this.#servers[id] as RpcServer).close({ drainMs: 0 });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.close({ drainMs: 0 })));
  }

  #routes(id: number): ServiceRoutes[] {
    const raw = [
      rawUnary(ProducerService.method.produceBatch, (request) => this.#produce(id, request)),
      rawBidi(ProducerService.method.produceStream, (requests) => this.#produceStream(id, requests)),
      rawServerStream(ConsumerService.method.subscribe, (request, { signal }) => this.#subscribe(id, request, signal)),
    ];
    const producer = mount(
      ProducerService,
      {
        initTransaction: ({ producerId, producerEpoch }: { producerId: bigint; producerEpoch: number }) =>
          producerId === 0n ? { producerId: this.nextProducerId++ } : { producerId, producerEpoch: producerEpoch + 1 },
        commitTransaction: nextEpochUnless(() => this.onCommit()),
        abortTransaction: nextEpochUnless(() => this.onAbort()),
      },
      raw.slice(0, 2),
    );
    const consumer = mount(
      ConsumerService,
      {
        ...this.group.methods,
        listOffsets: (request: { partitions: { topicPartition?: PartitionId; position?: StartPosition }[] }) => ({
          partitions: request.partitions.map(({ topicPartition, position }) =>
            this.#answerFor(id, topicPartition as PartitionId, (partition) => ({
              offset: BigInt(offsetOf(partition, position)),
            })),
          ),
        }),
        deleteRecords: (request: { partitions: { topicPartition?: PartitionId; beforeOffset: bigint }[] }) => ({
          partitions: request.partitions.map(({ topicPartition, beforeOffset }) =>
            this.#answerFor(id, topicPartition as PartitionId, (partition) => {
              partition.logStart = Math.max(partition.logStart, Number(beforeOffset));
              return { logStartOffset: BigInt(partition.logStart) };
            }),
          ),
        }),
      },
      raw.slice(2),
    );
    const services = [producer, consumer, metadataRoutes(this)];
    return id === 0 ? [...services, adminRoutes(this)] : services;
  }

  /** Returns the partition if this server is its leader or the gateway, and otherwise throws. */
  #led(id: number, { topic, partition }: PartitionId): FakePartition {
    const found = this.topics.get(topic);
    if (found === undefined) throw new DomainError('TOPIC_NOT_FOUND', `there is no topic ${topic}`);
    const led = this.partition(topic, partition);
    if (id === 0 || led.leaderId === id) return led;
    const hint = led.leaderId === 0 ? {} : { leaderHint: `${led.leaderId}@${this.broker(led.leaderId)}` };
    throw new DomainError('NOT_LEADER', `broker ${id} does not lead it`, hint);
  }

  #answerFor(id: number, place: PartitionId, answer: (partition: FakePartition) => object): object {
    try {
      return { topicPartition: place, ...answer(this.#led(id, place)) };
    } catch (error) {
      if (!isDomainError(error)) throw error;
      return { topicPartition: place, ...bodyOf(error) };
    }
  }

  async #produce(id: number, bytes: Uint8Array): Promise<Uint8Array> {
    this.calls++;
    const request = fromBinary(ProduceBatchRequestSchema, bytes);
    const partitions: Partial<ProducePartitionResponse>[] = [];
    let broken: ErrorName | undefined;
    for (const { topicPartition, batch } of request.partitions) {
      const answered = await this.#produceBatch(id, topicPartition as PartitionId, batch as RecordBatch);
      broken ??= answered.broken;
      partitions.push({ topicPartition: topicPartition as never, ...answered.result });
    }
    this.#notify();
    if (broken !== undefined) throw new DomainError(broken, 'fault');
    return toBinary(
      ProduceBatchResponseSchema,
      create(ProduceBatchResponseSchema, { partitions: partitions as never }),
    );
  }

  /** Responds in the order in which batches complete, which may differ from the order of the requests. */
  async *#produceStream(id: number, requests: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    this.streams++;
    const answers = new PassThrough({ objectMode: true });
    const take = async (bytes: Uint8Array): Promise<void> => {
      const { topicPartition, correlationId, records, producerId, producerEpoch, baseSequence } = fromBinary(
        ProduceRequestSchema,
        bytes,
      );
      const times = records.flatMap(({ timestamp }) => timestamp ?? []).sort((a, b) => timestampMs(a) - timestampMs(b));
      const batch = { records, recordCount: records.length, producerId, producerEpoch, baseSequence };
      const made = create(RecordBatchSchema, {
        magic: 1,
        ...batch,
        ...(times.length > 0 && { maxTimestamp: times.at(-1) as Timestamp }),
      });
      const { result, broken } = await this.#produceBatch(id, topicPartition as PartitionId, made);
      this.#notify();
      if (broken !== undefined) answers.destroy(new DomainError(broken, 'fault'));
      const { logAppendTimeMs: logAppendTime = 0n, ...rest } = result;
      answers.write(
        toBinary(
          ProduceResponseSchema,
          create(ProduceResponseSchema, { ...rest, logAppendTime, correlationId } as never),
        ),
      );
    };
    void (async () => {
      const taken: Promise<void>[] = [];
      for await (const bytes of requests) taken.push(take(bytes));
      this.endedStreams++;
      await Promise.all(taken);
      answers.end();
    })().catch((error: Error) => answers.destroy(error));
    yield* answers;
  }

  async #produceBatch(
    id: number,
    place: PartitionId,
    batch: RecordBatch,
  ): Promise<{ readonly result: Partial<ProducePartitionResponse>; readonly broken: ErrorName | undefined }> {
    const fault = this.onProduce(place.topic, place.partition, batch.baseSequence);
    await fault?.hold;
    try {
      if (fault?.refuse !== undefined) throw new DomainError(fault.refuse, 'fault');
      const offset = this.#append(this.#led(id, place), place, toBinary(RecordBatchSchema, batch));
      if (fault?.after !== undefined) throw new DomainError(fault.after, 'fault');
      return { result: { offset: BigInt(offset), logAppendTimeMs: 1000n }, broken: fault?.breakCall };
    } catch (error) {
      if (!isDomainError(error)) throw error;
      return { result: bodyOf(error), broken: undefined };
    }
  }

  #append(log: FakePartition, { topic, partition }: PartitionId, bytes: Uint8Array): number {
    const batch = validateProduced(bytes, { ...defaultBatchLimits, batchBytesMax: this.batchBytesMax }, nodeChecksum);
    const { producerId, baseSequence: sequence, recordCount: records } = batch;
    this.seen.push({ topic, partition, producerId, sequence, records });
    return appendTo(log, batch, bytes);
  }

  async *#subscribe(id: number, bytes: Uint8Array, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    this.subscriptions++;
    this.openSubscriptions++;
    signal.addEventListener('abort', () => this.openSubscriptions--, { once: true });
    const request = fromBinary(SubscribeRequestSchema, bytes);
    const names = request.partitions.map(({ topicPartition: place }) => `${place?.topic}-${place?.partition}`);
    if (new Set(names).size < names.length) throw new DomainError('INVALID_REQUEST', 'a partition is named twice');
    const open = new Map(
      request.partitions.map(({ topicPartition, start }) => [
        topicPartition as PartitionId,
        Number(start?.position.case === 'offset' ? start.position.value : 0n),
      ]),
    );
    const heartbeatMs = Number(request.heartbeatInterval?.nanos ?? 0) / 1e6 || 1000;
    for (let answers = 0; answers < this.answersPerStream && !signal.aborted; answers++) {
      const partitions: Partial<FetchPartitionResponse>[] = [];
      for (const [place, offset] of open) {
        const news = this.#read(id, place, offset);
        if (news === undefined) continue;
        partitions.push(news);
        if (news.errorCode) open.delete(place);
        else open.set(place, Number(news.nextOffset));
      }
      if (partitions.length === 0) await this.#change(heartbeatMs, signal);
      yield toBinary(FetchResponseSchema, create(FetchResponseSchema, { partitions: partitions as never }));
    }
  }

  #read(id: number, place: PartitionId, offset: number): Partial<FetchPartitionResponse> | undefined {
    const topicPartition = place as never;
    try {
      const fault = this.onSubscribe(place.topic, place.partition, offset);
      if (fault !== undefined) throw new DomainError(fault, 'fault');
      const log = this.#led(id, place);
      if (offset < log.logStart || offset > log.end) throw new DomainError('OFFSET_OUT_OF_RANGE', `${offset}`);
      const batches = log.batches.filter(({ end }) => end > offset).slice(0, this.batchesPerAnswer);
      if (batches.length === 0) return undefined;
      return {
        topicPartition,
        highWatermark: BigInt(log.end),
        logStartOffset: BigInt(log.logStart),
        nextOffset: BigInt(batches.at(-1)?.end ?? 0),
        batches: batches.map((batch) => fromBinary(RecordBatchSchema, batch.bytes)),
      };
    } catch (error) {
      if (!isDomainError(error)) throw error;
      const resumeOffset = BigInt(error instanceof UnreadableFrameError ? error.resumeOffset : 0);
      return { topicPartition, resumeOffset, ...bodyOf(error) };
    }
  }

  #change(timeoutMs: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        this.#listeners.delete(done);
        signal.removeEventListener('abort', done);
        resolve();
      };
      const timer = setTimeout(done, timeoutMs);
      this.#listeners.add(done);
      signal.addEventListener('abort', done, { once: true });
    });
  }
}

function bodyOf(error: DomainError): {
  errorCode: ErrorCode;
  errorMessage: string;
  leaderHint: string;
  retriable: boolean;
} {
  const { code, message, leaderHint = '', retriable } = error;
  return { errorCode: errorNumber(code) as ErrorCode, errorMessage: message, leaderHint, retriable };
}

/** Creates a handler for CommitTransaction or AbortTransaction. */
function nextEpochUnless(refusalOf: () => ErrorName | undefined) {
  return ({ producerId, producerEpoch }: { producerId: bigint; producerEpoch: number }) => {
    const refusal = refusalOf();
    if (refusal !== undefined) throw new DomainError(refusal, 'fault');
    return { producerId, producerEpoch: producerEpoch + 1 };
  };
}
