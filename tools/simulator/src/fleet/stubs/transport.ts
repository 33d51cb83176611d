/**
 * The transport of one stub caller. It sends each call to either gateway, fails with ConnectErrors as a real one does, injects the
 * workload's own faults, and shows the responses to the ledger. Its buffers are unlimited, so flow control never slows a stream down.
 */
import { type DescMethod, isMessage, type Message } from '@bufbuild/protobuf';
import { Code, ConnectError, type Transport } from '@connectrpc/connect';
import { ConsumerService, type FetchResponse, FetchResponseSchema } from '@fleetmq/gen/client/consumer';
import {
  type InitTransactionRequest,
  type ProduceRequest,
  ProduceRequestSchema,
  ProduceResponseSchema,
  ProducerService,
} from '@fleetmq/gen/client/producer';
import { toConnectError } from '@fleetmq/rpc';
import { DomainError, isDomainError, type Random } from '@fleetmq/shared';
import { AsyncQueue } from '../../network/queue.ts';
import type { SimProcess } from '../../process.ts';
import { oneOf } from '../operations.ts';
import { transportsOf } from '../transports.ts';
import {
  addressesOfBroker,
  clientAddress,
  clientNumberOf,
  type FleetWorld,
  gatewayAddress,
  secondGatewayAddress,
  urlOf,
} from '../world.ts';
import { outputTopic, type StubLedger } from './ledger.ts';
import type { CallFaults } from './seed.ts';

export interface StubTransportOptions {
  readonly process: SimProcess;
  readonly random: Random;
  readonly ledger: StubLedger;
  readonly faults: CallFaults;
  /** Whether the ledger must learn how many records wait in the buffers. */
  readonly isSlow: boolean;
}

export const transactionSeconds = 6;
/** The coordinator checks its timeouts about once a second. */
const stallMs = 1_000 * (transactionSeconds + 3);
const resetWithinMs = 30;
const invalidAcks = 99;
const gateways = [gatewayAddress, secondGatewayAddress];

export class StubTransport implements Transport {
  readonly #world: FleetWorld;
  readonly #options: StubTransportOptions;
  readonly #transportAt: (url: string) => Transport;

  constructor(world: FleetWorld, options: StubTransportOptions) {
    this.#world = world;
    this.#options = options;
    this.#transportAt = transportsOf(world, options.process, clientAddress + clientNumberOf('stub callers'));
  }

  readonly unary: Transport['unary'] = async (method, signal, timeoutMs, header, input) => {
    const gateway = oneOf(this.#options.random, gateways);
    const write = method.name === ProducerService.method.produce.name ? (input as ProduceRequest) : undefined;
    if (write?.topicPartition?.topic === outputTopic && this.#happens('stall')) await this.#stall();
    if (write !== undefined) this.#maybeReset(gateway);
    if (method.name === ProducerService.method.initTransaction.name)
      this.#options.ledger.initializes((input as InitTransactionRequest).transactionalId, this.#options.process);
    const commitsInTransaction = method.name === ConsumerService.method.commitOffsets.name && 'producerId' in input;
    if (commitsInTransaction && this.#happens('abort'))
      throw toConnectError(new DomainError('INVALID_REQUEST', 'the transformer has failed'));
    const call = this.#transportAt(urlOf(gateway)).unary(method, signal, timeoutMs, header, this.#maybeSpoil(input));
    const response = await call.catch((error: unknown) => Promise.reject(this.#convert(method, error)));
    if (write !== undefined) this.#observeWrite(write, response.message);
    if (this.#happens('discard')) throw new ConnectError('the response was lost', Code.Unavailable);
    return response;
  };

  readonly stream: Transport['stream'] = async (method, signal, timeoutMs, header, input) => {
    const gateway = oneOf(this.#options.random, gateways);
    if (method.name === ProducerService.method.produceStream.name) this.#maybeReset(gateway);
    const requests = this.#maybeSpoilEach(input);
    const response = await this.#transportAt(urlOf(gateway)).stream(method, signal, timeoutMs, header, requests);
    return { ...response, message: this.#buffered(method, response.message) };
  };

  #buffered<Response extends Message>(method: DescMethod, responses: AsyncIterable<Response>): AsyncIterable<Response> {
    const { ledger, isSlow } = this.#options;
    let count = 0;
    let inHand = 0;
    // A response is counted until the caller takes the next one.
    const buffer = new AsyncQueue<Response>((response) => {
      count -= inHand;
      inHand = recordCountOf(response);
    });
    const fill = async (): Promise<void> => {
      for await (const response of responses) {
        count += recordCountOf(response);
        if (isSlow) ledger.buffered(count);
        buffer.push(response);
      }
    };
    fill().then(
      () => buffer.end(),
      (error: unknown) => buffer.end(this.#convert(method, error)),
    );
    return buffer;
  }

  #observeWrite({ topicPartition }: ProduceRequest, response: Message): void {
    if (topicPartition === undefined || !isMessage(response, ProduceResponseSchema)) return;
    this.#options.ledger.acknowledged(topicPartition, Number(response.offset));
    if (response.duplicate) this.#world.counts.add('stubs: writes taken for a retry');
  }

  /** Anything but a DomainError stays as it is, such as the reason of a caller's own cancellation. */
  #convert({ name }: DescMethod, error: unknown): unknown {
    if (!isDomainError(error)) return error;
    const isRefusal = error.code === 'STALE_EPOCH' || (!error.retriable && error.code !== 'CANCELLED');
    if (isRefusal) this.#options.ledger.refused(name, error.code, error.message);
    return toConnectError(error);
  }

  /** Gives some writes to the output an acknowledgment level that does not exist. */
  #maybeSpoil<Request extends object>(request: Request): Request {
    const isOutput = isMessage(request, ProduceRequestSchema) && request.topicPartition?.topic === outputTopic;
    return isOutput && this.#happens('refuse') ? { ...request, acks: invalidAcks } : request;
  }

  async *#maybeSpoilEach<Request extends object>(requests: AsyncIterable<Request>): AsyncGenerator<Request> {
    for await (const request of requests) yield this.#maybeSpoil(request);
  }

  #stall(): Promise<void> {
    return new Promise((resolve) => this.#options.process.after(stallMs, resolve));
  }

  #maybeReset(gateway: number): void {
    if (!this.#happens('reset')) return;
    const { scheduler, network, seed } = this.#world;
    scheduler.time.after(this.#options.random.next() ** 2 * resetWithinMs, () => {
      for (let id = 1; id <= seed.brokers; id++) {
        for (const address of addressesOfBroker(id)) network.reset(gateway, address);
      }
    });
  }

  #happens(fault: keyof CallFaults): boolean {
    const { random, faults } = this.#options;
    if (this.#world.isHealed || random.next() >= faults[fault]) return false;
    this.#world.counts.add(`fault: stub caller's ${fault}`);
    return true;
  }
}

function recordCountOf(response: Message): number {
  const partitions: FetchResponse['partitions'] = isMessage(response, FetchResponseSchema) ? response.partitions : [];
  return partitions.flatMap(({ batches }) => batches).reduce((sum, { records }) => sum + records.length, 0);
}
