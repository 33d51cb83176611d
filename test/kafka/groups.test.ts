/** Kafka's group requests at their edges: unusual offsets, repeated entries, hidden topics and both protocols. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { encodeAssignment, encodeSubscription } from '@fleetmq/kafka';
import { apis } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startAccessCluster } from '../security/testing/access-cluster.ts';
import { connectWire, errorOf } from './testing/wire-client.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const cluster = stack.use(await startAccessCluster());
await cluster.createTopics('orders', 'secrets');
const { consumer: native } = cluster.root;

async function loggedIn(...nameAndGrants) {
  const { name, password } = await cluster.user(...nameAndGrants);
  const client = stack.use(await connectWire(cluster.fleet.url, { ca: cluster.fleet.security.ca }));
  await client.call(apis.SaslHandshake, { mechanism: 'PLAIN' });
  await client.call(apis.SaslAuthenticate, { authBytes: Buffer.from(`\0${name}\0${password}`) });
  return client;
}

const owner = await loggedIn('owner', 'READ topic *', 'READ group *', 'WRITE transactional_id *');
const guest = await loggedIn('guest', 'READ topic orders', 'READ group shared*');
// The wire client does not retry, so the coordinators must be ready.
await waitFor('the coordinators', () => native.fetchOffsets({ groupId: 'any' }).then(() => native.listGroups({})), {
  retryErrors: true,
});

const ordersAt = (...offsets) => [
  { name: 'orders', partitions: offsets.map((committedOffset) => ({ committedOffset })) },
];
const commit = async (request, api = apis.OffsetCommit, version = undefined) =>
  (await owner.call(api, request, version)).topics[0].partitions.map(errorOf).join();

async function fetchOffsets(groupId, names = ['orders']) {
  const group = { groupId, topics: names.map((name) => ({ name, partitionIndexes: [0, 0] })) };
  const { groups } = await owner.call(apis.OffsetFetch, { groups: [group, group], requireStable: true });
  const partitions = groups.flatMap(({ topics }) => topics).flatMap((topic) => topic.partitions);
  return partitions.map((each) => `${errorOf(each)} ${each.committedOffset}`).join();
}

const joinClassic = (groupId, metadata, fields = {}) =>
  owner.call(apis.JoinGroup, {
    groupId,
    sessionTimeoutMs: 600_000,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata }],
    ...fields,
  });

const joinConsumer = (client, groupId, fields = {}) =>
  client.call(apis.ConsumerGroupHeartbeat, {
    groupId,
    memberId: 'm',
    rebalanceTimeoutMs: 600_000,
    subscribedTopicNames: [],
    topicPartitions: [],
    ...fields,
  });

test("any offset is returned as it was last committed, and FleetMQ's own clients see only real positions", async () => {
  const groupId = 'values';
  const partitions = [{ topic: 'orders', partition: 0 }];
  for (const [offset, ...expected] of [
    [-1n, undefined, false],
    [-2n, undefined, true],
    [2n ** 63n - 1n, 2n ** 53n - 1n, false],
    [4n, 4n, false],
  ]) {
    assert.equal(await commit({ groupId, topics: ordersAt(7n, offset) }), 'NONE,NONE');
    assert.equal(await fetchOffsets(groupId), `NONE ${offset}`);
    const [result] = (await native.fetchOffsets({ groupId, partitions })).offsets;
    assert.deepEqual([result.offset, result.newPartition], expected);
  }
});

test('an open transaction makes only its own partitions unstable', async () => {
  const names = { groupId: 'staged', transactionalId: 'staged' };
  const producer = await waitFor('a producer ID', async () => {
    const response = await owner.call(apis.InitProducerId, { ...names, transactionTimeoutMs: 600_000 });
    return response.errorCode === 0 && { ...names, ...response };
  });
  assert.equal(await commit({ ...producer, topics: ordersAt(-2n) }, apis.TxnOffsetCommit), 'NONE');
  assert.equal(await fetchOffsets('staged', ['orders', 'secrets']), 'UNSTABLE_OFFSET_COMMIT -1000,NONE -1');
  await owner.call(apis.EndTxn, { ...producer, committed: true });
  await waitFor('the offset', async () => (await fetchOffsets('staged')) === 'NONE -2');
});

test('assignments are decoded only after authorization, and share one budget', async () => {
  const client = await loggedIn('greedy', 'READ group own');
  const assignment = encodeAssignment(Array(2_000).fill({ topic: 't'.repeat(249), partition: 0 }));
  const assignments = Array(400).fill({ memberId: 'm', assignment });
  assert.equal(
    errorOf(await client.call(apis.SyncGroup, { groupId: 'other', assignments })),
    'GROUP_AUTHORIZATION_FAILED',
  );
  await assert.rejects(client.call(apis.SyncGroup, { groupId: 'own', assignments }), /closed/);
});

test('DescribeGroups leaves out hidden topics, and user data that could name them', async () => {
  for (const protocolType of ['consumer', 'connect']) {
    const groupId = `shared-${protocolType}`;
    const metadata = Buffer.concat([encodeSubscription(['orders']), Buffer.from('secrets')]);
    const assignment = encodeAssignment(['orders', 'secrets'].map((topic) => ({ topic, partition: 0 })));
    const joined = await joinClassic(groupId, metadata, { protocolType });
    await owner.call(apis.SyncGroup, { groupId, ...joined, assignments: [{ ...joined, assignment }] });
    const namesFor = async (client) => {
      const [member] = (await client.call(apis.DescribeGroups, { groups: [groupId] })).groups[0].members;
      return String(Buffer.concat([member.memberMetadata, member.memberAssignment])).match(/orders|secrets/g);
    };
    assert.deepEqual(await namesFor(owner), ['orders', 'secrets', 'orders', 'secrets']);
    assert.deepEqual(await namesFor(guest), protocolType === 'consumer' ? ['orders', 'orders'] : null);
  }
});

test('a member may name more than 1,000 topics, and LeaveGroup removes it once', async () => {
  const topics = Array.from({ length: 1_001 }, (_, index) => `t${index}`);
  await joinClassic('wide', encodeSubscription(topics), { groupInstanceId: 'i' });
  const members = ['wrong', '', ''].map((memberId) => ({ memberId, groupInstanceId: 'i' }));
  const left = await owner.call(apis.LeaveGroup, { groupId: 'wide', members });
  assert.deepEqual(left.members.map(errorOf), ['FENCED_INSTANCE_ID', 'NONE', 'UNKNOWN_MEMBER_ID']);
});

test('with group.protocol=consumer, patterns and descriptions follow the ACLs', async () => {
  const groupId = 'shared-pattern';
  const describe = async () => (await guest.call(apis.ConsumerGroupDescribe, { groupIds: [groupId] })).groups[0];
  const subscribedTopicRegex = `${'x'.repeat(300)}|.*`;
  await joinConsumer(guest, groupId, { subscribedTopicRegex });
  const [member] = (await describe()).members;
  assert.deepEqual(
    member.assignment.topicPartitions.map(({ topicName }) => topicName),
    ['orders'],
  );
  assert.equal(member.subscribedTopicRegex, subscribedTopicRegex);
  await joinConsumer(owner, groupId, { memberId: 'other', subscribedTopicNames: ['secrets'] });
  const denied = await describe();
  assert.equal(errorOf(denied), 'TOPIC_AUTHORIZATION_FAILED');
  assert.doesNotMatch(JSON.stringify(denied), /secrets/);
});

test("with group.protocol=consumer, each refusal has Kafka's code", async () => {
  const groupId = 'shared-codes';
  await joinConsumer(guest, groupId, { instanceId: 'i' });
  const refusals = {
    GROUP_AUTHORIZATION_FAILED: { groupId: 'other' },
    TOPIC_AUTHORIZATION_FAILED: { subscribedTopicNames: ['secrets'] },
    INVALID_REQUEST: { topicPartitions: null },
    INVALID_REGULAR_EXPRESSION: { subscribedTopicRegex: ')\n.*' },
    UNSUPPORTED_ASSIGNOR: { serverAssignor: 'mine' },
    UNRELEASED_INSTANCE_ID: { memberId: 'other', instanceId: 'i' },
    FENCED_MEMBER_EPOCH: { memberEpoch: 9 },
  };
  for (const [code, fields] of Object.entries(refusals))
    assert.equal(errorOf(await joinConsumer(guest, groupId, fields)), code);
  const stale = { groupId, memberId: 'm', generationIdOrMemberEpoch: 9, memberEpoch: 9 };
  assert.equal(await commit({ ...stale, topics: ordersAt(1n) }), 'STALE_MEMBER_EPOCH');
  assert.equal(await commit({ ...stale, topics: ordersAt(1n) }, apis.OffsetCommit, 8), 'UNSUPPORTED_VERSION');
  assert.equal(
    errorOf((await owner.call(apis.OffsetFetch, { groups: [{ ...stale, topics: null }] })).groups[0]),
    'STALE_MEMBER_EPOCH',
  );
});

test('a group changes its protocol only while it is empty, and keeps its offsets', async () => {
  const groupId = 'migrating';
  const subscription = encodeSubscription(['orders']);
  const typeOf = async () =>
    (await owner.call(apis.ListGroups, {})).groups.find((each) => each.groupId === groupId).groupType;
  await commit({ groupId, topics: ordersAt(3n) });
  assert.equal((await joinConsumer(owner, groupId)).heartbeatIntervalMs, 5_000);
  assert.equal(errorOf(await joinClassic(groupId, subscription)), 'COORDINATOR_LOAD_IN_PROGRESS');
  await assert.rejects(native.joinGroup({ groupId, topics: ['orders'] }), /group.protocol=consumer.*stop them first/);
  await joinConsumer(owner, groupId, { memberEpoch: -1 });
  assert.equal(await typeOf(), 'consumer');
  await joinClassic(groupId, subscription);
  const waiting = await joinConsumer(owner, groupId);
  assert.equal(errorOf(waiting), 'COORDINATOR_LOAD_IN_PROGRESS');
  assert.match(waiting.errorMessage, /group.protocol=classic.*must wait until they have left/);
  assert.deepEqual([await typeOf(), await fetchOffsets(groupId)], ['classic', 'NONE 3']);
});

test('members of both protocols show their hosts, and DELETE on the group removes them at either listener', async () => {
  const operator = await cluster.user('operator', 'DELETE group stuck*');
  const reader = await cluster.user('reader', 'READ group stuck*');
  await joinClassic('stuck-gateway', encodeSubscription(['orders']), { groupInstanceId: 'pod' });
  await joinConsumer(owner, 'stuck-broker', { subscribedTopicNames: ['orders'], instanceId: 'pod' });
  for (const listener of ['gateway', 'broker']) {
    const request = { groupId: `stuck-${listener}`, memberId: 'pod' };
    assert.equal((await native.describeGroup(request)).members[0].clientHost, '127.0.0.1');
    await assert.rejects(reader[listener].consumer.removeMember(request), { code: 'UNAUTHORIZED' });
    await operator[listener].consumer.removeMember(request);
    const { groups } = await native.listGroups({ prefix: request.groupId });
    assert.equal(groups[0]?.memberCount ?? 0, 0);
  }
  const lines = cluster.audit({ rpc: 'RemoveMember', principal: 'User:operator' });
  assert.deepEqual(
    lines.map(({ request }) => request.group_id),
    ['stuck-gateway', 'stuck-broker'],
  );
});
