/** Rate limits, postponing, timeouts and events, and how workers share jobs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NonRetriableError, PostponeError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { numbered, startQueue } from './testing/start-queue.ts';
import { plainWorkerTest } from './testing/worker-kinds.ts';

test('a rate limit holds across workers and a restart, until it is removed', async (t) => {
  const rateLimit = { max: 3, perMs: 3_600_000 };
  const { fleet, client, queue, describe, idle, restart } = await startQueue(t, { rateLimit });
  await queue.addMany(numbered(10));
  let runs = 0;
  for (const concurrency of [2, 8]) queue.work(() => runs++, { concurrency, onError() {} });
  const stopsAt = async (count) => {
    await waitFor(`${count} jobs`, async () => runs >= count && (await describe()).running === 0);
    assert.partialDeepStrictEqual(await describe(), {
      waiting: 10 - count,
      rateLimited: true,
      settings: { rateLimit },
    });
  };
  await stopsAt(3);
  await restart();
  await stopsAt(3);
  fleet.clock.advance(rateLimit.perMs + 1);
  await stopsAt(6);
  await client.admin.queues.configure('q', { rateLimit: false });
  await idle();
  await assert.rejects(
    client.admin.queues.configure('q', { rateLimit: { max: 1, duration: 5 } }),
    /rateLimit is an object/,
  );
});

test('postponing uses no attempt, a timeout does, and events report both ends', async (t) => {
  const { queue } = await startQueue(t, { attempts: 2, backoffMs: 1 });
  await queue.addMany(['hangs', 'busy'].map((value) => ({ value, key: 'k' })));
  const [delays, events, warnings] = [[1, Number.NaN, 0], [], []];
  const handler = ({ value }) => {
    if (value === 'hangs') return new Promise(() => {});
    if (delays.length > 0) throw new PostponeError('429', { delayMs: delays.pop() });
    return 'sent';
  };
  const worker = queue.work(handler, { timeoutMs: 20, jitter: 1, onError: ({ message }) => warnings.push(message) });
  for (const name of ['completed', 'failed', 'dead'])
    worker.on(name, ({ attempt, signal }, detail) =>
      events.push([name, attempt, signal.aborted, detail.code ?? detail]),
    );
  worker.on('dead', () => assert.fail('a bug'));
  await waitFor('the events', () => events.length === 4);
  assert.deepEqual(events, [
    ['failed', 1, true, 'TIMEOUT'],
    ['failed', 2, true, 'TIMEOUT'],
    ['dead', 2, true, 'TIMEOUT'],
    ['completed', 1, false, 'sent'],
  ]);
  assert.match(warnings.join(), /"dead" listener failed.*its PostponeError is invalid/);
});

// A prefix worker only watches for jobs, so the first one to be woken may lease them all.
plainWorkerTest('idle workers share a burst', async (t) => {
  const { queue, describe, idle } = await startQueue(t);
  const counts = [0, 0, 0];
  for (const index of counts.keys()) queue.work(() => counts[index]++, { concurrency: 32 });
  await waitFor('idle workers', async () => (await describe()).workers === 3);
  await queue.addMany(numbered(30));
  await idle();
  assert.deepEqual(counts, [10, 10, 10]);
});

test("a worker's jobs count as consumed", async (t) => {
  const { client, queue } = await startQueue(t);
  queue.work(() => undefined);
  const isCounted = async () => {
    await queue.add(0);
    const { samples } = await client.admin.metrics.throughput({ windowMs: 60_000 });
    return samples.some(({ recordsOutPerSecond }) => recordsOutPerSecond > 0);
  };
  await waitFor('the consumed rate', isCounted, { intervalMs: 200 });
});

test("BullMQ's order of arguments is refused", async (t) => {
  const { queue, describe } = await startQueue(t);
  await assert.rejects(queue.add('welcome', { to: 'a' }, {}), /"to": .* but no name/);
  await assert.rejects(queue.add('welcome', {}, { priority: 1 }), /only "welcome"/);
  assert.equal((await describe()).waiting, 0);
});

plainWorkerTest(
  'a worker leases its prefetched jobs, and returns them on closing without using an attempt',
  async (t) => {
    const { queue, describe, idle } = await startQueue(t);
    await queue.addMany(numbered(5));
    const runs = [];
    const blocked = Promise.withResolvers();
    const record = ({ value, attempt }) => runs.push(`${value}/${attempt}`);
    const worker = queue.work((job) => record(job) && blocked.promise, { prefetch: 2 });
    await waitFor('three leases', async () => runs.length > 0 && (await describe()).running === 3);
    const closed = worker.close();
    await waitFor('the release', async () => (await describe()).running === 1);
    blocked.resolve();
    await closed;
    assert.equal(runs.length, 1);
    queue.work(record, { prefetch: 2 });
    await idle();
    assert.deepEqual(runs.toSorted(), ['0/1', '1/1', '2/1', '3/1', '4/1']);
  },
);

plainWorkerTest('a worker gives up its prefetched jobs when the queue is paused or gets a limit', async (t) => {
  const { client, queue, describe } = await startQueue(t);
  await queue.addMany(numbered(5));
  const blocked = Promise.withResolvers();
  queue.work(() => blocked.promise, { prefetch: 2 });
  const holds = (count) => waitFor(`${count} leases`, async () => (await describe()).running === count);
  const { queues } = client.admin;
  for (const [limit, lift] of [
    [() => queues.pause('q'), () => queues.resume('q')],
    [() => queues.configure('q', { runningLimit: 4 }), () => queues.configure('q', { runningLimit: false })],
    [() => queues.configure('q', { rateLimit: { max: 9, perMs: 9 } }), () => undefined],
  ]) {
    await holds(3);
    await limit();
    await holds(1);
    await lift();
  }
  blocked.resolve();
});

test('a job that ends after its lease does not run again if no other worker has taken it', async (t) => {
  const { fleet, queue, describe, idle } = await startQueue(t, { leaseMs: 600_000 });
  await queue.add(1);
  const end = Promise.withResolvers();
  let runs = 0;
  queue.work(() => ++runs && end.promise, { onError() {} });
  await waitFor('the job', () => runs === 1);
  await waitFor('the lease to expire', async () => {
    fleet.clock.advance(601_000);
    return (await describe()).waiting === 1;
  });
  end.resolve();
  await idle();
  assert.equal(runs, 1);
});

test('every run has a greater number, although the attempt repeats', async (t) => {
  const { client, queue, describe, idle, restart } = await startQueue(t);
  await queue.add(1);
  const runs = [];
  const aborting = new AbortController();
  const steps = [
    () => Promise.reject(new PostponeError('later', { delayMs: 0 })),
    () => Promise.reject(new NonRetriableError('dead')),
    () => Promise.reject(aborting.abort()),
    () => undefined,
  ];
  const handler = ({ attempt, run }) => steps[runs.push({ attempt, run }) - 1]();
  const worker = queue.work(handler, { signal: aborting.signal });
  await waitFor('the dead job', async () => (await describe()).dead === 1);
  await client.admin.queues.retry('q', 'dead');
  await worker.done;
  await restart();
  queue.work(handler, { onError() {} });
  await idle();
  assert.deepEqual(
    runs.map(({ attempt, run }, index) => [attempt, run > (runs[index - 1]?.run ?? 0)]),
    steps.map(() => [1, true]),
  );
});
