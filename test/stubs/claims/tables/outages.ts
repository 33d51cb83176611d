/** The claims about a broker that has stopped responding, but is still in service. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { recordsWith } from '../../testing/stubs.ts';
import { atBroker, atGateway, duration } from '../testing/rows.ts';

const replicated = { topic: 'replicated' };
const remote = { topic: 'remote' };
let deletedCount = 0;
let silentId = 0;
/** The headers of the calls that the silent broker has received. */
const received = [];

/** Replaces a broker with a listener that accepts calls and never responds. */
async function silence(fleet, brokerId) {
  const { host, port } = fleet.broker(brokerId).member.listeners.internal;
  await fleet.broker(brokerId).kill();
  const server = createServer();
  server.on('connection', (socket) => socket.unref());
  server.on('stream', (stream, headers) => {
    received.push(headers);
    stream.on('error', () => undefined).resume();
  });
  await once(server.listen(port, host), 'listening');
  server.unref();
}

function deleteNext(rpc, timeout) {
  return rpc.DeleteRecords({ partitions: [{ topicPartition: replicated, beforeOffset: ++deletedCount }], timeout });
}

/** Calls between nodes time out in real time, so this checks the deadline with which the silent broker's `method` is called. */
async function afterTwoSeconds(method, call) {
  received.length = 0;
  const startMs = performance.now();
  const response = await call();
  assert.ok(performance.now() - startMs >= 1_800, 'it has waited for the silent broker');
  const calls = received.filter((headers) => headers[':path'].endsWith(`/${method}`));
  assert.deepEqual(new Set(calls.map((headers) => headers['grpc-timeout'])), new Set(['2000m']));
  return response;
}

export const options = {
  brokers: 3,
  settings: {
    controller: { 'broker.session-timeout-ms': '10min' },
    broker: { 'replica.lag-time-max-ms': '10min', 'groups.replication-factor': 1 },
  },
};

/** Silences a broker that leads `remote` and follows `replicated`, and has no other partition. */
export async function prepare(rpc, { fleet }) {
  await rpc.JoinGroup({ groupId: 'first', topics: ['quiet'] });
  silentId = (await fleet.waitForLeader('__groups', 0)) === 2 ? 3 : 2;
  await rpc.DeleteTopic({ name: 'quiet' });
  await rpc.CreateTopic({ name: 'quiet', assignments: [{ replicas: [1] }] });
  await rpc.CreateTopic({ name: replicated.topic, assignments: [{ replicas: [1, silentId] }] });
  await rpc.CreateTopic({ name: remote.topic, assignments: [{ replicas: [silentId] }] });
  await rpc.Produce({ topicPartition: replicated, records: recordsWith([...'0123456789']), acks: 'ACK_ALL' });
  await rpc.CommitOffsets({ groupId: 'lagging', offsets: [{ topicPartition: remote }] });
  await silence(fleet, silentId);
}

export const rows = [
  // A gateway might first send the call to the silent broker.
  atBroker('ListGroupsRequest.include_lag', 'waits up to 2 s', async (rpc) => {
    const { groups } = await afterTwoSeconds('ListOffsets', () =>
      rpc.ListGroups({ prefix: 'lagging', includeLag: true }),
    );
    const [{ groupId, lag, lagTime }] = groups;
    assert.deepEqual([groupId, lag, lagTime], ['lagging', undefined, null]);
  }),
  atGateway('GetClusterMetadataRequest.check_reachability', 'takes up to 2 s', async (rpc) => {
    const { unreachableBrokerIds } = await afterTwoSeconds('GetBrokerList', () =>
      rpc.GetClusterMetadata({ checkReachability: true }),
    );
    assert.deepEqual(unreachableBrokerIds, [silentId]);
  }),
  // These come last, because the controller fences the broker once the clock has advanced by about two minutes.
  atBroker('DeleteRecordsRequest.timeout', 'Default and maximum: 29 s.', async (rpc, { assertLasts }) => {
    for (const timeout of [undefined, duration(29_001)]) {
      const call = deleteNext(rpc, timeout);
      await assertLasts(29_000, () => call);
      assert.match((await call).partitions[0].errorMessage, /confirmed the deletion within 29000 ms/);
    }
  }),
  atGateway(
    'DeleteRecordsRequest.timeout',
    "After a TIMEOUT, a gateway retries until the call's deadline, which is 30 s for a call that has none.",
    async (rpc, { assertLasts }) => {
      const call = deleteNext(rpc, duration(100));
      await assertLasts(30_000, () => call);
      assert.match((await call).partitions[0].errorMessage, /confirmed the deletion within 100 ms/);
    },
  ),
];
