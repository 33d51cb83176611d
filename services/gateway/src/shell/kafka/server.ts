/**
 * Serves Kafka's protocol by translating each request into FleetMQ's own calls, which pass the same gate. By default,
 * a client sees the whole cluster as one broker that leads every partition and coordinates every group, so any gateway can play it.
 *
 * This file holds what the connections share, and closes those that are overdue.
 */

import { BudgetExceeded, type TranscodingPorts } from '@fleetmq/kafka';
import type { KafkaSocket } from '@fleetmq/rpc';
import {
  DomainError,
  isDomainError,
  type Logger,
  memoryBudgetLimit,
  memoryBudgetText,
  type Timer,
} from '@fleetmq/shared';
import { type BrokerAddress, KafkaBrokers, soleNodeId } from '../../domain/kafka-brokers.ts';
import type { GatewayNode } from '../node.ts';
import { KafkaConnection } from './connection.ts';
import { FetchQueue } from './fetch-queue.ts';
import type { FilledSlots } from './fetch-read.ts';
import { ReadAheads } from './read-aheads.ts';
import { RequestMemory } from './request-memory.ts';

export interface KafkaServerOptions {
  readonly node: GatewayNode;
  readonly transcoding: TranscodingPorts;
  /** Receives how long each request took, for the metrics. */
  readonly onRequest?: (api: string, durationMs: number) => void;
}

const sweepMs = 1_000;
/** Anyone who can connect can cause a warning, so repetitions within this time are logged at debug level. */
const warningIntervalMs = 1_000;

export class KafkaServer {
  readonly #options: KafkaServerOptions;
  readonly #memory: RequestMemory;
  readonly #fetchQueue: FetchQueue;
  readonly #readAheads: ReadAheads<FilledSlots>;
  readonly #connections = new Set<KafkaConnection>();
  #sweep: Timer | undefined;
  /** By message. */
  readonly #nextWarningMs = new Map<string, number>();

  constructor(options: KafkaServerOptions) {
    this.#options = options;
    this.#memory = new RequestMemory(options.node.config.kafka['buffer-bytes'], options.node.memoryBudget);
    this.#fetchQueue = new FetchQueue(options.node.ports.timers);
    this.#readAheads = new ReadAheads(options.node.budgets.general, options.node.ports.timers);
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  /**
   * Resolves when the connection should be closed, and never rejects. `advertised` overrides the address that the client
   * reached as the one that it is told to use. With `brokersAt`, it is told of other gateways too.
   */
  async serve(
    socket: KafkaSocket,
    advertised: { readonly [Key in keyof BrokerAddress]?: BrokerAddress[Key] | undefined } = {},
    brokersAt?: (address: BrokerAddress) => KafkaBrokers,
  ): Promise<void> {
    const { node } = this.#options;
    const address = { host: advertised.host ?? socket.reached.host, port: advertised.port ?? socket.reached.port };
    const sole = new KafkaBrokers([{ nodeId: soleNodeId, ...address }], soleNodeId);
    const onFailure = (error: unknown): void => this.#logFailure(socket, error);
    const warn: Logger['warn'] = (fields, message) =>
      this.#warn({ address: socket.connection.address, ...fields }, message);
    const connection = new KafkaConnection({
      ...this.#options,
      socket,
      address,
      brokers: () => brokersAt?.(address) ?? sole,
      memory: this.#memory,
      fetchQueue: this.#fetchQueue,
      readAheads: this.#readAheads,
      onFailure,
      warn,
    });
    this.#connections.add(connection);
    this.#sweep ??= node.ports.timers.every(sweepMs, () => {
      for (const each of this.#connections) each.closeIfOverdue();
      const waiting = this.#memory.relieve();
      if (waiting > 0) this.#reportWaiting(waiting);
    });
    try {
      if (!node.watch.isLoaded) throw new DomainError('NOT_AVAILABLE', 'the gateway has no metadata yet');
      await connection.run();
    } catch (error) {
      onFailure(error);
    } finally {
      this.#connections.delete(connection);
      if (this.#connections.size === 0) {
        this.#sweep?.cancel();
        this.#sweep = undefined;
      }
    }
  }

  #reportWaiting(waiting: number): void {
    const { conditions } = this.#options.node;
    const { text, ...limit } = this.#memory.isLimitedByBudget
      ? { text: memoryBudgetText('Kafka requests, so large ones are waiting'), ...memoryBudgetLimit }
      : { text: 'Kafka requests are waiting for memory (see kafka.buffer-bytes)', setting: 'kafka.buffer-bytes' };
    this.#warn({ waiting }, text);
    conditions.note({ code: 'CALLS_THROTTLED', ...limit, message: `on ${conditions.node}, ${text}` });
  }

  #logFailure({ connection: { address } }: KafkaSocket, error: unknown): void {
    this.#options.node.conditions.noteRefusal(error);
    if (error instanceof BudgetExceeded)
      this.#warn({ address, code: 'REQUEST_TOO_LARGE', reason: error.message }, 'Kafka connection closed');
    else if (!isDomainError(error))
      this.#options.node.ports.logger.error({ address, error }, 'a Kafka request failed unexpectedly');
    else if (error.code !== 'CANCELLED')
      this.#warn({ address, code: error.code, reason: error.message }, 'Kafka connection closed');
  }

  #warn(fields: Record<string, unknown>, message: string): void {
    const { logger, clock } = this.#options.node.ports;
    const isNews = clock.monotonicMs() >= (this.#nextWarningMs.get(message) ?? 0);
    if (isNews) this.#nextWarningMs.set(message, clock.monotonicMs() + warningIntervalMs);
    logger[isNews ? 'warn' : 'debug'](fields, message);
  }
}
