/**
 * Redis Streams through either of its two clients. Bulk writes use explicit pipelines, because separate XADDs cost a
 * promise and a socket write per record. A pipeline completes when all its commands have, which with `appendfsync
 * always` is after the fsync. Keyed records go to one stream per partition and are pipelined automatically, which
 * `redis` does by default.
 */

import { valuesOf } from '../workload.ts';
import type { Driver, Job, PeerSpec, Publisher, See } from './driver.ts';
import { loadForeign, recordsPerRequest, Window } from './foreign-module.ts';

type Command = readonly (string | Buffer)[];
export type RedisSpec = Extract<PeerSpec, { kind: 'redis' | 'ioredis' }>;
/** An XRANGE entry: an ID, and alternating field names and values. */
type Entry = readonly [id: Buffer, fields: readonly Buffer[]];

/** The common interface of both clients. Responses contain buffers. */
interface Connection {
  one(command: Command): Promise<unknown>;
  /** Can be pipelined automatically, which the generic calls of `ioredis` cannot. */
  xadd(stream: string, field: string, value: Buffer): Promise<unknown>;
  pipeline(commands: readonly Command[]): Promise<unknown>;
  close(): void;
}

interface NodeRedis {
  createClient(options: object): NodeRedisClient;
  readonly RESP_TYPES: { readonly BLOB_STRING: number };
}
interface NodeRedisClient {
  on(event: 'error', listener: () => void): void;
  connect(): Promise<unknown>;
  withTypeMapping(mapping: object): NodeRedisClient;
  sendCommand(command: Command): Promise<unknown>;
  multi(): { addCommand(command: Command): void; execAsPipeline(): Promise<unknown> };
  destroy(): void;
}
type IoRedis = new (
  options: object,
) => {
  callBuffer(name: string, parameters: Command): Promise<unknown>;
  pipeline(commands: readonly Command[]): { exec(): Promise<readonly (readonly [Error | null, unknown])[]> };
  xadd(...parameters: Command): Promise<unknown>;
  disconnect(): void;
};

const pipelinesInFlight = 8;
const commandsPerPipeline = 1_000;

export async function openRedis(spec: RedisSpec): Promise<Driver> {
  const connection = await open(spec);
  return {
    createTopic: async () => {},
    async deleteTopic(topic, { partitions }) {
      const streams = Array.from({ length: partitions }, (_, partition) => `${topic}:${partition}`);
      await connection.one(['UNLINK', topic, ...streams]);
    },
    produce: (job) => produce(connection, job),
    consume: (job, see) => consume(connection, job, see),
    publish: async (topic) => publish(connection, topic),
    subscribe: (topic, _, see) => subscribe(spec, topic, see),
    async openSender() {
      const own = await open(spec, true);
      return {
        send: (topic, { text, partition }, value) => own.xadd(`${topic}:${partition}`, text, value),
        [Symbol.asyncDispose]: async () => own.close(),
      };
    },
    async [Symbol.asyncDispose]() {
      connection.close();
    },
  };
}

/** Uses RESP 2, in which XREAD responses have the same shape in both clients. */
async function open({ kind, modules, port }: RedisSpec, enableAutoPipelining = false): Promise<Connection> {
  if (kind === 'ioredis') {
    const { Redis } = loadForeign<{ Redis: IoRedis }>(modules, 'ioredis');
    const client = new Redis({ port, host: '127.0.0.1', protocol: 2, enableAutoPipelining });
    return {
      one: ([name, ...parameters]) => client.callBuffer(String(name), parameters),
      xadd: (stream, field, value) => client.xadd(stream, '*', field, value),
      async pipeline(commands) {
        for (const [error] of await client.pipeline(commands).exec()) if (error !== null) throw error;
      },
      close: () => client.disconnect(),
    };
  }
  const { createClient, RESP_TYPES } = loadForeign<NodeRedis>(modules, 'redis');
  const client = createClient({ RESP: 2, socket: { port, host: '127.0.0.1' } });
  client.on('error', () => {}); // The affected call rejects with the error.
  await client.connect();
  const binary = client.withTypeMapping({ [RESP_TYPES.BLOB_STRING]: Buffer });
  return {
    one: (command) => binary.sendCommand(command),
    xadd: (stream, field, value) => client.sendCommand(['xadd', stream, '*', field, value]),
    pipeline(commands) {
      const multi = client.multi();
      for (const command of commands) multi.addCommand(command);
      return multi.execAsPipeline();
    },
    close: () => client.destroy(),
  };
}

async function produce(connection: Connection, { topic, workload, count, begin }: Job): Promise<void> {
  const values = valuesOf(workload);
  const perPipeline = recordsPerRequest(workload.size, commandsPerPipeline);
  const window = new Window(pipelinesInFlight);
  begin();
  for (let at = 0; at < count; at += perPipeline) {
    const commands: Command[] = [];
    for (let i = at; i < Math.min(count, at + perPipeline); i++)
      commands.push(add(topic, values[i & (values.length - 1)] as Buffer));
    if (window.isFull) await window.room();
    window.add(connection.pipeline(commands));
  }
  await window.empty();
}

/** The command is lowercase because an ioredis pipeline expects the client's method names. */
function add(topic: string, value: Buffer): Command {
  return ['xadd', topic, '*', 'v', value];
}

async function consume(connection: Connection, { topic, workload, count, begin }: Job, see: See): Promise<void> {
  const perRequest = String(4 * recordsPerRequest(workload.size, 1_000));
  begin();
  let from: string | Buffer = '-';
  for (let seen = 0; seen < count;) {
    const entries = (await connection.one(['XRANGE', topic, from, '+', 'COUNT', perRequest])) as readonly Entry[];
    if (entries.length === 0) throw new Error(`the stream ends after ${seen} records`);
    for (const [, [, value]] of entries) see(value as Buffer);
    seen += entries.length;
    from = `(${(entries.at(-1) as Entry)[0].toString()}`;
  }
}

function publish(connection: Connection, topic: string): Publisher {
  const window = new Window(Number.POSITIVE_INFINITY);
  return {
    send: (value) => window.add(connection.one(add(topic, value))),
    close: () => window.empty(),
  };
}

/** A blocking read needs a connection of its own. */
async function subscribe(spec: RedisSpec, topic: string, see: See): Promise<AsyncDisposable> {
  const connection = await open(spec);
  let isClosed = false;
  const reading = (async () => {
    let from: string | Buffer = '0';
    while (!isClosed) {
      const answer = await connection.one(['XREAD', 'COUNT', '1000', 'BLOCK', '500', 'STREAMS', topic, from]);
      const [[, entries = []] = []] = (answer ?? []) as readonly (readonly [Buffer, readonly Entry[]])[];
      for (const [, [, value]] of entries) see(value as Buffer);
      from = entries.at(-1)?.[0] ?? from;
    }
  })();
  return {
    async [Symbol.asyncDispose]() {
      isClosed = true;
      await reading;
      connection.close();
    },
  };
}
