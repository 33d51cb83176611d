import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { createClient } from '@connectrpc/connect';
import { createConnectTransport, createGrpcTransport, Http2SessionManager } from '@connectrpc/connect-node';
import { EventSchema, StreamingService } from '@fleetmq/gen/streaming/stream';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startServer, streamingRoutes } from '../testing/rpc-server.ts';

const event = toBinary(EventSchema, create(EventSchema, { cursor: new Uint8Array(1_000_000) }));
async function* endless() {
  for (;;) yield event;
}

for (const createTransport of [createGrpcTransport, createConnectTransport]) {
  test(`${createTransport.name}: endless backlogs share their connection with each other, and with a later call`, async (t) => {
    const routes = streamingRoutes();
    const raw = routes.raw.map((route) => (route.kind === 'server_streaming' ? { ...route, handler: endless } : route));
    const server = await startServer({ services: [{ ...routes, raw }] });
    t.after(() => server.cut());
    const baseUrl = server.address.url;
    // The streams' windows are wide, so that of the connection is the bottleneck.
    const sessionManager = new Http2SessionManager(baseUrl, {}, { settings: { initialWindowSize: 2 ** 24 } });
    const client = createClient(StreamingService, createTransport({ baseUrl, httpVersion: '2', sessionManager }));
    const counts = [0, 0, 0, 0, 0, 0];
    const read = async (index) => {
      for await (const _ of client.subscribe({})) counts[index]++;
    };
    for (const index of counts.keys()) read(index).catch(() => undefined);
    await waitFor('three responses on every stream', () => Math.min(...counts) >= 3);
    let response = null;
    void client.updateQuery({ queryId: 'later' }).then((each) => (response = each));
    await waitFor('the response to the later call', () => response);
  });
}
