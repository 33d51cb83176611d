/** Jobs that finish during an outage that outlasts their lease. pause.test.ts has the frozen server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { stubOf } from '../messages/testing/calls.ts';
import { startRelay } from './testing/relay.ts';
import { startQueue } from './testing/start-queue.ts';

const leaseMs = 2_000;

/** Starts a worker with free slots behind a relay. The first run of each job waits for its gate, and then does what its name says. */
async function startJobs(t, names) {
  const started = await startQueue(t, { leaseMs, keepResultsMs: 600_000 });
  await started.client.admin.topics.create('answers');
  await started.client.admin.queues.configure('q', { streamTopic: 'answers' });
  const relay = await startRelay(t, started.fleet.url);
  const client = await connect({ url: relay.url });
  const producer = client.producer();
  const gates = Object.fromEntries(names.map((name) => [name, Promise.withResolvers()]));
  const runs = [];
  let losses = 0;
  const handler = async ({ key, signal, write }) => {
    await sleep(1, undefined, { signal });
    if (runs.push(key) > names.length) return 'repeated';
    await gates[key].promise;
    if (key === 'sends') await producer.send('answers', 'the answer');
    if (key === 'writes') {
      // As after `fetch`, a listener remains. The abort comes after the handler has returned, while its chunk waits.
      signal.addEventListener('abort', () => {});
      void write('the answer');
    }
    return key === 'stops' && signal.aborted ? 'cut short' : 'first';
  };
  const onError = ({ name }) => name === 'LeaseLostError' && losses++;
  client.queue('q').work(handler, { concurrency: 8, onError });
  const receipts = await started.queue.addMany(names.map((key) => ({ key, value: 0 })));
  await waitFor('the jobs and a waiting poll', () => runs.length === names.length);
  return {
    ...started,
    relay,
    finish: (name) => gates[name].resolve(),
    lose: (count) => waitFor('the leases to run out', () => losses >= count),
    results: () => Promise.all(receipts.map((receipt) => started.queue.result(receipt))),
    [Symbol.asyncDispose]: () => client.close({ timeoutMs: 5_000 }),
  };
}

const outages = {
  'a restart': {
    begin: ({ fleet }) => fleet.broker(1).kill(),
    end: ({ fleet }) => fleet.broker(1).start(),
  },
  'a cut link': {
    begin: ({ relay }) => relay.cut(),
    async end({ relay, describe }) {
      await waitFor('the leases to expire', async () => (await describe()).running === 0);
      relay.heal();
    },
  },
};

for (const [name, { begin, end }] of Object.entries(outages)) {
  test(`${name} repeats only the job whose handler has noticed it`, async (t) => {
    await using jobs = await startJobs(t, ['early', 'late', 'sends', 'writes', 'stops']);
    await begin(jobs);
    jobs.finish('early');
    jobs.finish('sends');
    jobs.finish('writes');
    await jobs.lose(4);
    jobs.finish('late');
    jobs.finish('stops');
    await end(jobs);
    assert.deepEqual(await jobs.results(), ['first', 'first', 'first', 'first', 'repeated']);
  });
}

test('a completion is refused once another worker has leased the job', async (t) => {
  await using jobs = await startJobs(t, ['late']);
  jobs.relay.cut();
  const second = Promise.withResolvers();
  const other = jobs.queue.work(() => second.promise);
  await new Promise((resolve) => other.on('active', resolve));
  jobs.finish('late');
  jobs.relay.heal();
  await jobs[Symbol.asyncDispose]();
  second.resolve('second');
  assert.deepEqual(await jobs.results(), ['second']);
});

test('a caller of Work completes its job after a restart', async (t) => {
  const { fleet, queue, restart } = await startQueue(t, { leaseMs: 600_000, keepResultsMs: 600_000 });
  await using stub = stubOf(fleet.url);
  const receipt = await queue.add(0);
  const { cursor } = await stub.work({ queue: 'q', wait: { seconds: 30n } });
  await restart(1_200_000);
  const request = { queue: 'q', cursor, leave: true, results: [{ ref: '0:0', text: '"first"' }] };
  const { lost } = await waitFor('the call', () => stub.work(request), { retryErrors: true });
  assert.deepEqual([lost, await queue.result(receipt)], [[], 'first']);
});

test('a caller of Work completes its job after its lease has expired, unless it was told so', async (t) => {
  const { fleet, queue } = await startQueue(t, { leaseMs: 600_000, keepResultsMs: 600_000 });
  await using stub = stubOf(fleet.url);
  const receipts = await queue.addMany([{ value: 0 }, { value: 1 }]);
  const lease = async () => (await stub.work({ queue: 'q', wait: { seconds: 30n } })).cursor;
  const [untold, told] = [await lease(), await lease()];
  await waitFor('the leases to expire', async () => {
    fleet.clock.advance(20_000);
    return (await fleet.client.admin.queues.describe('q')).running === 0;
  });
  const complete = (cursor, ref) => stub.work({ queue: 'q', cursor, leave: true, results: [{ ref, text: '"first"' }] });
  assert.deepEqual([(await complete(untold, '0:0')).lost, await queue.result(receipts[0])], [[], 'first']);
  const { cursor } = await stub.work({ queue: 'q', cursor: told, extend: true });
  assert.equal((await complete(cursor, '0:1')).lost.length, 1);
  assert.notEqual((await queue.job(receipts[1])).state, 'completed');
});
