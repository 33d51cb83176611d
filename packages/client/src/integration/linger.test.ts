import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { clientWith, HeldCodec, turn } from '../testing/background.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { TestTime } from '../testing/test-time.ts';

/** A producer on a fake clock that only the test advances. */
async function start(options) {
  const stack = new AsyncDisposableStack();
  const cluster = stack.use(await FakeCluster.start({ topics: { t: 64 } }));
  const time = new TestTime();
  const producer = stack.use(clientWith(new HeldCodec().codec, cluster.url, time)).producer(options);
  const send = (partition = 0) => producer.send('t', 'v', { partition });
  const batchSizes = () => cluster.seen.map(({ records }) => records);
  /** Sends a request, and resolves with a function that lets the server respond to it. It leaves partitions 1 and 2 free. */
  const holdRequest = async (batches = 1) => {
    const { promise: hold, resolve } = Promise.withResolvers<void>();
    let hasArrived = false;
    cluster.onProduce = () => {
      cluster.onProduce = () => undefined;
      hasArrived = true;
      return { hold };
    };
    const sent = Promise.all(Array.from({ length: batches }, (_, index) => send(index === 0 ? 0 : index + 2)));
    await waitFor('the request has arrived', () => hasArrived);
    return () => {
      resolve();
      return sent;
    };
  };
  /** Makes one request after another take this long. */
  const roundTrips = async (count, ms, batches = 60) => {
    for (let i = 0; i < count; i++) {
      const respond = await holdRequest(batches);
      await time.pass(ms);
      await respond();
    }
  };
  /** Sends a record every millisecond while a request is in flight, and returns the sizes of their batches. */
  const batchesDuring = async (ms) => {
    const respond = await holdRequest();
    const sent = [];
    for (let i = 0; i < ms; i++) {
      sent.push(send(1));
      await time.pass(1);
    }
    await Promise.all([respond(), ...sent]);
    return cluster.seen.filter(({ partition }) => partition === 1).map(({ records }) => records);
  };
  return {
    time,
    producer,
    send,
    batchSizes,
    holdRequest,
    roundTrips,
    batchesDuring,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

test('by default, awaited sends wait for no timer, and concurrent callers share a batch', async () => {
  await using setup = await start({});
  const caller = async () => {
    for (let i = 0; i < 3; i++) await setup.send();
  };
  await caller();
  await Promise.all(Array.from({ length: 64 }, caller));
  assert.deepEqual(setup.batchSizes(), [1, 1, 1, 64, 64, 64]);
});

test('by default, records are batched while a request is in flight, and sent when it returns', async () => {
  await using setup = await start({});
  const respond = await setup.holdRequest();
  const sent = [];
  for (let i = 0; i < 20; i++, await turn()) sent.push(setup.send(1));
  await Promise.all([respond(), ...sent]);
  assert.deepEqual(setup.batchSizes(), [1, 20]);
});

test('by default, a slow request delays other partitions by 5 ms at most', async () => {
  await using setup = await start({});
  const respond = await setup.holdRequest();
  const sent = setup.send(1);
  await setup.time.pass(5);
  assert.equal((await sent).offset, 0);
  await respond();
});

test('batches grow while requests queue at the server, up to a wait of 100 ms', async () => {
  for (const [roundTripMs, expected] of [
    [41, 40],
    [900, 100],
  ]) {
    await using setup = await start({});
    await setup.roundTrips(1, 1);
    await setup.roundTrips(20, roundTripMs);
    assert.equal((await setup.batchesDuring(120))[0], expected);
  }
});

test('batches do not grow because the server is distant, or was busy earlier', async () => {
  await using setup = await start({});
  await setup.roundTrips(1, 20);
  await setup.roundTrips(5, 200);
  await setup.roundTrips(15, 20);
  assert.deepEqual(await setup.batchesDuring(20), [5, 5, 5, 5]);
});

test('a light producer does not wait longer when its server becomes busy or more distant', async () => {
  await using setup = await start({});
  await setup.roundTrips(1, 1, 1);
  await setup.roundTrips(20, 200, 2);
  assert.deepEqual(await setup.batchesDuring(20), [5, 5, 5, 5]);
});

test("one partition's full batches do not postpone those of another", async () => {
  await using setup = await start({ batchBytes: 1024 });
  await setup.roundTrips(1, 1);
  const respond = await setup.holdRequest();
  const small = setup.send(1);
  const large = [];
  for (let ms = 0; ms < 5; ms++) {
    large.push(setup.producer.send('t', '.'.repeat(2_000), { partition: 2 }));
    await setup.time.pass(1);
  }
  // The clock does not advance from here on, so the record must have been sent by now.
  assert.equal((await small).offset, 0);
  await Promise.all([respond(), ...large]);
});

test('a short deliveryTimeoutMs limits the wait for a busy server', async () => {
  await using setup = await start({ deliveryTimeoutMs: 300 });
  await setup.roundTrips(1, 1);
  await setup.roundTrips(20, 200);
  assert.equal((await setup.batchesDuring(60))[0], 30);
});

test('an explicit lingerMs applies even if nothing is in flight', async () => {
  await using setup = await start({ lingerMs: 5 });
  const warmUp = setup.send();
  await waitFor('the first record is written', async () => {
    await setup.time.pass(1);
    return setup.batchSizes().length === 1;
  });
  await warmUp;
  const first = setup.send();
  await setup.time.pass(4);
  const second = setup.send();
  await setup.time.pass(1);
  await Promise.all([first, second]);
  assert.deepEqual(setup.batchSizes(), [1, 2]);
});
