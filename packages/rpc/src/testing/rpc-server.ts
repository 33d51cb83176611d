/** A test service that behaves the same on every path into a server, and a client for each path. */
import assert from 'node:assert/strict';
import * as http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { type Client, ConnectError, createClient, type Transport } from '@connectrpc/connect';
import {
  createConnectTransport,
  createGrpcTransport,
  createGrpcWebTransport,
  Http2SessionManager,
} from '@connectrpc/connect-node';
import {
  BulkLoadResponseSchema,
  EventSchema,
  QueryRequestSchema,
  QueryResponseSchema,
  StreamingService,
  SubscriptionRequestSchema,
  UpdateQueryRequestSchema,
  UpdateQueryResponseSchema,
} from '@fleetmq/gen/streaming/stream';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { fromConnectError } from '../call/errors.ts';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '../call/routes.ts';
import { createLaneTransport } from '../lane/client.ts';
import { connectionKey } from '../server/connection.ts';
import { type RpcServerOptions, startRpcServer } from '../server/rpc-server.ts';

/** The streams whose handlers have ended, by their caller's `clientId`. */
export const ended: string[] = [];

/** Implements half of the service with raw handlers and half with typed ones. */
export function streamingRoutes(onContext: (context: RawContext) => void = () => undefined): ServiceRoutes {
  const ok = { errorCode: 0, errorMessage: '' } as const;
  return serviceRoutes(
    StreamingService,
    {
      updateQuery: async (request, context) => {
        onContext(context);
        const { queryId } = fromBinary(UpdateQueryRequestSchema, request);
        if (queryId === 'throw') throw new TypeError('secret');
        if (queryId === 'hang') await new Promise(() => undefined);
        if (queryId !== 'fail')
          return toBinary(UpdateQueryResponseSchema, create(UpdateQueryResponseSchema, { errorMessage: queryId }));
        throw new DomainError('NOT_LEADER', 'led by 2: "ä"\r\n', { leaderHint: '2@h:1', retryAfterMs: 40 });
      },
      subscribe: async function* (request) {
        const { topics } = fromBinary(SubscriptionRequestSchema, request);
        for (const topic of topics) {
          if (topic === 'fail') throw new DomainError('CORRUPT_LOG', 'bad block');
          yield toBinary(EventSchema, create(EventSchema, { cursor: new TextEncoder().encode(topic) }));
        }
      },
      bulkLoad: async (requests) => {
        let count = 0;
        for await (const _ of requests) count++;
        return [toBinary(BulkLoadResponseSchema, create(BulkLoadResponseSchema, { position: BigInt(count) }))];
      },
      interactiveQuery: async function* (requests) {
        for await (const request of requests) {
          const { clientId } = fromBinary(QueryRequestSchema, request);
          yield toBinary(QueryResponseSchema, create(QueryResponseSchema, { queryId: clientId }));
        }
      },
    },
    {
      closeQuery: ({ queryId }, context) => {
        if (queryId === 'fail') throw new DomainError('TOPIC_NOT_FOUND', 'no topic "x"');
        if (queryId === 'hang') return new Promise<never>(() => undefined);
        return { errorMessage: `${queryId} ${context.values.get(connectionKey).address.startsWith('127.0.0.1:')}` };
      },
      loadChunk: () => ok,
      async *openQuery({ clientId }, context) {
        if (clientId === 'fail') throw new DomainError('LIMIT_EXCEEDED', 'full');
        try {
          for (let i = 0; clientId === 'forever' || i < 3; i++) {
            yield { part: { queryId: String(i) } };
            if (clientId === 'forever') await sleep(5, undefined, { signal: context.signal });
          }
        } finally {
          ended.push(clientId);
        }
      },
    },
  );
}

export interface Caller extends AsyncDisposable {
  readonly name: string;
  readonly client: Client<typeof StreamingService>;
  readonly hasBidi: boolean;
}

/** Creates our lane client, and Connect's clients for all three protocols and both HTTP versions. */
export function callers(baseUrl: string): Caller[] {
  const make = (name: string, hasBidi: boolean, transport: Transport, close: () => void | Promise<void>): Caller => ({
    name,
    hasBidi,
    client: createClient(StreamingService, transport),
    [Symbol.asyncDispose]: async () => close(),
  });
  const h2 = () => {
    const sessionManager = new Http2SessionManager(baseUrl);
    return { options: { baseUrl, httpVersion: '2' as const, sessionManager }, close: () => sessionManager.abort() };
  };
  const h1 = () => {
    const agent = new http.Agent({ keepAlive: true });
    return { options: { baseUrl, httpVersion: '1.1' as const, nodeOptions: { agent } }, close: () => agent.destroy() };
  };
  const lane = createLaneTransport({ baseUrl });
  const list = [make('lane', true, lane, () => lane.close())];
  for (const [version, connection, hasBidi] of [
    ['h2', h2, true],
    ['h1', h1, false],
  ] as const) {
    const [json, binary, web, webText] = [connection(), connection(), connection(), connection()];
    list.push(
      make(
        `connect json ${version}`,
        hasBidi,
        createConnectTransport({ ...json.options, useBinaryFormat: false }),
        json.close,
      ),
    );
    list.push(
      make(
        `connect binary ${version}`,
        hasBidi,
        createConnectTransport({ ...binary.options, useBinaryFormat: true }),
        binary.close,
      ),
    );
    list.push(make(`grpc-web ${version}`, hasBidi, createGrpcWebTransport(web.options), web.close));
    list.push(
      make(
        `grpc-web json ${version}`,
        hasBidi,
        createGrpcWebTransport({ ...webText.options, useBinaryFormat: false }),
        webText.close,
      ),
    );
  }
  const [grpc, grpcJson] = [h2(), h2()];
  list.push(make('grpc', true, createGrpcTransport(grpc.options), grpc.close));
  list.push(
    make('grpc json', true, createGrpcTransport({ ...grpcJson.options, useBinaryFormat: false }), grpcJson.close),
  );
  return list;
}

export function startServer(options: Partial<RpcServerOptions> = {}) {
  return startRpcServer({ listen: { host: '127.0.0.1', port: 0 }, services: [streamingRoutes()], ...options });
}

/** Returns a call's DomainError. The lane throws it directly, and Connect's clients wrap it in a ConnectError. */
export async function errorOf(call: Promise<unknown>): Promise<DomainError> {
  try {
    await call;
  } catch (error) {
    if (isDomainError(error)) return error;
    assert.ok(error instanceof ConnectError, String(error));
    return fromConnectError(error);
  }
  return assert.fail('the call did not fail');
}

export async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const list: Item[] = [];
  for await (const item of items) list.push(item);
  return list;
}

export async function* clientIds(count: number): AsyncGenerator<{ clientId: string }> {
  for (let i = 0; i < count; i++) yield { clientId: `c${i}` };
}
