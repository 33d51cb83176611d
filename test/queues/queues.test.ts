/** Queues as an application uses them, on one cluster whose clock the tests advance. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { codec, connect, headerText, NonRetriableError, RetryLaterError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { plainWorkerTest } from './testing/worker-kinds.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { queues } = client.admin;

async function create(name, settings = {}) {
  await queues.create(name, settings);
  return client.queue(name, { value: codec.json() });
}

/** Waits until the queue has these counts, and no jobs in the other states. */
function counts(name, wanted = {}) {
  return waitFor(`${name} to have ${JSON.stringify(wanted)}`, async () => {
    const found = await queues.describe(name);
    return ['waiting', 'delayed', 'running', 'dead'].every((state) => found[state] === (wanted[state] ?? 0));
  });
}

async function deadJobs(name) {
  return await Array.fromAsync(queues.jobs(name, { state: 'dead' }));
}

test('a delayed job runs when the clock reaches its time, with everything that was added', async () => {
  const emails = await create('emails', { attempts: 5 });
  const options = { key: 'customer-7', delayMs: 60_000, jobId: 'welcome-7', headers: { source: 'test' } };
  const receipt = await emails.add({ to: 'a@example.com' }, options);
  await emails.add({ to: 'b@example.com' }, { at: new Date(fleet.clock.wallMs() + 3_600_000) });
  await emails.add({ to: 'now@example.com' }, { key: 'customer-7', at: new Date(0) });
  const jobs = [];
  await using _worker = emails.work((job) => jobs.push(job), { concurrency: 64 });
  await counts('emails', { delayed: 2 });
  assert.deepEqual(
    jobs.map(({ value }) => value.to),
    ['now@example.com'],
  );

  fleet.clock.advance(60_001);
  await counts('emails', { delayed: 1 });
  assert.deepEqual(
    { ...jobs[1], headers: jobs[1].headers.map(({ key }) => key) },
    {
      value: { to: 'a@example.com' },
      key: 'customer-7',
      headers: ['source'],
      id: 'welcome-7',
      partition: 0,
      offset: receipt.offset,
      attempt: 1,
      addedAtMs: receipt.timestampMs,
      lastError: undefined,
    },
  );
  assert.equal(headerText(jobs[1], 'source'), 'test');
  assert.equal(jobs[1].signal.aborted, false);
  fleet.clock.advance(3_600_000);
  await counts('emails');
  assert.equal(jobs.length, 3);
});

test('at is the exact due time, and orders the jobs whose time has passed', async () => {
  const queue = await create('exact');
  const nowMs = fleet.clock.wallMs();
  const later = await queue.add(0, { at: new Date(nowMs + 3_600_000) });
  assert.equal((await queue.job(later)).dueAtMs, nowMs + 3_600_000);
  for (const hours of [1, 3, 2]) await queue.add(hours, { at: new Date(nowMs - hours * 3_600_000) });
  const runs = [];
  await using _worker = queue.work((job) => runs.push([job.value, ...job.headers]));
  await counts('exact', { delayed: 1 });
  assert.deepEqual(runs, [[3], [2], [1]]);
});

test('for a client whose clock is wrong, at stays relative to that clock', async () => {
  await create('skewed');
  // This client has the real time.
  fleet.clock.advance(3_600_000);
  await using behind = await connect({ url: fleet.url });
  const queue = behind.queue('skewed');
  const { dueAtMs, addedAtMs } = await queue.job(await queue.add('x', { at: new Date(Date.now() + 600_000) }));
  assert.equal(Math.round((dueAtMs - addedAtMs) / 60_000), 10);
});

test('many workers run each job once, and each key in order across retries', async () => {
  const queue = await create('orders', { partitions: 3, backoffMs: 1 });
  await queue.addMany(Array.from({ length: 1500 }, (_, value) => ({ value, key: `key-${value % 50}` })));
  const done = new Map();
  const busyKeys = new Set();
  const overlaps = [];
  const perWorker = [0, 0, 0, 0];
  await using direct = await connect({ brokers: fleet.brokers });
  const workers = perWorker.map((_, index) =>
    (index === 0 ? direct : client).queue('orders', { value: codec.json() }).work(
      async ({ key, value, attempt }) => {
        if (busyKeys.has(key)) overlaps.push(value);
        busyKeys.add(key);
        await turn();
        busyKeys.delete(key);
        if (value % 7 === 0 && attempt < 3) throw new Error('not yet');
        done.set(key, [...(done.get(key) ?? []), value]);
        perWorker[index]++;
      },
      { concurrency: 8 },
    ),
  );
  await counts('orders');
  await Promise.all(workers.map((worker) => worker.close()));
  assert.deepEqual(overlaps, []);
  for (let key = 0; key < 50; key++) {
    assert.deepEqual(
      done.get(`key-${key}`),
      Array.from({ length: 30 }, (_, index) => key + 50 * index),
    );
  }
  assert.ok(!perWorker.includes(0), `${perWorker}`);
});

test('the clock drives the backoff, and a dead job can be retried', async () => {
  const queue = await create('flaky', { attempts: 3, backoffMs: 60_000 });
  await queue.add('x');
  const seen = [];
  await using _worker = queue.work(({ attempt, lastError }) => {
    if (seen.push([attempt, lastError]) <= 3) throw new Error(`failure ${attempt}`);
  });
  for (const [runs, advanceMs] of [
    [1, 60_001],
    [2, 90_000],
    [2, 30_001],
  ]) {
    await waitFor(`run ${runs}`, () => seen.length === runs);
    await counts('flaky', { delayed: 1 });
    assert.equal(seen.length, runs);
    fleet.clock.advance(advanceMs);
  }
  await counts('flaky', { dead: 1 });
  assert.deepEqual(seen, [
    [1, undefined],
    [2, 'Error: failure 1'],
    [3, 'Error: failure 2'],
  ]);
  await queues.retry('flaky', 'dead');
  await counts('flaky');
  assert.equal(seen[3][0], 1);
});

test('a handler chooses a permanent failure or the time of the retry', async () => {
  const queue = await create('choices', { backoffMs: 0 });
  const errors = {
    permanent: new NonRetriableError('no such user'),
    delay: new RetryLaterError('busy', { delayMs: 600_000 }),
    time: new RetryLaterError('closed', { at: new Date(fleet.clock.wallMs() + 3_600_000) }),
    invalid: new RetryLaterError('oops', { delayMs: Number.NaN }),
  };
  await queue.addMany(Object.keys(errors).map((value) => ({ value })));
  await using _worker = queue.work(({ value, attempt }) => {
    if (attempt === 1) throw errors[value];
  });
  await counts('choices', { delayed: 2, dead: 1 });
  const [permanent] = await deadJobs('choices');
  assert.equal(permanent.error, 'NonRetriableError: no such user');
  fleet.clock.advance(600_001);
  await counts('choices', { delayed: 1, dead: 1 });
  fleet.clock.advance(3_000_000);
  await counts('choices', { dead: 1 });
});

test('anything can be thrown, and a job that does not decode is dead', async () => {
  const queue = await create('odd', { attempts: 1 });
  const revoked = Proxy.revocable({}, {});
  revoked.revoke();
  const thrown = [undefined, null, '', '\ud800', Symbol('s'), 1n, Object.create(null), revoked.proxy];
  await queue.addMany(Array.from({ length: 1000 }, (_, value) => ({ value })));
  await client.queue('odd').add('{not json');
  await client.producer().send('odd', null);
  const errors = [];
  await using _worker = queue.work(
    ({ value }) => Promise.reject(value < thrown.length ? thrown[value] : new Error('€'.repeat(10_000))),
    { concurrency: 1000, onError: (error) => errors.push(error) },
  );
  await counts('odd', { dead: 1002 });
  const dead = await deadJobs('odd');
  assert.ok(dead.every(({ error }) => error.length > 0 && error.length <= 1000));
  assert.match(dead[1000].error, /^the worker's codec cannot decode its value: SyntaxError/);
  assert.equal(dead[1001].error, 'its record has no value');
  assert.match(errors[0].message, /^job 0:1000 of queue odd is dead/);
  assert.equal(errors.length, 2);
});

test("a transaction's jobs run only if it commits, and use the queue's codecs", async () => {
  const queue = await create('atomic');
  await client.admin.topics.create('ledger');
  const values = [];
  await using _worker = queue.work(({ value }) => values.push(value));
  await using producer = client.transactionalProducer({ transactionalId: 'shop' });
  const aborted = producer.transaction(async (transaction) => {
    await queue.add({ order: 1 }, { transaction });
    throw new Error('changed my mind');
  });
  await assert.rejects(aborted, /changed my mind/);
  const misplaced = producer.transaction(async (transaction) => {
    void queue.add({ order: 2 }, { transaction });
    void client.queue('ledger').add('x', { transaction });
  });
  await assert.rejects(misplaced, { code: 'INVALID_CONFIG' });
  await producer.transaction(async (transaction) => {
    await transaction.send('ledger', 'paid');
    void queue.addMany([{ value: { order: 3 } }, { value: { order: 4 } }], { transaction });
  });
  await waitFor('the committed jobs', () => values.length === 2);
  await counts('atomic');
  assert.deepEqual(values, [{ order: 3 }, { order: 4 }]);
});

test('a job ID drops duplicates until the deduplication time is over', async () => {
  const queue = await create('once', { deduplicationMs: 600_000 });
  const values = [];
  await queue.addMany([1, 2].map((value) => ({ value, jobId: 'a' })));
  await using _worker = queue.work(({ value }) => values.push(value));
  await counts('once');
  await queue.add(3, { jobId: 'a' });
  await counts('once');
  fleet.clock.advance(600_001);
  await queues.describe('once');
  await queue.add(4, { jobId: 'a' });
  await counts('once');
  assert.deepEqual(values, [1, 4]);
});

test('a Kafka client adds jobs with the two headers', async (t) => {
  const queue = await create('from-kafka');
  const kafka = new Kafka({ brokers: fleet.kafkaBrokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  t.after(() => producer.disconnect());
  const messages = [
    { value: '1', key: 'k', headers: { 'fleetmq-delay-ms': '60000', 'fleetmq-job-id': 'a' } },
    { value: '2', headers: { 'fleetmq-job-id': 'a' } },
    { value: '3', headers: { 'fleetmq-delay-ms': 'soon' } },
    { value: '4' },
  ];
  await producer.send({ topic: 'from-kafka', messages });
  const jobs = [];
  await using _worker = queue.work(({ value, key, id }) => jobs.push([value, key, id]));
  await counts('from-kafka', { delayed: 1, dead: 1 });
  fleet.clock.advance(60_001);
  await counts('from-kafka', { dead: 1 });
  assert.deepEqual(jobs, [
    [4, null, undefined],
    [1, 'k', 'a'],
  ]);
});

test('invalid jobs are refused before anything is sent', async () => {
  const queue = await create('strict');
  const cases = [
    [{ delayMs: -1 }, /delayMs is -1/],
    [{ delayMs: 367 * 86_400_000 }, /366 days/],
    [{ delayMs: '5' }, /delayMs is "5"/],
    [{ at: new Date(Number.NaN) }, /a valid Date/],
    [{ at: new Date(fleet.clock.wallMs() + 367 * 86_400_000) }, /more than 366 days ahead/],
    [{ at: new Date(), delayMs: 1 }, /not both/],
    [{ jobId: '' }, /1 to 200 bytes/],
    [{ jobId: '€'.repeat(67) }, /1 to 200 bytes/],
    [{ jobId: '\ud800' }, /1 to 200 bytes/],
    [{ headers: { 'fleetmq-job-id': 'a' } }, /reserved/],
    [{ delay: 5 }, /use delayMs/],
    [{ startAfter: 5 }, /use delayMs/],
    [{ singletonKey: 'a' }, /use jobId/],
    [{ attempts: 0 }, /attempts is 0/],
    [{ priority: 9 }, /priority is 9/],
    [{ backoff: { type: 'custom', delay: 5 } }, /backoff is an object/],
    [{ backoff: { type: 'fixed', delay: 5, jitter: 0.5 } }, /backoff is an object/],
    [{ ifPending: 'keep' }, /needs a jobId/],
    [{ key: 7 }, /invalid key/],
  ];
  for (const [options, message] of cases) {
    await assert.rejects(queue.add('x', options), { code: 'INVALID_REQUEST', message });
    await assert.rejects(queue.addMany([{ value: 'fine' }, { value: 'x', ...options }]), { message });
  }
  await assert.rejects(queue.add('x', { ttl: 5 }), /do not expire/);
  await assert.rejects(queue.add(null), /value is null/);
  await assert.rejects(queue.addMany([{ to: 'a' }]), /jobs\[0\]: .* does not accept "to"/);
  await assert.rejects(queue.addMany([{ value: 1 }], { delayMs: 5 }), /put it in each job/);
  await assert.rejects(queue.add('x', { signal: AbortSignal.abort() }), { code: 'CANCELLED' });
  assert.throws(() => queue.work(() => undefined, { concurrency: 0 }), { code: 'INVALID_CONFIG' });
  assert.throws(() => client.queue('no spaces'), { code: 'INVALID_REQUEST' });
  assert.deepEqual(await queue.addMany([]), []);
  assert.equal((await queue.add('x')).offset, 0);
});

plainWorkerTest('a missing queue or a plain topic fails add and ends a worker', async () => {
  await client.admin.topics.create('plain');
  for (const [name, code] of [
    ['missing', 'TOPIC_NOT_FOUND'],
    ['plain', 'INVALID_CONFIG'],
  ]) {
    await assert.rejects(client.queue(name).add('x'), { code });
    const errors = [];
    const worker = client.queue(name).work(assert.fail, { onError: (error) => errors.push(error.code) });
    await assert.rejects(worker.done, { code, message: /^the worker of queue \w+ has stopped/ });
    assert.deepEqual(errors, [code]);
    await worker.close();
  }
  await client.admin.topics.delete('plain');
  await (await create('plain')).add('x');
});

test('a paused queue leases nothing until it is resumed', async () => {
  const queue = await create('pausing');
  const values = [];
  await queues.pause('pausing');
  await using _worker = queue.work(({ value }) => values.push(value));
  await queue.add(1);
  await waitFor('the worker to wait', async () => (await queues.describe('pausing')).workers === 1);
  await counts('pausing', { waiting: 1 });
  await queues.resume('pausing');
  await counts('pausing');
  assert.deepEqual(values, [1]);
});

test("the client's close lets running jobs finish and add others, and leases no more", async () => {
  await (await create('closing')).addMany([1, 2, 3].map((value) => ({ value })));
  const other = await connect({ url: fleet.url });
  const queue = other.queue('closing', { value: codec.json() });
  const gate = Promise.withResolvers();
  let started = 0;
  const handle = async ({ value }) => {
    started++;
    await gate.promise;
    void queue.add(10 * value);
  };
  const worker = queue.work(handle, { concurrency: 2 });
  // The queue counts a job as running before its worker has received it.
  await waitFor('both handlers to start', () => started === 2);
  const closed = other.close();
  gate.resolve();
  await Promise.all([closed, worker.done]);
  const left = await Array.fromAsync(queues.jobs('closing'));
  assert.deepEqual(
    left.map(({ value, state, attempt }) => [codec.json().decode(value), state, attempt]),
    [3, 10, 20].map((value) => [value, 'waiting', 0]),
  );
});

test('a close that times out, or an aborted worker, returns the job without using an attempt', async () => {
  const queue = await create('stuck');
  await queue.add(1);
  let started = 0;
  const untilAborted = ({ signal }) => {
    started++;
    return new Promise((_, reject) => signal.addEventListener('abort', reject));
  };
  const aborting = new AbortController();
  const aborted = queue.work(untilAborted, { signal: aborting.signal });
  await waitFor('the handler to start', () => started === 1);
  aborting.abort();
  await aborted.done;
  await counts('stuck', { waiting: 1 });

  const worker = queue.work(untilAborted);
  await waitFor('the handler to start again', () => started === 2);
  const timedOut = assert.rejects(worker.close({ timeoutMs: 5000 }), { code: 'TIMEOUT' });
  fleet.clock.advance(5000);
  await timedOut;
  await counts('stuck', { waiting: 1 });
  const [{ attempt, error }] = await Array.fromAsync(queues.jobs('stuck'));
  assert.deepEqual([attempt, error], [0, undefined]);
});

test('a long job keeps its lease, and loses it if the clock jumps past it', async () => {
  const queue = await create('long', { leaseMs: 60_000 });
  await queue.add(1);
  const jobs = [];
  const errors = [];
  await using _worker = queue.work(
    async (job) => {
      if (jobs.push(job) > 1) return;
      await new Promise((_, reject) => job.signal.addEventListener('abort', reject));
    },
    { onError: (error) => errors.push(error) },
  );
  await waitFor('the job', () => jobs.length === 1);
  for (let step = 0; step < 30; step++) {
    fleet.clock.advance(5000);
    await counts('long', { running: 1 });
  }
  assert.deepEqual([jobs.length, errors], [1, []]);
  fleet.clock.advance(61_000);
  await counts('long');
  assert.deepEqual(errors, [jobs[0].signal.reason]);
  assert.equal(errors[0].name, 'LeaseLostError');
  assert.equal(jobs.length, 2);
});

test('the records below the oldest unfinished job are deleted', async () => {
  const queue = await create('trimmed');
  await queue.addMany([{ value: 0 }, { value: 1 }, { value: 2, delayMs: 3_600_000 }, { value: 3 }]);
  await using _worker = queue.work(() => undefined);
  const startsAt = (offset) =>
    waitFor(`the log to start at ${offset}`, async () => {
      fleet.clock.advance(1000);
      const [first] = await client.admin.listOffsets('trimmed', 'earliest');
      return first.offset === offset;
    });
  await counts('trimmed', { delayed: 1 });
  await startsAt(2);
  fleet.clock.advance(3_600_000);
  await counts('trimmed');
  await startsAt(4);
});

test('a handler that returns because its signal has aborted has not completed its job', async () => {
  const queue = await create('returning');
  await queue.add(1);
  const aborting = new AbortController();
  const started = Promise.withResolvers();
  const untilAborted = ({ signal }) =>
    new Promise((resolve) => {
      signal.addEventListener('abort', resolve);
      started.resolve();
    });
  const worker = queue.work(untilAborted, { signal: aborting.signal });
  await started.promise;
  aborting.abort();
  await worker.done;
  assert.equal((await queues.describe('returning')).waiting, 1);
});

test('the jobs that an open transaction holds up count as waiting', async () => {
  const queue = await create('held-up');
  await using producer = client.transactionalProducer({ transactionalId: 'slow' });
  await producer.transaction(async (transaction) => {
    await queue.add(0, { transaction });
    await queue.addMany([{ value: 1 }, { value: 2 }]);
    const { waiting, unread } = await queues.describe('held-up');
    assert.deepEqual([waiting, unread], [3, 3]);
  });
});

test('a duplicate past the look-ahead is dropped, however long it has waited', async () => {
  const queue = await create('backlog', { deduplicationMs: 1000 });
  await queue.add('first', { jobId: 'a' });
  for (let count = 0; count < 4; count++) {
    await queue.addMany(Array.from({ length: 2000 }, () => ({ value: 'x'.repeat(100) })));
  }
  await queue.add('duplicate', { jobId: 'a' });
  const values = [];
  const first = queue.work(({ value }) => {
    values.push(value);
    void first.close();
  });
  await first.done;
  fleet.clock.advance(5000);
  await queue.add('later', { jobId: 'a' });
  await using _worker = queue.work(({ value }) => values.push(value), { concurrency: 500 });
  await counts('backlog');
  assert.deepEqual(
    values.filter((value) => !value.startsWith('x')),
    ['first', 'later'],
  );
});

test("a client's idle workers leave room on its connection for other calls", async () => {
  await queues.create('idle');
  await using own = await connect({ url: fleet.url });
  for (let count = 0; count < 200; count++) own.queue('idle').work(assert.fail);
  await waitFor('the waiting requests', async () => (await queues.describe('idle')).workers === 200);
  const queue = await create('busy');
  await queue.add(1);
  own.queue('busy').work(() => undefined);
  await counts('busy');
});
