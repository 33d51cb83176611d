/** StreamingService.Subscribe. query-follow.test.ts covers its records across leader changes. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { createLaneTransport } from '@fleetmq/rpc';
import { startFleet } from '@fleetmq/testkit';
import { dial, range, startSecondGateway } from './testing/query-calls.ts';

const fleet = await startFleet({ controllers: 1, brokers: 3, settings: { broker: { 'groups.partitions': 2 } } });
const { admin } = fleet.client;
const producer = fleet.client.producer();
const gateway = dial(fleet.url);
after(async () => {
  for (const resource of [gateway, fleet]) await resource[Symbol.asyncDispose]();
});

const send = (topic: string, values) => producer.send(values.map((value) => ({ topic, value: String(value) })));

test('sends new matching records, and its cursor resumes at another gateway', async () => {
  await admin.topics.create('readings', { partitions: 3 });
  await send('readings', [100]);
  const request = { topics: ['readings'], filter: 'value > 1' };
  using first = await gateway.subscribe(request);
  const firstCursor = first.cursor;
  await send('readings', [1, 'text', 2]);
  await first.until(({ records, failures }) => records.length > 0 && failures.length > 0);
  assert.deepEqual(first.texts, ['2']);
  assert.match(first.failures[0], /of readings-\d: no such overload.*the value is not JSON/);

  await send('readings', [3]);
  await using other = await startSecondGateway(fleet);
  using resumed = await other.subscribe({ ...request, cursor: first.cursor });
  assert.deepEqual((await resumed.until(({ records }) => records.length > 0)).texts, ['3']);
  using replayed = await other.subscribe({ ...request, cursor: firstCursor });
  assert.deepEqual((await replayed.until(({ records }) => records.length > 1)).texts.sort(), ['2', '3']);
});

test('counts exactly what the rate limit skips', async () => {
  await admin.topics.create('busy', { partitions: 2 });
  const startedAtMs = performance.now();
  using events = await gateway.subscribe({ topics: ['busy'], filter: 'value % 2 == 0', recordsPerSecondMax: 10 });
  for (let round = 0; round < 4; round++) await send('busy', range(0, 1_000));
  await events.until(({ records, skipped }) => records.length + skipped >= 2_000);
  const { length } = events.records;
  assert.equal(length + events.skipped, 2_000);
  assert.ok(length >= 10 && length <= 10 + (performance.now() - startedAtMs) / 100, `${length} records`);
});

test('refuses bad requests before the first event', async () => {
  await admin.topics.create('other', { partitions: 1 });
  using events = await gateway.subscribe({ clusterEvents: ['broker'] });
  for (const [request, message] of [
    [{}, /set topics, cluster_events or both/],
    [{ clusterEvents: ['topics'] }, /unknown category "topics".*expected topic, leader, broker, group/],
    [{ clusterEvents: ['topic'], filter: 'true' }, /needs topics/],
    [{ topics: ['absent'] }, /topic absent does not exist/],
    [{ topics: ['other'], filter: 'kye == "a"' }, /unknown variable "kye".*\n {2}kye == "a"\n {2}\^\^\^$/],
    [{ topics: ['other'], cursor: Uint8Array.of(1, 2, 3) }, /cursor is corrupt/],
    [{ topics: ['other'], cursor: events.cursor }, /cursor belongs to another request/],
  ]) {
    await assert.rejects(gateway.subscribe(request), { message });
  }
});

test("reports a topic's lifecycle", async () => {
  using events = await gateway.subscribe({ clusterEvents: ['topic', 'leader'] });
  const { topicId } = await admin.topics.create('brief', { partitions: 1 });
  await admin.topics.addPartitions('brief', 2);
  await admin.topics.delete('brief');
  const topic = { topic: 'brief', topic_id: topicId };
  assert.deepEqual((await events.until(({ changes }) => changes.length === 3)).changes, [
    { kind: 'topic_created', ...topic, partition_count: 1 },
    { kind: 'topic_changed', ...topic, partition_count: 2 },
    { kind: 'topic_deleted', ...topic, partition_count: 2 },
  ]);
});

test("reports a group's members, from before the cluster's first group or from later on", async () => {
  await admin.topics.create('jobs', { partitions: 2 });
  await using transport = createLaneTransport({ baseUrl: fleet.url });
  const groups = createClient(ConsumerService, transport);
  const join = (memberId: string) => groups.joinGroup({ groupId: 'g', memberId, clientId: 'app', topics: ['jobs'] });
  const summaryOf = ({ changes }) =>
    changes.map(({ kind, member_id, assignment }) => `${kind} ${member_id} ${assignment?.length ?? '-'}`);

  using early = await gateway.subscribe({ clusterEvents: ['group'] });
  const { memberEpoch, assignment } = await join('a');
  using late = await gateway.subscribe({ clusterEvents: ['group'] });
  await join('b');
  const a = { groupId: 'g', memberId: 'a', memberEpoch };
  const kept = (await groups.groupHeartbeat({ ...a, owned: assignment })).assignment.partitions;
  await groups.commitOffsets({ ...a, offsets: [{ topicPartition: kept[0] }] });
  await groups.leaveGroup({ ...a, memberEpoch: (await groups.groupHeartbeat({ ...a, owned: kept })).memberEpoch });
  await join('c');

  const expected = [
    'member_joined a 2',
    'member_joined b 0',
    'assignment_changed a 1',
    'member_left a -',
    'member_joined c 1',
  ];
  const hasLast = ({ changes }) => changes.at(-1)?.member_id === 'c';
  assert.deepEqual(summaryOf(await early.until(hasLast)), expected);
  assert.deepEqual(summaryOf(await late.until(hasLast)), expected.slice(1));
  assert.deepEqual(late.changes[0], {
    kind: 'member_joined',
    group_id: 'g',
    member_id: 'b',
    client_id: 'app',
    member_epoch: 2,
    assignment: [],
  });
});

test('reports a broker restart and the resulting leader changes', async () => {
  await admin.topics.create('led', { partitions: 1 });
  const id = await fleet.waitForLeader('led', 0);
  using events = await gateway.subscribe({ clusterEvents: ['leader', 'broker'] });
  await fleet.broker(id).stop();
  await events.until(({ changes }) => changes.some(({ topic }) => topic === 'led'));
  const successor = await fleet.waitForLeader('led', 0);
  await fleet.broker(id).start();
  const { changes } = await events.until(({ changes }) => changes.some(({ state }) => state === 'active'));
  assert.deepEqual(
    changes.find(({ topic }) => topic === 'led'),
    { kind: 'leader_moved', topic: 'led', partition: 0, leader_id: successor, previous_leader_id: id, leader_epoch: 2 },
  );
  // The broker is fenced in between only if its session expires before it is back.
  assert.match(
    changes.flatMap(({ kind, broker_id, state }) => (broker_id === id ? `${kind} ${state}` : [])).join(),
    /^broker_state_changed draining,(broker_state_changed fenced,)?broker_registered fenced,broker_state_changed active$/,
  );
  assert.ok(!changes.some(({ topic }) => topic?.startsWith('__')));
});
