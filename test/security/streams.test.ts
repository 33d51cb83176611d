/** Open streams end when their credentials or ACLs do, and lose nothing by it. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { OffsetBoundary } from '@fleetmq/gen/client/consumer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { clientListeners, grantOf, partitionOf, recordFor, startAccessCluster } from './testing/access-cluster.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());

let count = 0;
/** A new topic, and a user of the same name who may use it and the group of that name. */
async function newUser() {
  const name = `streams-${count++}`;
  await cluster.createTopics(name);
  return cluster.user(name, `ALL topic ${name}`, `READ group ${name}`, `CREATE token ${name}`);
}

const valuesIn = ({ partitions }) =>
  partitions.flatMap(({ batches }) =>
    batches.flatMap(({ records }) => records.map(({ value }) => Buffer.from(value).toString())),
  );

async function stored(topic: string): Promise<string[]> {
  const values = [];
  for (let cursor = new Uint8Array(); ;) {
    const response = await cluster.root.consumer.fetchBatch({ topics: [topic], cursor });
    if (response.partitions.length === 0) return values;
    values.push(...valuesIn(response));
    ({ cursor } = response);
  }
}

/** Reads a stream to its end, which must be an error. */
async function drain(responses) {
  const received = [];
  try {
    for await (const response of responses) received.push(response);
  } catch (error) {
    return { received, error };
  }
  assert.fail('the stream ended without an error');
}

/** Writes numbered records with 20 in flight until the stream fails. `interrupt` runs after 50 responses. */
async function produceUntilEnded({ producer }, topic: string, interrupt: () => Promise<unknown>) {
  const { readable, writable } = new TransformStream();
  const writer = writable.getWriter();
  let sent = 0;
  const send = () =>
    void writer.write({ ...recordFor(topic, String(sent)), correlationId: BigInt(sent++) }).catch(() => undefined);
  while (sent < 20) send();
  let interrupted: Promise<unknown>;
  async function* responses() {
    for await (const response of producer.produceStream(readable)) {
      if (response.correlationId === 50n) interrupted = interrupt();
      send();
      yield response;
    }
  }
  const { received, error } = await drain(responses());
  await interrupted;
  const withCode = (code) =>
    received.filter(({ errorCode }) => errorCode === code).map(({ correlationId }) => String(correlationId));
  return { error, acknowledged: withCode(ErrorCode.OK), unknown: withCode(ErrorCode.TIMEOUT) };
}

const revocations = {
  'its ACL is removed': ['UNAUTHORIZED', ({ name }) => cluster.revoke(name, `ALL topic ${name}`)],
  'its user is deleted': ['UNAUTHENTICATED', ({ name }) => cluster.root.admin.deleteScramUser({ name })],
  'its session is logged out': ['UNAUTHENTICATED', ({ gateway }) => gateway.auth.logout({})],
};

test('of the subscribers that share an upstream, only those that lose their ACL are ended', async () => {
  const { name: topic } = await newUser();
  await cluster.root.producer.produce(recordFor(topic, 'before'));
  const subscribers = [];
  for (const name of ['first', 'second', 'last'].map((suffix) => `${topic}-${suffix}`)) {
    const { gateway } = await cluster.user(name, `READ topic ${topic}`);
    const request = { partitions: [{ topicPartition: partitionOf(topic) }], heartbeatInterval: { seconds: 30n } };
    const stream = gateway.consumer.subscribe(request, { timeoutMs: 120_000 })[Symbol.asyncIterator]();
    assert.deepEqual(valuesIn((await stream.next()).value), ['before']);
    subscribers.push({ name, stream });
  }
  // The broker sees only the last one, who has opened the shared stream.
  const [first, second, last] = subscribers;
  for (const { name, stream } of [first, last]) {
    const ended = assert.rejects(stream.next(), { code: 'UNAUTHORIZED', message: new RegExp(name) });
    await cluster.revoke(name, `READ topic ${topic}`);
    await cluster.root.producer.produce(recordFor(topic, `after ${name}`));
    await ended;
    assert.deepEqual(valuesIn((await second.stream.next()).value), [`after ${name}`]);
    if (name === first.name) await last.stream.next();
  }
});

for (const listener of clientListeners) {
  describe(`at the ${listener}`, () => {
    for (const [what, [code, revoke]] of Object.entries(revocations)) {
      test(`an idle Subscribe ends when ${what}`, async () => {
        const user = await newUser();
        await cluster.root.producer.produce(recordFor(user.name, 'before'));
        // Neither a record nor a heartbeat is due within the deadline, so only the change can end the stream.
        const request = {
          partitions: [{ topicPartition: partitionOf(user.name) }],
          heartbeatInterval: { seconds: 30n },
        };
        const stream = user[listener].consumer.subscribe(request, { timeoutMs: 120_000 })[Symbol.asyncIterator]();
        assert.deepEqual(valuesIn((await stream.next()).value), ['before']);
        const ended = assert.rejects(stream.next(), { code });
        await revoke(user);
        await ended;
      });

      test(`a ProduceStream ends when ${what}, and has written what it acknowledged`, async () => {
        const user = await newUser();
        const { error, acknowledged, unknown } = await produceUntilEnded(user[listener], user.name, () => revoke(user));
        assert.equal(error.code, code);
        assert.deepEqual(
          (await stored(user.name)).filter((value) => !unknown.includes(value)),
          acknowledged,
        );
      });
    }

    const expiring = async ({ name, gateway }) => {
      const { token } = await gateway.auth.createToken({
        scope: [grantOf(`ALL topic ${name}`)],
        lifetime: { seconds: 2n },
      });
      return cluster.dial(listener, { token });
    };

    test('a ProduceStream ends when its token expires, and has written exactly what it acknowledged', async () => {
      const user = await newUser();
      const expire = async () => cluster.fleet.clock.advance(2_000);
      const { error, acknowledged } = await produceUntilEnded(await expiring(user), user.name, expire);
      assert.equal(error.code, 'UNAUTHENTICATED');
      assert.deepEqual(await stored(user.name), acknowledged);
    });

    test('a Subscribe that has had no record ends at expiry with a cursor that misses none', async () => {
      const user = await newUser();
      await cluster.root.producer.produce(recordFor(user.name, 'before'));
      const start = { position: { case: 'boundary', value: OffsetBoundary.LATEST } };
      const partitions = [{ topicPartition: partitionOf(user.name), start }];
      const { received, error } = await drain((await expiring(user)).consumer.subscribe({ partitions }));
      assert.equal(error.code, 'UNAUTHENTICATED');
      await cluster.root.producer.produce(recordFor(user.name, 'meanwhile'));
      for await (const response of user[listener].consumer.subscribe({ partitions, cursor: received.at(-1).cursor })) {
        assert.deepEqual(valuesIn(response), ['meanwhile']);
        break;
      }
    });

    test('a waiting Fetch gets no record that is written after its ACL is removed', async () => {
      const user = await newUser();
      const request = { partitions: [{ topicPartition: partitionOf(user.name) }], maxWait: { seconds: 10n } };
      const waiting = user[listener].consumer.fetch(request);
      await cluster.revoke(user.name, `ALL topic ${user.name}`);
      await cluster.root.producer.produce(recordFor(user.name));
      const [{ errorCode, batches }] = (await waiting).partitions;
      assert.deepEqual([errorCode, batches], [ErrorCode.UNAUTHORIZED, []]);
    });
  });
}

for (const type of ['READ group', 'ALL topic']) {
  test(`a member's Subscribe ends when it loses ${type}, and an unrelated change leaves it open`, async () => {
    const { name, gateway } = await newUser();
    const { memberId, memberEpoch } = await gateway.consumer.joinGroup({ groupId: name, topics: [name] });
    const stream = gateway.consumer.subscribe({ groupId: name, memberId, memberEpoch })[Symbol.asyncIterator]();
    assert.equal((await stream.next()).value.assignment.partitions.length, 1);
    await cluster.grant(name, 'READ topic other');
    await cluster.revoke(name, 'READ topic other');
    await cluster.root.producer.produce(recordFor(name, 'still open'));
    assert.deepEqual(valuesIn((await stream.next()).value), ['still open']);
    const ended = assert.rejects(stream.next(), { code: 'UNAUTHORIZED', message: /may not READ/ });
    await cluster.revoke(name, `${type} ${name}`);
    await ended;
  });
}
