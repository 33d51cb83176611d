/** StreamingService: queries, subscriptions to events, and bulk loads. */
import {
  LoadChunkRequestSchema,
  OpenQueryRequestSchema,
  StreamingService,
  SubscriptionRequestSchema,
} from '@fleetmq/gen/streaming/stream';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { bulkLoad, loadChunk } from '../shell/load/calls.ts';
import type { GatewayNode } from '../shell/node.ts';
import { subscribeToEvents } from '../shell/query/events.ts';
import { interactiveQuery, openQuery } from '../shell/query/query-calls.ts';
import { decodeRequest } from '../wire/decode-request.ts';

export function streamingRoutes(node: GatewayNode): ServiceRoutes {
  const { queries, loads, ports, config } = node;
  const loading = {
    loads,
    checksum: ports.checksum,
    clock: ports.clock,
    timers: ports.timers,
    idleMs: config.load['idle-ms'],
  };
  return serviceRoutes(
    StreamingService,
    {
      interactiveQuery: (requests: AsyncIterable<Uint8Array>, context: RawContext) =>
        interactiveQuery(queries, requests, context),
      async *openQuery(request: Uint8Array, context: RawContext) {
        yield* openQuery(queries, decodeRequest(OpenQueryRequestSchema, request), context);
      },
      async *subscribe(request: Uint8Array, context: RawContext) {
        yield* subscribeToEvents(queries, decodeRequest(SubscriptionRequestSchema, request), context);
      },
      bulkLoad: (requests: AsyncIterable<Uint8Array>, context: RawContext) => bulkLoad(loading, requests, context),
      loadChunk: async (request: Uint8Array, context: RawContext) =>
        loadChunk(loading, decodeRequest(LoadChunkRequestSchema, request), context),
    },
    {
      updateQuery({ queryId, more, pause, sequence }, context) {
        queries.find(queryId, context).update({ more, isPaused: pause, sequence });
        return {};
      },
      closeQuery({ queryId }, context) {
        queries.find(queryId, context).close();
        return {};
      },
    },
  );
}
