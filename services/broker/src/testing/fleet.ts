/** Runs brokers in this process, on temporary directories, with the test controller. */

import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from '@connectrpc/connect';
import { HealthService } from '@fleetmq/gen/broker/health';
import { KeyIndexService } from '@fleetmq/gen/broker/keys';
import { PartitionManagementService } from '@fleetmq/gen/broker/partition';
import { BrokerReplicationService } from '@fleetmq/gen/broker/replication';
import { TransactionService } from '@fleetmq/gen/broker/transaction';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import type { Logger } from '@fleetmq/shared';
import { withInlineErrors } from '@fleetmq/shared/testing/inline-errors';
import { type Broker, type BrokerPorts, createBroker } from '../broker.ts';
import { brokerSchema } from '../config.ts';
import { TestController } from './controller.ts';

interface Options {
  readonly logger?: Logger;
  /** The default of 1 s suits tests that wait for the ISR to shrink. Others need a time that a busy machine cannot reach. */
  readonly lagTimeMaxMs?: number;
  readonly skipsJournal?: boolean;
}

/** For tests that damage a segment or make its writes fail. Every append then goes straight to its segment. */
export const withoutJournal: Options = { skipsJournal: true };

export class TestFleet implements AsyncDisposable {
  readonly controller: TestController;
  readonly #folder: string;
  readonly #brokers = new Map<number, Broker>();
  readonly #transports: LaneTransport[] = [];
  readonly #options: Options;

  private constructor(controller: TestController, folder: string, options: Options) {
    this.controller = controller;
    this.#folder = folder;
    this.#options = options;
  }

  static async start(ids: readonly number[], options: Options = {}): Promise<TestFleet> {
    const folder = await mkdtemp(join(tmpdir(), 'fleetmq-broker-'));
    const fleet = new TestFleet(await TestController.start(), folder, options);
    await Promise.all(ids.map((id) => fleet.startBroker(id)));
    return fleet;
  }

  folderOf(id: number): string {
    return join(this.#folder, String(id));
  }

  /** Returns the path of the first segment on a broker that holds a single partition. */
  async segmentOf(id: number): Promise<string> {
    const names = await readdir(this.folderOf(id), { recursive: true });
    const name = names.find((each) => each.startsWith('partitions/') && each.endsWith('.log'));
    if (name === undefined) throw new Error(`broker ${id} has no segment`);
    return join(this.folderOf(id), name);
  }

  /** Flips a bit in the first byte of `text` in the broker's first segment. */
  async damage(id: number, text: string): Promise<void> {
    const segment = await this.segmentOf(id);
    const bytes = await readFile(segment);
    const at = bytes.indexOf(text);
    bytes[at] = (bytes[at] ?? 0) ^ 1;
    await writeFile(segment, bytes);
  }

  async startBroker(
    id: number,
    settings: Record<string, unknown> = {},
    ports: Partial<BrokerPorts> = {},
  ): Promise<Broker> {
    const config = brokerSchema.parse({
      node: { id },
      data: { folder: this.folderOf(id) },
      security: { mode: 'open' },
      listen: { client: { port: 0 }, internal: { port: 0 }, ops: { port: 0 } },
      advertise: { client: {}, internal: {} },
      controllers: this.controller.address,
      broker: { 'drain-ms': 2_000 },
      replica: { 'lag-time-max-ms': this.#options.lagTimeMaxMs ?? 1_000 },
      journal: this.#options.skipsJournal ? { 'write-bytes': 0 } : {},
      groups: {},
      transactions: {},
      limits: {},
      log: {},
      ...settings,
    });
    const logger = this.#options.logger === undefined ? {} : { logger: this.#options.logger };
    const broker = await createBroker(config, { poisonBuffers: true, ...logger, ...ports });
    this.#brokers.set(id, broker);
    return broker;
  }

  broker(id: number): Broker {
    const broker = this.#brokers.get(id);
    if (broker === undefined) throw new Error(`broker ${id} does not run`);
    return broker;
  }

  async stopBroker(id: number, options: { readonly handOver?: boolean } = {}): Promise<void> {
    await this.broker(id).stop(options);
    this.#brokers.delete(id);
  }

  /** Returns generated clients for one broker, and their raw transport. */
  clients(id: number, listener: 'client' | 'internal' = 'client') {
    const { host, port } = this.broker(id).listeners[listener];
    const transport = createLaneTransport({ baseUrl: `http://${host}:${port}` });
    this.#transports.push(transport);
    return {
      transport,
      producer: createClient(ProducerService, withInlineErrors(transport)),
      consumer: createClient(ConsumerService, withInlineErrors(transport)),
      metadata: createClient(MetadataService, transport),
      replication: createClient(BrokerReplicationService, transport),
      transactions: createClient(TransactionService, transport),
      partitions: createClient(PartitionManagementService, transport),
      keys: createClient(KeyIndexService, transport),
      health: createClient(HealthService, transport),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#transports.map((transport) => transport.close()));
    await Promise.all([...this.#brokers.values()].map((broker) => broker.stop({ handOver: false })));
    await this.controller[Symbol.asyncDispose]();
    await rm(this.#folder, { recursive: true, force: true });
  }
}
