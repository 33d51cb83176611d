/** What the handlers of a Kafka connection work with: above all, FleetMQ's own calls on behalf of its client. */

import {
  create,
  type DescMessage,
  type DescMethod,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf';
import { createContextValues } from '@connectrpc/connect';
import { DescribeProducersRequestSchema, ProducerStateService } from '@fleetmq/gen/broker/producer_state';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AdminService } from '@fleetmq/gen/controller/admin';
import {
  fromKafkaIdentity,
  type Init,
  type ProducerIdentity,
  type RequestBudget,
  type TranscodingPorts,
} from '@fleetmq/kafka';
import type { MetadataImage } from '@fleetmq/metadata';
import type { KafkaSocket, RawContext } from '@fleetmq/rpc';
import type { Rights } from '@fleetmq/security';
import { admitCall, rightsOf } from '@fleetmq/security/gate';
import {
  concatBytes,
  DomainError,
  errorName,
  type Lease,
  type Logger,
  nextSlice,
  StepMeter,
  type TopicPartitionName,
} from '@fleetmq/shared';
import type { BrokerAddress, KafkaBrokers } from '../../domain/kafka-brokers.ts';
import { isKnown } from '../../domain/locate.ts';
import type { Result } from '../../wire/entries.ts';
import { LateReads } from '../fetch/late-reads.ts';
import type { GatewayNode } from '../node.ts';
import { callAdmin } from '../routing/admin-calls.ts';
import { callPartitionLeader } from '../routing/broker-calls.ts';
import { callCoordinator } from '../routing/coordinator-calls.ts';
import { callOffsets } from '../routing/offset-calls.ts';
import { listTransactions } from '../routing/transaction-list.ts';
import type { RoutingPolicy } from '../routing/upstreams.ts';
import type { FetchQueue } from './fetch-queue.ts';
import { FetchShares } from './fetch-shares.ts';
import type { KafkaLogin } from './login.ts';

export interface KafkaCall {
  readonly session: KafkaSession;
  readonly version: number;
  readonly clientId: string;
  /** Pays for nested payloads, and for each part of the response that is larger than its part of the request. */
  readonly budget: RequestBudget;
}

/** A handler reports failures in its response. If it throws, the connection is closed. */
export type Handler<Request, Response, Call = KafkaCall> = (
  request: Request,
  call: Call,
) => Init<Response> | Promise<Init<Response>>;

type SessionOptions = Pick<
  KafkaSession,
  'node' | 'socket' | 'login' | 'address' | 'brokers' | 'transcoding' | 'fetchQueue' | 'warn'
>;

/** Well within the 30 s for which Kafka clients wait by default. */
export const timeoutDefaultMs = 10_000;

export class KafkaSession {
  readonly node: GatewayNode;
  readonly socket: KafkaSocket;
  readonly login: KafkaLogin;
  /** The address that the client is told to connect to. */
  readonly address: BrokerAddress;
  /** Returns the brokers that the client is shown now. */
  readonly brokers: () => KafkaBrokers;
  readonly transcoding: TranscodingPorts;
  readonly fetchQueue: FetchQueue;
  /** Whether the last fetch was large, or was refused for lack of memory. */
  hasBacklog = false;
  readonly fetchShares: FetchShares = new FetchShares();
  /** By isolation level. */
  readonly lateReads: readonly [LateReads<Result>, LateReads<Result>];
  readonly #entries = new StepMeter();
  /** The pooled memory of the response in progress. */
  readonly responseLeases: Lease[] = [];
  /** Logs what Kafka's protocol cannot tell the client. */
  readonly warn: Logger['warn'];

  constructor({ node, socket, login, address, brokers, transcoding, fetchQueue, warn }: SessionOptions) {
    this.node = node;
    this.socket = socket;
    this.login = login;
    this.address = address;
    this.brokers = brokers;
    this.transcoding = { ...transcoding, timers: node.ports.timers };
    this.fetchQueue = fetchQueue;
    this.warn = warn;
    this.lateReads = [new LateReads(node.ports.timers), new LateReads(node.ports.timers)];
  }

  /** Call it once the socket no longer reads the response's memory. */
  releaseResponse(): void {
    for (const lease of this.responseLeases.splice(0)) lease.release();
  }

  /** Await this after each entry of a request that can have very many, so that other connections get their turn. */
  pace(): Promise<void> | undefined {
    return this.#entries.add() ? nextSlice(this.node.ports.timers) : undefined;
  }

  /** Await this before reporting a partition as missing, because it may just have been created through another node. */
  async lookFor(targets: readonly TopicPartitionName[]): Promise<void> {
    if (targets.some((target) => !isKnown(this.image, target))) await this.node.latest.reachUnlessDown();
  }

  get image(): MetadataImage {
    return this.node.watch.image;
  }

  /** Returns FleetMQ's ID and epoch for those that a Kafka client sends. */
  producerOf(identity: ProducerIdentity): ProducerIdentity {
    return fromKafkaIdentity(identity, this.image.cluster.nextProducerId);
  }

  /**
   * Passes a call through the gate and returns its context. With `request`, the resources that it names are checked too.
   * Throws UNAUTHORIZED.
   */
  admit(
    method: DescMethod,
    request?: unknown,
    overrides?: Partial<Pick<RawContext, 'signal' | 'deadlineMs'>>,
  ): RawContext & RoutingPolicy {
    const { connection, closed: signal, draining } = this.socket;
    const context: RawContext & RoutingPolicy = {
      method,
      signal,
      draining,
      deadlineMs: undefined,
      header: () => undefined,
      peer: connection.address,
      connection,
      values: createContextValues(),
      // The connection counts the response in Kafka's encoding.
      adopt: (claim) => claim.release(),
      failsFast: true,
      ...overrides,
    };
    admitCall(this.node.gate, this.login.caller, context, request);
    return context;
  }

  /** Returns the client's rights, whose denials are audited under this method's name. */
  rights(method: DescMethod): Rights {
    return rightsOf(this.admit(method));
  }

  /** Makes a unary call to whichever node serves it. Rejects with a DomainError. */
  async call<Input extends DescMessage, Output extends DescMessage>(
    method: DescMethodUnary<Input, Output>,
    init: MessageInitShape<Input>,
    overrides?: Partial<Pick<RawContext, 'signal' | 'deadlineMs'>>,
  ): Promise<MessageShape<Output>> {
    const request = create(method.input, init);
    const context = this.admit(method, request, { deadlineMs: timeoutDefaultMs, ...overrides });
    if (context.deadlineMs !== undefined && context.deadlineMs <= 0)
      throw new DomainError('TIMEOUT', 'the earlier entries of the request have used up its time');
    if (method.parent === AdminService) return callAdmin(this.node, method, request, context);
    const response = fromBinary(
      method.output,
      await this.#callBroker(method, toBinary(method.input, request), context),
    );
    throwIfFailed(response as { errorCode?: number });
    return response;
  }

  async #callBroker(method: DescMethod, request: Uint8Array, context: RawContext): Promise<Uint8Array> {
    const { upstreams, ports } = this.node;
    const { listOffsets, deleteRecords } = ConsumerService.method;
    if (method === listOffsets || method === deleteRecords) {
      const name = method === listOffsets ? 'listOffsets' : 'deleteRecords';
      return concatBytes(await callOffsets(upstreams, name, request, context, Number.POSITIVE_INFINITY));
    }
    if (method === ProducerService.method.listTransactions) return listTransactions(upstreams, request, context);
    if (method === ProducerStateService.method.describeProducers) {
      const target = fromBinary(DescribeProducersRequestSchema, request);
      return callPartitionLeader(upstreams, { method, request, target }, context);
    }
    return callCoordinator(upstreams, method, request, context, ports.random);
  }
}

/** Throws the error in a response, or in one of its results. */
export function throwIfFailed({
  errorCode = 0,
  errorMessage = '',
}: {
  errorCode?: number;
  errorMessage?: string;
}): void {
  if (errorCode !== 0) throw new DomainError(errorName(errorCode), errorMessage);
}
