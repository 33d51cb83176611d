/** A partition or a connection that is stuck does not hold up the others. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Fetch, InitProducerId, Metadata, Produce } from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { connectWire, errorOf } from './testing/wire-client.ts';

const fleet = await startTestFleet({
  controllers: 1,
  brokers: 2,
  inMemory: true,
  flags: {
    controller: ['--broker.session-timeout-ms=5min'],
    broker: ['--replica.lag-time-max-ms=5min'],
    gateway: ['--kafka.buffer-bytes=1MiB', '--limits.request-ms=10min'],
  },
});
const kafka = await connectWire(fleet.url);
after(async () => {
  kafka[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});
const place = (name, replicas) => fleet.client.admin.topics.create(name, { assignments: [replicas] });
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
    socket.write(Buffer.concat([Buffer.from('00f00000', 'hex'), Buffer.alloc(1_500_000)]));
  await Promise.race(stalled.map(({ closed }) => closed));
  assert.equal(await write('healthy', Buffer.alloc(900_000)), 'NONE');
});

test('without the controllers, a missing topic and a new producer get errors that clients retry', async () => {
  assert.equal(await write('healthy', 'v'), 'NONE');
  fleet.processes.signal('controller', 1, 'SIGSTOP');
  try {
    // Waiting for the controllers each time would take longer than the test may.
    for (let count = 0; count < 500; count++) {
      const { topics } = await kafka.call(Metadata, { topics: [{ name: 'missing' }] });
      assert.deepEqual(
        [errorOf(topics[0]), await write('missing', 'v')],
        new Array(2).fill('UNKNOWN_TOPIC_OR_PARTITION'),
      );
    }
    assert.equal(errorOf(await kafka.call(InitProducerId, { transactionalId: null })), 'COORDINATOR_LOAD_IN_PROGRESS');
  } finally {
    fleet.processes.signal('controller', 1, 'SIGCONT');
  }
});

test('a frozen broker fails only the writes to its own partitions, which are then stored once', async () => {
  const producer = await waitFor('a producer ID', async () => {
    const response = await kafka.call(InitProducerId, { transactionalId: null });
    return response.errorCode === 0 && response;
  });
  const batch = { ...producer, baseSequence: 0 };
  assert.deepEqual([await write('ill', 'before'), await write('mirrored', 'before')], ['NONE', 'NONE']);
  fleet.processes.signal('broker', 2, 'SIGSTOP');
  try {
    assert.deepEqual(await Promise.all([write('ill', 'during', batch), write('healthy', 'v')]), [
      'REQUEST_TIMED_OUT',
      'NONE',
    ]);
    assert.equal(await write('ill', 'during', batch), 'NOT_LEADER_OR_FOLLOWER');

    const topics = ['ill', 'healthy'].map((topic) => ({ topic, partitions: [{ partitionMaxBytes: 2 ** 20 }] }));
    await waitFor('a fetch that has not waited for the frozen broker to time out', async () => {
      const [ill, healthy] = (await kafka.call(Fetch, { topics }, 12)).responses.map(({ partitions }) => partitions[0]);
      return errorOf(ill) === 'NONE' && healthy.records.length > 0;
    });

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
