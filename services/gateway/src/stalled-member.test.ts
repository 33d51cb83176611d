/** A member whose stream the gateway ends stays in its group, but the gateway no longer keeps it alive. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:http2';
import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { encodeEnvelope } from '@connectrpc/connect/protocol';
import {
  FetchOffsetsResponseSchema,
  GroupHeartbeatResponseSchema,
  SubscribeRequestSchema,
} from '@fleetmq/gen/client/consumer';
import { groupsTopic } from '@fleetmq/metadata';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { benchWithTopic, first, record } from './testing/gateway-bench.ts';

const path = '/rustmq.client.ConsumerService/Subscribe';
const encode = (schema, fields) => toBinary(schema, create(schema, fields));
const heartbeat = { memberEpoch: 1, heartbeatInterval: { nanos: 10_000_000 }, assignment: { partitions: [first] } };

for (const [protocol, version] of [
  ['grpc', '2'],
  ['grpc-web', '2'],
  ['grpc-web', '1.1'],
]) {
  test(`with ${protocol} over HTTP/${version}, a stalled member stays, and one that disconnects leaves`, async (t) => {
    await using bench = await benchWithTopic({ 'stall-ms': 1_000 });
    const { cluster, url } = bench;
    cluster.createTopic(groupsTopic, [1]);
    await bench.settled();
    const calls = [];
    cluster.broker(1).onGroupCall = (method) => {
      calls.push(method);
      if (method === 'FetchOffsets') return encode(FetchOffsetsResponseSchema, { offsets: [{ offset: 0n }] });
      return method === 'GroupHeartbeat' ? encode(GroupHeartbeatResponseSchema, heartbeat) : new Uint8Array(0);
    };
    /** Opens a stream that is never read, and returns what disconnects it. */
    async function subscribe() {
      const headers = { 'content-type': `application/${protocol}` };
      const session = version === '2' ? connect(url).on('error', () => undefined) : undefined;
      const stream =
        session?.request({ ':method': 'POST', ':path': path, ...headers }) ??
        request(url + path, { method: 'POST', headers });
      stream.on('error', () => undefined);
      stream.end(encodeEnvelope(0, encode(SubscribeRequestSchema, { groupId: 'g', memberId: 'm', memberEpoch: 1 })));
      await once(stream, 'response');
      return () => void (session ?? stream).destroy();
    }
    (await subscribe())();
    await waitFor('it leaves', () => calls.includes('LeaveGroup'));
    calls.length = 0;

    // This is more than all the buffers between the gateway and the reader can hold.
    const long = record('x'.repeat(50_000));
    for (let count = 0; count < 400; count++) cluster.logs.append(first, [long]);
    t.after(await subscribe());
    let [seen, unchanged] = [0, 0];
    const haveStopped = () => {
      unchanged = calls.length === seen ? unchanged + 1 : 0;
      seen = calls.length;
      return unchanged === 50;
    };
    await waitFor('the heartbeats stop', haveStopped);
    assert.ok(!calls.includes('LeaveGroup'));
  });
}
