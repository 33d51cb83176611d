/**
 * A partition that is offline, or whose leader is frozen, does not block a client's other partitions. The fault lasts until
 * every case has used its healthy partitions, so a case that waits for a stuck one never finishes.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { type Client, codec, connect } from '@fleetmq/client/node';
import { partitionOfKey } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';

/** Broker 2 has the only replica of the stuck partitions. With five batches each, they exceed `requestsMax`. */
const healthy = 0;
const stuck = [1, 2, 3, 4];
const all = [healthy, ...stuck];
const assignments = all.map((partition) => [partition === healthy ? 1 : 2]);
const neverMs = 600_000;
const wait = { timeoutMs: 300_000 };
const patient = { requestTimeoutMs: neverMs, deliveryTimeoutMs: neverMs };
const range = (length: number): number[] => Array.from({ length }, (_, index) => index);
const keyOf = (partition: number): string =>
  String(range(100).find((key) => partitionOfKey(Buffer.from(String(key)), all.length) === partition));

/** Runs before the fault. It returns what to do during the fault, which returns what to check after the repair. */
type Case = (client: Client, topic: string) => Promise<() => Promise<() => Promise<unknown>>>;

let fleet: TestFleet;

async function fill(client: Client, topic: string, options = {}, layout = assignments) {
  await fleet.client.admin.topics.create(topic, { assignments: layout, config: { 'min.insync.replicas': '1' } });
  const producer = client.producer({ ...patient, ...options });
  await waitFor('the topic', () => producer.send(all.map((partition) => ({ topic, partition, value: 'old' }))), {
    retryErrors: true,
  });
  return producer;
}

/** Sends rounds of records to all partitions, and awaits only the healthy ones. */
function producing({ bytes = 10, burst = 1, options = {} }): Case {
  return async (client, topic) => {
    const producer = await fill(client, topic, options);
    const sent = all.map((): Promise<number>[] => []);
    const send = async (partition: number) =>
      (await producer.send(topic, 'x'.repeat(bytes), { key: keyOf(partition) })).offset;
    return async () => {
      for (const round of range(24)) {
        for (const partition of [stuck[round % stuck.length], healthy]) {
          sent[partition].push(...range(burst).map(() => send(partition)));
        }
        await Promise.all(sent[healthy]);
      }
      assert.ok(producer.trySend(topic, 'last', { partition: healthy }));
      return async () => {
        // Without idempotence, a retry may duplicate a record.
        if ('idempotent' in options) return await producer.flush();
        for (const offsets of sent) assert.deepEqual(await Promise.all(offsets), range(offsets.length + 1).slice(1));
      };
    };
  };
}

function consuming({ inGroup = false, isRunning = false, from = 'earliest', until = undefined }): Case {
  return async (client, topic) => {
    const producer = await fill(client, topic);
    const group = inGroup ? topic : undefined;
    const timeouts = { requestTimeoutMs: neverMs, unavailableTimeoutMs: neverMs };
    const consumer = client.consumer({ topic, group, from, until, value: codec.string, ...timeouts });
    if (isRunning) await consumer.start();
    const seen: string[] = [];
    const read = async (): Promise<void> => {
      for await (const { partition, value } of consumer) seen.push(`${value} ${partition}`);
    };
    const expected = from === 'earliest' ? all.map((partition) => `old ${partition}`) : [];
    const exchange = async (partition: number): Promise<void> => {
      await waitFor('a position', () => consumer.position(topic, partition) !== undefined, wait);
      if (until === undefined) expected.push(`new ${(await producer.send(topic, 'new', { partition })).partition}`);
      await waitFor('a record', () => seen.includes(`${until === undefined ? 'new' : 'old'} ${partition}`), wait);
    };
    return async () => {
      const reading = read();
      await exchange(healthy);
      if (inGroup) await consumer.commit();
      return async () => {
        await Promise.all(stuck.map(exchange));
        if (until === undefined) await consumer.close();
        await reading;
        assert.deepEqual(seen.toSorted(), expected.toSorted());
      };
    };
  };
}

/** Two partitions share a leader and therefore a request, but only one of them can fail over. */
const missingFailover: Case = async (client, topic) => {
  const producer = await fill(client, topic);
  await fill(
    client,
    `${topic}-replicated`,
    {},
    all.map(() => [2, 1]),
  );
  const send = (name: string) => producer.send(name, 'x'.repeat(20_000), { partition: stuck[0] });
  await send(`${topic}-replicated`);
  return async () => {
    const waiting = send(topic);
    assert.equal((await send(`${topic}-replicated`)).offset, 2);
    return async () => assert.equal((await waiting).offset, 1);
  };
};

/** A partition whose starting offset is still unknown can be paused, and stays so when it starts. */
function pausing(isInGroup: boolean): Case {
  return async (client, topic) => {
    await fill(client, topic);
    return async () => {
      const consumer = client.consumer({ topic, from: 'earliest', ...(isInGroup && { group: topic }) });
      const records = consumer[Symbol.asyncIterator]();
      assert.equal((await records.next()).value.partition, healthy);
      consumer.pause(all.map((partition) => ({ topic, partition })));
      assert.throws(() => consumer.pause([{ topic, partition: all.length }]), /not assigned/);
      return async () => {
        await consumer.start();
        for (const partition of stuck.toReversed()) {
          consumer.resume([{ topic, partition }]);
          assert.equal((await records.next()).value.partition, partition);
        }
        await consumer.close();
      };
    };
  };
}

const cases: Record<string, Case> = {
  'a producer with a shared stream': producing({}),
  'a producer with shared requests': producing({ bytes: 20_000 }),
  'a producer without idempotence': producing({ bytes: 20_000, options: { idempotent: false, maxInFlight: 1 } }),
  'a producer whose buffer is full': producing({ bytes: 1000, burst: 20, options: { bufferBytes: 65_536 } }),
  'a producer at its record limit': producing({ burst: 20, options: { bufferRecords: 50 } }),
  async 'new producers'(client, topic) {
    await fill(fleet.client, topic);
    return async () => {
      for (const _ of range(2)) await client.producer(patient).send(topic, 'new', { partition: healthy });
      return async () => undefined;
    };
  },
  'a running consumer': consuming({ isRunning: true }),
  'a starting consumer': consuming({ from: 'latest' }),
  'a consumer that reads to the end': consuming({ until: 'end' }),
  'a running group': consuming({ inGroup: true, isRunning: true }),
  'a starting group': consuming({ inGroup: true, from: 'latest' }),
  'a group that reads to the end': consuming({ inGroup: true, until: 'end' }),
  async 'a queue'(client, topic) {
    await fleet.client.admin.queues.create(topic, { assignments });
    const queue = client.queue(topic);
    const add = (partition: number) => queue.add('x'.repeat(20_000), { key: keyOf(partition) });
    await waitFor('the queue', () => Promise.all(all.map(add)), { retryErrors: true });
    return async () => {
      const done = new Set<string>();
      const worker = queue.work(({ partition, offset }) => done.add(`${partition}/${offset}`));
      const adding = all.map(add);
      await adding[healthy];
      await waitFor('the job', () => done.has(`${healthy}/1`), wait);
      return async () => {
        await waitFor('all jobs', () => done.size === 2 * all.length, wait);
        await worker.close();
      };
    };
  },
  async 'the first call to a coordinator'(client) {
    return async () => {
      assert.equal((await client.admin.queues.describe('first-queue', { timeoutMs: neverMs })).coordinatorId, 1);
      return async () => undefined;
    };
  },
  async 'an open table'(client, topic) {
    await fleet.client.admin.topics.create(topic, { assignments, config: { 'cleanup.policy': 'compact' } });
    const table = await waitFor('the table', () => client.table(topic, { value: codec.json() }), { retryErrors: true });
    const increment = (partition: number) => table.update(keyOf(partition), (n = 0) => n + 1, { timeoutMs: neverMs });
    return async () => {
      const updates = stuck.map(increment);
      assert.deepEqual([await increment(healthy), await increment(healthy)], [1, 2]);
      return async () => assert.deepEqual(await Promise.all(updates), [1, 1, 1, 1]);
    };
  },
};

const faults = {
  frozen: {
    cases,
    begin: () => fleet.processes.signal('broker', 2, 'SIGSTOP'),
    repair: () => fleet.processes.signal('broker', 2, 'SIGCONT'),
  },
  offline: {
    cases: {
      ...cases,
      'a consumer that pauses': pausing(false),
      'a group member that pauses': pausing(true),
      'a producer that has missed a failover': missingFailover,
    },
    begin: () => fleet.processes.kill('broker', 2, 'SIGTERM'),
    repair: () => fleet.processes.restart('broker', 2),
  },
};

before(async () => {
  const flags = {
    controller: [`--broker.session-timeout-ms=${neverMs}`, '--broker.slow-ms=0'],
    broker: ['--groups.replication-factor=1', '--groups.partitions=1'],
  };
  fleet = await startTestFleet({ controllers: 1, brokers: 2, inMemory: true, flags });
  // This puts the coordinators on broker 1.
  await faults.offline.begin();
  await fleet.client.admin.queues.create('first-queue', { assignments: [[1]] });
  await fleet.client.admin.topics.create('first', { assignments: [[1]] });
  await using member = fleet.client.consumer({ topic: 'first', group: 'first' });
  await member.start();
  await faults.offline.repair();
});

after(() => fleet?.[Symbol.asyncDispose]());

for (const [state, fault] of Object.entries(faults)) {
  describe(`with ${state} partitions`, () => {
    const rows = Object.entries(fault.cases).flatMap(([name, prepare]) =>
      ['gateway', 'direct'].map((route) => ({ name: `${name} (${route})`, route, prepare, next: undefined })),
    );
    const clients: Client[] = [];
    const takeSteps = (): void => {
      for (const row of rows) {
        test(row.name, async () => {
          row.next = await row.next();
        });
      }
    };

    before(async () => {
      for (const [index, row] of rows.entries()) {
        // A direct client sends its metadata requests to the first address, which is the broker that fails.
        const entrance = row.route === 'gateway' ? { url: fleet.url } : { brokers: fleet.brokers.toReversed() };
        clients.push(await connect(entrance));
        row.next = await row.prepare(clients[index], `${state}-${index}`);
      }
    });
    after(() => Promise.allSettled(clients.map((client) => client.close({ timeoutMs: 1000 }))));

    describe('the others are served', { concurrency: true }, () => {
      before(fault.begin);
      takeSteps();
    });
    describe('they catch up after the repair', { concurrency: true }, () => {
      before(fault.repair);
      takeSteps();
    });
  });
}
