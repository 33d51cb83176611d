/**
 * A fake broker with real sockets and raw handlers, reached through a cable that can be cut. All brokers share the same
 * logs, so a leader change needs no replication. The broker's view of its leadership can be older or newer than the
 * gateway's.
 */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  ConsumerService,
  DeleteRecordsRequestSchema,
  DeleteRecordsResponseSchema,
  FetchRequestSchema,
  FetchResponseSchema,
  ListOffsetsRequestSchema,
  ListOffsetsResponseSchema,
  OffsetBoundary,
  SubscribeRequestSchema,
} from '@fleetmq/gen/client/consumer';
import {
  InitTransactionResponseSchema,
  ProduceBatchRequestSchema,
  ProduceBatchResponseSchema,
  ProduceRequestSchema,
  ProduceResponseSchema,
  ProducerService,
} from '@fleetmq/gen/client/producer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { encodeCursor } from '@fleetmq/metadata';
import { type RawContext, type RpcServer, type ServiceRoutes, serviceRoutes, startRpcServer } from '@fleetmq/rpc';
import { DomainError, type TopicId } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { Cable } from './cable.ts';
import type { FakeLogs, PartitionId } from './fake-logs.ts';

const placeOf = (place: PartitionId | undefined): PartitionId => place ?? { topic: '', partition: 0 };

export interface SeenCall {
  readonly method: string;
  readonly context: RawContext;
  readonly deadlineMs: number | undefined;
}

export class FakeBroker {
  readonly brokerId: number;
  readonly cable = new Cable();
  readonly calls: SeenCall[] = [];
  readonly #logs: FakeLogs;
  #server: RpcServer | undefined;
  #port = 0;
  /** Runs after an append and before its response. */
  afterAppend: () => void | Promise<void> = () => undefined;
  /** Runs at the start of each call. If it throws, the call fails with that error. */
  before: (method: string) => void | Promise<void> = () => undefined;
  /** Handles the consumer group calls and ListTransactions. */
  onGroupCall: (method: string, request: Uint8Array) => Uint8Array = () => new Uint8Array(0);
  /** The number of messages with results that were sent on subscriptions. */
  pushed = 0;
  /** The number of requests received on produce streams. */
  streamed = 0;

  constructor(brokerId: number, logs: FakeLogs) {
    this.brokerId = brokerId;
    this.#logs = logs;
  }

  get port(): number {
    return this.#port;
  }

  async open(): Promise<void> {
    this.#server = await startRpcServer({
      listen: { host: '127.0.0.1', port: 0 },
      services: [this.#producer(), this.#consumer()],
      limits: { readMaxBytes: 16 * 1024 * 1024, writeMaxBytes: 16 * 1024 * 1024 },
    });
    this.#port = await this.cable.open(this.#server.address.port);
  }

  async close(): Promise<void> {
    this.cable.close();
    await this.#server?.close({ drainMs: 0 });
  }

  async #enter(context: RawContext): Promise<void> {
    this.calls.push({ method: context.method.name, context, deadlineMs: context.deadlineMs });
    await this.before(context.method.name);
  }

  #refusal(place: PartitionId): { errorCode: ErrorCode; errorMessage: string; leaderHint: string } | undefined {
    if (this.#logs.leaderOf(place) === this.brokerId) return undefined;
    return { errorCode: ErrorCode.NOT_LEADER, errorMessage: 'not the leader', leaderHint: '9@internal:1' };
  }

  #producer(): ServiceRoutes {
    return serviceRoutes(
      ProducerService,
      {
        produce: async (bytes: Uint8Array, context: RawContext) => {
          await this.#enter(context);
          return this.#produce(bytes);
        },
        produceStream: (requests: AsyncIterable<Uint8Array>, context: RawContext) =>
          this.#produceStream(requests, context),
        produceBatch: async (bytes: Uint8Array, context: RawContext) => {
          await this.#enter(context);
          const request = fromBinary(ProduceBatchRequestSchema, bytes);
          const partitions = request.partitions.map(({ topicPartition, batch }) => {
            const place = placeOf(topicPartition);
            const refusal = this.#refusal(place);
            if (refusal !== undefined) return { topicPartition: place, ...refusal };
            const offset = this.#logs.append(place, batch?.records ?? [], identityOf(batch));
            return { topicPartition: place, offset: BigInt(offset), leaderId: String(this.brokerId) };
          });
          await this.afterAppend();
          return toBinary(ProduceBatchResponseSchema, create(ProduceBatchResponseSchema, { partitions }));
        },
        // An AppendRequest can be read as a ProduceRequest, which ignores its condition.
        append: async (bytes: Uint8Array, context: RawContext) => {
          await this.#enter(context);
          return this.#produce(bytes);
        },
        initTransaction: async (_: Uint8Array, context: RawContext) => {
          await this.#enter(context);
          const producerId = this.#logs.nextProducerId++;
          return toBinary(InitTransactionResponseSchema, create(InitTransactionResponseSchema, { producerId }));
        },
        listTransactions: async (bytes: Uint8Array, context: RawContext) => {
          await this.#enter(context);
          return this.onGroupCall(context.method.name, bytes);
        },
      },
      Object.fromEntries(
        ['commitTransaction', 'abortTransaction', 'describeTransaction', 'forceAbortTransaction'].map((name) => [
          name,
          notThere,
        ]),
      ) as never,
    );
  }

  async #produce(bytes: Uint8Array): Promise<Uint8Array> {
    const request = fromBinary(ProduceRequestSchema, bytes);
    const place = placeOf(request.topicPartition);
    const { correlationId } = request;
    const refusal = this.#refusal(place);
    if (refusal !== undefined) {
      return toBinary(ProduceResponseSchema, create(ProduceResponseSchema, { ...refusal, correlationId }));
    }
    const offset = this.#logs.append(place, request.records, identityOf(request));
    await this.afterAppend();
    const answer = { offset: BigInt(offset), leaderId: String(this.brokerId), correlationId };
    return toBinary(ProduceResponseSchema, create(ProduceResponseSchema, answer));
  }

  /** Reads every request as it arrives, then appends and responds in order, as fast as the hooks allow. */
  async *#produceStream(requests: AsyncIterable<Uint8Array>, context: RawContext): AsyncGenerator<Uint8Array> {
    this.calls.push({ method: context.method.name, context, deadlineMs: context.deadlineMs });
    const answers: Promise<Uint8Array>[] = [];
    let last: Promise<unknown> = Promise.resolve();
    let arrived = Promise.withResolvers<boolean>();
    const reading = (async () => {
      for await (const request of requests) {
        this.streamed++;
        const answer = last.then(() => this.before('ProduceStream')).then(() => this.#produce(request));
        answer.catch(() => undefined);
        last = answer;
        answers.push(answer);
        arrived.resolve(true);
      }
    })().finally(() => arrived.resolve(false));
    reading.catch(() => undefined);
    for (;;) {
      const answer = answers.shift();
      if (answer !== undefined) yield await answer;
      else if (await arrived.promise) arrived = Promise.withResolvers();
      else return;
    }
  }

  #consumer(): ServiceRoutes {
    const groupCall = async (bytes: Uint8Array, context: RawContext): Promise<Uint8Array> => {
      await this.#enter(context);
      return this.onGroupCall(context.method.name, bytes);
    };
    return serviceRoutes(
      ConsumerService,
      {
        fetch: async (bytes: Uint8Array, context: RawContext) => {
          await this.#enter(context);
          const request = fromBinary(FetchRequestSchema, bytes);
          const waitMs = Number(request.maxWait?.seconds ?? 0n) * 1_000 + (request.maxWait?.nanos ?? 0) / 1e6;
          const endAtMs = performance.now() + waitMs;
          for (;;) {
            const partitions = request.partitions.map(({ topicPartition, fetchOffset }) =>
              this.#read(placeOf(topicPartition), Number(fetchOffset)),
            );
            const leftMs = endAtMs - performance.now();
            if (leftMs <= 0 || partitions.some(({ batches, errorCode }) => batches.length > 0 || errorCode !== 0)) {
              return toBinary(FetchResponseSchema, create(FetchResponseSchema, { partitions }));
            }
            await this.#logs.grown(leftMs, context.signal);
            context.signal.throwIfAborted();
          }
        },
        subscribe: (bytes: Uint8Array, context: RawContext) => this.#subscribe(bytes, context),
        listOffsets: async (bytes: Uint8Array, context: RawContext) => {
          await this.#enter(context);
          const partitions = takeable(fromBinary(ListOffsetsRequestSchema, bytes).partitions).map(
            ({ topicPartition, position }) => {
              const place = placeOf(topicPartition);
              const isEnd = position?.position.case !== undefined && position.position.value !== 1;
              const end = BigInt(isEnd ? this.#logs.end(place) : this.#logs.start(place));
              const offset = position?.position.case === 'offset' ? position.position.value : end;
              return { topicPartition: place, ...(this.#refusal(place) ?? { offset }) };
            },
          );
          return toBinary(ListOffsetsResponseSchema, create(ListOffsetsResponseSchema, { partitions }));
        },
        deleteRecords: async (bytes: Uint8Array, context: RawContext) => {
          await this.#enter(context);
          const partitions = fromBinary(DeleteRecordsRequestSchema, bytes).partitions.map((each) => {
            const place = placeOf(each.topicPartition);
            const refusal = this.#refusal(place);
            if (refusal === undefined) this.#logs.setStart(place, Number(each.beforeOffset));
            return { topicPartition: place, ...(refusal ?? { logStartOffset: each.beforeOffset }) };
          });
          return toBinary(DeleteRecordsResponseSchema, create(DeleteRecordsResponseSchema, { partitions }));
        },
        joinGroup: groupCall,
        leaveGroup: groupCall,
        deleteGroup: groupCall,
        removeMember: groupCall,
        deleteOffsets: groupCall,
        groupHeartbeat: groupCall,
        fetchOffsets: groupCall,
        commitOffsets: groupCall,
      },
      Object.fromEntries(
        ['fetchBatch', 'listGroups', 'describeGroup', 'resetOffsets', 'eraseRecords', 'repairPartition'].map((name) => [
          name,
          notThere,
        ]),
      ) as never,
    );
  }

  #read(place: PartitionId, fetchOffset: number) {
    const refusal = this.#refusal(place);
    const end = this.#logs.end(place);
    if (refusal !== undefined) return { topicPartition: place, batches: [], ...refusal };
    if (fetchOffset < this.#logs.start(place) || fetchOffset > end) {
      const errorMessage = `offset ${fetchOffset} is outside`;
      return { topicPartition: place, batches: [], errorCode: ErrorCode.OFFSET_OUT_OF_RANGE, errorMessage };
    }
    const batches = this.#logs
      .log(place)
      .filter((batch) => batch.baseOffset + batch.records.length > fetchOffset)
      .slice(0, 4)
      .map(({ baseOffset, records }) => ({ baseOffset: BigInt(baseOffset), records }));
    const last = batches.at(-1);
    const nextOffset = last === undefined ? BigInt(fetchOffset) : last.baseOffset + BigInt(last.records.length);
    return { topicPartition: place, errorCode: ErrorCode.OK, highWatermark: BigInt(end), batches, nextOffset };
  }

  async *#subscribe(bytes: Uint8Array, context: RawContext): AsyncGenerator<Uint8Array> {
    await this.#enter(context);
    const request = fromBinary(SubscribeRequestSchema, bytes);
    const positions = new Map(
      takeable(request.partitions).map(({ topicPartition, start }) => {
        const place = placeOf(topicPartition);
        const isEnd = start?.position.case === 'boundary' && start.position.value === OffsetBoundary.LATEST;
        const boundary = isEnd ? this.#logs.end(place) : this.#logs.start(place);
        return [place, start?.position.case === 'offset' ? Number(start.position.value) : boundary];
      }),
    );
    const topicIds = new Map(request.partitions.map(({ topicPartition, topicId }) => [topicPartition?.topic, topicId]));
    const cursor = (): Uint8Array<ArrayBuffer> => {
      const entries = [...positions].map(([{ topic, partition }, nextOffset]) => {
        return { topicId: topicIds.get(topic) as TopicId, partition, nextOffset };
      });
      return new Uint8Array(encodeCursor(entries, nodeChecksum));
    };
    while (positions.size > 0) {
      const partitions = [];
      for (const [place, offset] of positions) {
        const read = this.#read(place, offset);
        if (read.errorCode !== 0) positions.delete(place);
        else if (read.batches.length === 0) continue;
        else positions.set(place, Number((read as { nextOffset: bigint }).nextOffset));
        partitions.push(read);
      }
      if (partitions.length > 0) {
        this.pushed++;
        yield toBinary(FetchResponseSchema, create(FetchResponseSchema, { partitions, cursor: cursor() }));
        continue;
      }
      yield toBinary(FetchResponseSchema, create(FetchResponseSchema, { cursor: cursor() }));
      await this.#logs.grown(1_000, context.signal);
      if (context.signal.aborted) return;
    }
  }
}

/** Enforces a real broker's limit on the entries in one call. */
function takeable<Entry>(entries: readonly Entry[]): readonly Entry[] {
  if (entries.length <= 1_000) return entries;
  throw new DomainError('INVALID_REQUEST', `${entries.length} entries in one call; 1 to 1000 are allowed`);
}

function identityOf(batch: { producerId: bigint; baseSequence: number; idempotencyKey: string } | undefined): string {
  if (batch === undefined) return '';
  if (batch.idempotencyKey !== '') return `key ${batch.idempotencyKey}`;
  return batch.producerId === 0n ? '' : `${batch.producerId} ${batch.baseSequence}`;
}

/** The handler for calls that the tests never make. */
export async function notThere(): Promise<never> {
  throw new Error('the fake does not have this call');
}
