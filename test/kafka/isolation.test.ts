/** A partition or a connection that is stuck does not hold up the others. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { InitProducerId, ListOffsets, Produce } from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { connectWire, errorOf } from './testing/wire-client.ts';

const fleet = await startTestFleet({
  controllers: 1,
  brokers: 2,
  inMemory: true,
  flags: {
    controller: ['--broker.session-timeout-ms=60s'],
    broker: ['--replica.lag-time-max-ms=5min'],
    gateway: ['--kafka.buffer-bytes=1MiB', '--limits.request-ms=10min'],
  },
});
const kafka = await connectWire(fleet.url);
after(async () => {
  kafka[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});
const place = (name, replicas) => fleet.client.admin.createTopic(name, { assignments: [replicas] });
await Promise.all([place('healthy', [1]), place('ill', [2]), place('mirrored', [1, 2])]);

/** Its timeout is longer than the test's, so it fails the test if it waits for that. */
async function write(name, value, batch = {}) {
  const topicData = [{ name, partitionData: [{ records: kafkaBatch([{ value }], batch) }] }];
  const { responses } = await kafka.call(
    Produce,
    { acks: -1, transactionalId: null, timeoutMs: 600_000, topicData },
    11,
  );
  return errorOf(responses[0].partitionResponses[0]);
}

test('requests that stop arriving fill the buffer, and others are still served', async () => {
  using stack = new DisposableStack();
  const stalled = await Promise.all([1, 2, 3].map(async () => stack.use(await connectWire(fleet.url))));
  for (const { socket } of stalled)
    socket.write(Buffer.concat([Buffer.from('05000000', 'hex'), Buffer.alloc(1_500_000)]));
  await Promise.race(stalled.map(({ closed }) => closed));
  assert.equal(await write('healthy', Buffer.alloc(900_000)), 'NONE');
});

test('a frozen broker fails only the writes to its own partitions, which are then stored once', async () => {
  const producer = await kafka.call(InitProducerId, { transactionalId: null });
  const batch = { ...producer, baseSequence: 0 };
  assert.deepEqual([await write('ill', 'before'), await write('mirrored', 'before')], ['NONE', 'NONE']);
  fleet.processes.signal('broker', 2, 'SIGSTOP');
  try {
    assert.deepEqual(await Promise.all([write('ill', 'during', batch), write('healthy', 'v')]), [
      'REQUEST_TIMED_OUT',
      'NONE',
    ]);
    assert.equal(await write('ill', 'during', batch), 'NOT_LEADER_OR_FOLLOWER');

    assert.equal(await kafka.produce('mirrored', [{ value: 'a' }, { value: 'b' }], { acks: 1 }), 1);
    const { error, values } = await kafka.fetch('mirrored', 2);
    assert.deepEqual([error, values], ['NONE', []], 'an offset that only the leader has is not out of range');
  } finally {
    fleet.processes.signal('broker', 2, 'SIGCONT');
  }
  await waitFor('the retry', async () => (await write('ill', 'during', batch)) === 'NONE');
  const stored = await waitFor('the records', async () => (await kafka.fetch('ill')).values.join());
  assert.equal(stored, 'before,during');
});

test('a partition without a leader is refused without waiting for one', async () => {
  await fleet.processes.kill('broker', 2, 'SIGTERM');
  assert.deepEqual([await write('ill', 'v'), await write('healthy', 'v')], ['NOT_LEADER_OR_FOLLOWER', 'NONE']);
  const topics = ['ill', 'healthy'].map((name) => ({ name, partitions: [{ timestamp: -1n }] }));
  assert.deepEqual(
    (await kafka.call(ListOffsets, { topics })).topics.map(({ partitions }) => errorOf(partitions[0])),
    ['NOT_LEADER_OR_FOLLOWER', 'NONE'],
  );
});
