/** A gateway in front of a fake cluster, with clients connected to it. */

import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { type Client, createClient } from '@connectrpc/connect';
import { ConsumerService, type FetchResponse } from '@fleetmq/gen/client/consumer';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { type ProduceRequestSchema, ProducerService } from '@fleetmq/gen/client/producer';
import { type Record as LogRecord, RecordSchema } from '@fleetmq/gen/common/types';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { silentLogger } from '@fleetmq/shared';
import { withInlineErrors } from '@fleetmq/shared/testing/inline-errors';
import { gatewaySchema } from '../config.ts';
import { createGateway, type Gateway, nodePorts } from '../gateway.ts';
import { FakeCluster } from './fake-cluster.ts';

export interface Bench extends AsyncDisposable {
  readonly cluster: FakeCluster;
  readonly gateway: Gateway;
  readonly url: string;
  readonly transport: LaneTransport;
  readonly producer: Client<typeof ProducerService>;
  readonly consumer: Client<typeof ConsumerService>;
  readonly metadata: Client<typeof MetadataService>;
  readonly admin: Client<typeof AdminService>;
  /** Waits until the gateway has received all the metadata that the controller has published. */
  settled(): Promise<void>;
}

export type ProduceInit = Exclude<MessageInitShape<typeof ProduceRequestSchema>, { $typeName: string }>;

type Limits = Record<string, number>;

/** PEM files for the client listener, and the CA certificate that its clients trust. */
export interface BenchTls {
  readonly certFile: string;
  readonly keyFile: string;
  readonly ca: string;
}

export async function startBench(limits: Limits = {}, tls?: BenchTls, sections: object = {}): Promise<Bench> {
  await using stack = new AsyncDisposableStack();
  const cluster = stack.use(await FakeCluster.start());
  const config = gatewaySchema.parse({
    controllers: cluster.controllers,
    security: { mode: 'open' },
    listen: {
      client: { port: 0, ...(tls && { 'tls-cert': tls.certFile, 'tls-key': tls.keyFile }) },
      ops: { port: 0 },
    },
    cors: {},
    reflection: {},
    limits: { 'drain-ms': 100, ...limits },
    log: { level: 'silent' },
    ...sections,
  });
  const gateway = stack.use(await createGateway(config, nodePorts(silentLogger)));
  await gateway.whenReady(AbortSignal.timeout(120_000));
  const { url } = gateway.listeners.client;
  const transport = stack.use(createLaneTransport({ baseUrl: url, tls: tls && { ca: tls.ca } }));
  const metadata = createClient(MetadataService, transport);
  const opened = stack.move();
  return {
    cluster,
    gateway,
    url,
    transport,
    producer: createClient(ProducerService, withInlineErrors(transport)),
    consumer: createClient(ConsumerService, withInlineErrors(transport)),
    metadata,
    admin: createClient(AdminService, transport),
    async settled() {
      await metadata.getTopicMetadata({ topics: ['x'], minMetadataVersion: BigInt(cluster.version) });
    },
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}

/** The partitions of the topic that `benchWithTopic` creates. Brokers 1 and 2 lead them. */
export const first = { topic: 't', partition: 0 };
export const second = { topic: 't', partition: 1 };

export async function benchWithTopic(limits?: Limits): Promise<Bench> {
  const bench = await startBench(limits);
  bench.cluster.createTopic('t', [1, 2]);
  await bench.settled();
  return bench;
}

export function record(text: string): LogRecord {
  return create(RecordSchema, { value: new TextEncoder().encode(text) });
}

/** Returns the values of all records, in order. */
export function texts(partitions: FetchResponse['partitions']): string[] {
  return partitions.flatMap(({ batches }) =>
    batches.flatMap(({ records }) => records.map(({ value }) => new TextDecoder().decode(value))),
  );
}

export async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = [];
  for await (const item of items) all.push(item);
  return all;
}
