/** A cluster of real processes is stopped for longer than every timeout. Each client is silent from just before the pause. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '@connectrpc/connect';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { ConsumerGroupHeartbeat, JoinGroup, SyncGroup } from '@fleetmq/kafka/messages';
import { createLaneTransport } from '@fleetmq/rpc';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { connectWire, errorOf } from '../kafka/testing/wire-client.ts';
import { stubOf } from '../messages/testing/calls.ts';

const timeoutMs = 12_000;
const timeout = { seconds: BigInt(timeoutMs / 1_000) };
const fleet = await startTestFleet({
  controllers: 1,
  brokers: 2,
  inMemory: true,
  flags: {
    controller: [`--broker.session-timeout-ms=${timeoutMs}`],
    broker: [
      `--groups.session-timeout-ms=${timeoutMs}`,
      '--groups.heartbeat-ms=500',
      '--groups.partitions=1',
      '--transactions.partitions=1',
    ],
    gateway: [`--limits.request-ms=${timeoutMs}`],
  },
});
const { client } = fleet;
const { admin } = client;
const stack = new AsyncDisposableStack();
stack.use(fleet);
after(() => stack.disposeAsync());
const consumer = createClient(ConsumerService, stack.use(createLaneTransport({ baseUrl: fleet.url })));
const messages = stack.use(stubOf(fleet.url));
const topic = 'orders';
const ended = Promise.withResolvers<void>();
stack.defer(ended.resolve);

const hasMember = (groupId: string) => () =>
  admin.groups.describe(groupId).then(
    ({ members }) => members.length > 0,
    (error) => (error.code === 'GROUP_NOT_FOUND' ? false : Promise.reject(error)),
  );

async function openTransaction(transactionalId: string, transactionTimeoutMs: number) {
  const producer = client.transactionalProducer({ transactionalId, transactionTimeoutMs });
  await new Promise((resolve, reject) => {
    const neverEnding = async (transaction) => {
      resolve(await transaction.send({ topic: 'ledger', value: 'v' }));
      await ended.promise;
    };
    producer.transaction(neverEnding).catch(reject);
  });
  return async () => (await admin.transactions.describe(transactionalId)).transaction?.state === 'open';
}

/** Each starts something that times out, and returns a probe of whether it still exists. */
const subjects: Record<string, () => Promise<() => Promise<boolean>>> = {
  async "a member's session"() {
    const { memberId, memberEpoch } = await consumer.joinGroup({ groupId: 'session', topics: [topic] });
    await consumer.groupHeartbeat({ groupId: 'session', memberId, memberEpoch });
    return hasMember('session');
  },
  async "a subscriber's processing timeout"() {
    const groupId = 'subscriber';
    const { memberId, memberEpoch } = await consumer.joinGroup({ groupId, topics: [topic] });
    const stream = consumer.subscribe({ groupId, memberId, memberEpoch, processingTimeout: timeout });
    const responses = stream[Symbol.asyncIterator]();
    await waitFor('a record', async () => (await responses.next()).value.partitions.length > 0);
    return hasMember(groupId);
  },
  async 'a Pull member'() {
    await messages.pull({ topic, group: 'pull', processingTimeout: timeout });
    return hasMember('pull');
  },
  async "a member of Kafka's classic protocol"() {
    const kafka = stack.use(await connectWire(fleet.url));
    const group = { groupId: 'classic', protocolType: 'connect', protocolName: 'p' };
    const join = { ...group, sessionTimeoutMs: timeoutMs, protocols: [{ name: 'p', metadata: Buffer.alloc(0) }] };
    const { memberId, generationId } = await kafka.call(JoinGroup, join, 3);
    assert.equal(errorOf(await kafka.call(SyncGroup, { ...group, memberId, generationId, assignments: [] })), 'NONE');
    return hasMember('classic');
  },
  async "a member of Kafka's consumer protocol"() {
    const kafka = stack.use(await connectWire(fleet.url));
    const member = { groupId: 'consumer', memberId: 'm', topicPartitions: [] };
    const join = { ...member, rebalanceTimeoutMs: 600_000, subscribedTopicNames: [topic] };
    const { memberEpoch } = await kafka.call(ConsumerGroupHeartbeat, join);
    assert.equal(errorOf(await kafka.call(ConsumerGroupHeartbeat, { ...member, memberEpoch })), 'NONE');
    return hasMember('consumer');
  },
  'a transaction': () => openTransaction('paused', timeoutMs),
  async 'an incomplete Kafka request'() {
    const { socket } = stack.use(await connectWire(fleet.url));
    socket.write(Buffer.from('0000010000', 'hex'));
    return async () => !socket.destroyed;
  },
};

function signalAll(signal: NodeJS.Signals): void {
  fleet.processes.signal('gateway', 1, signal);
  fleet.processes.signal('controller', 1, signal);
  for (const id of [1, 2]) fleet.processes.signal('broker', id, signal);
}

test('no timeout counts a pause of the cluster, and each still runs out afterwards', async (t) => {
  for (const name of [topic, 'ledger']) await admin.topics.create(name, { partitions: 1, replicationFactor: 2 });
  await messages.publish({ topic, messages: [{ text: 'order' }] });
  // The first calls create the coordinators' topics, which must not use up the timeouts.
  await messages.pull({ topic, group: 'first' });
  await openTransaction('first', 1_000);
  const { partitions } = await admin.topics.describe(topic);
  const probes = await Promise.all(
    Object.entries(subjects).map(async ([name, start]) => [name, await start()] as const),
  );
  for (const [name, exists] of probes) assert.ok(await exists(), name);
  const fetching = consumer.fetch({
    partitions: [{ topicPartition: { topic, partition: 0 }, fetchOffset: 1n }],
    maxWait: { seconds: 2n },
  });
  await admin.topics.describe(topic);

  signalAll('SIGSTOP');
  await sleep(timeoutMs + 1_000).finally(() => signalAll('SIGCONT'));

  await t.test('a fetch gets its response', async () => {
    assert.partialDeepStrictEqual((await fetching).partitions, [{ errorCode: ErrorCode.OK }]);
  });
  // Once this has timed out, the servers have checked their timeouts since the pause.
  const isOpen = await openTransaction('later', 1_000);
  await waitFor('a later timeout', async () => !(await isOpen()), { intervalMs: 100 });
  for (const [name, exists] of probes) await t.test(`${name} survives`, async () => assert.ok(await exists()));
  await t.test('no broker is fenced or leaves the ISR', async () => {
    assert.deepEqual((await admin.topics.describe(topic)).partitions, partitions);
  });
  for (const [name, exists] of probes)
    await waitFor(`the end of ${name}`, async () => !(await exists()), { intervalMs: 200 });
});
