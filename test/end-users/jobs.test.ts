/** End users add, follow and cancel the jobs with their own keys. To them, any other job does not exist. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { ownKeys, pagesOf } from './testing/pages.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const settings = { gateway: { 'limits.calls-per-broker': 32 }, broker: { 'groups.partitions': 1 } };
const fleet = stack.use(await startFleet({ secure: true, controllers: 1, brokers: 3, settings }));
const { admin } = fleet.client;
const pageOf = pagesOf(fleet, stack);
const [ann, bob] = await Promise.all([pageOf('ann'), pageOf('bob')]);
const maxWait = { seconds: 30n };
const quiet = { onError: () => undefined };
/** No test can pass by waiting for the next poll. */
const soon = { timeoutMs: 120_000 };

let count = 0;
async function newQueue(options = { keepResultsMs: 3_600_000 }) {
  const queue = `q${++count}`;
  await admin.queues.create(queue, { partitions: 1, ...options });
  const [anns, bobs, all] = [ann, bob, fleet].map(({ client }) => client.queue(queue, { value: codec.string }));
  return { queue, anns, bobs, all };
}
const at = ({ offset }) => ({ partition: 0, offset: BigInt(offset) });

async function assertHiddenFromBob(queue, receipt) {
  const ask = async (job) => [
    (await bob.rpc.getJob({ queue, job })).job,
    (await bob.rpc.awaitJobs({ queue, jobs: [job], maxWait })).jobs.map((each) => ({ ...each, offset: 0 })),
    (await bob.rpc.discardJobs({ queue, jobs: [job] })).count,
  ];
  assert.deepEqual(await ask(at(receipt)), await ask(at({ offset: 1e9 })));
}

test('each subject has its own job IDs, and a worker sees them as they were given', async () => {
  const { queue, anns, bobs, all } = await newQueue();
  const jobId = 'x'.repeat(200);
  ann.losses.push('Publish');
  const receipts = await anns.addMany(['a', 'duplicate'].map((value) => ({ value, key: 'ann/1', jobId })));
  assert.equal((await bobs.add('b', { key: 'bob/1', jobId })).offset, 2);
  await all.add('c', { jobId });
  const { id, subject, state } = await anns.job(jobId);
  assert.deepEqual([id, subject, state], [jobId, 'ann', 'waiting']);
  for (const receipt of receipts) await assertHiddenFromBob(queue, receipt);
  await using _worker = all.work((job) => `${job.value} ${job.subject} ${job.id === jobId}`);
  const results = [
    anns.result(receipts[1], soon),
    bobs.result(jobId, soon),
    all.result(jobId),
    all.result({ subject, jobId }),
  ];
  assert.deepEqual(await Promise.all(results), ['a ann true', 'b bob true', 'c undefined true', 'a ann true']);
});

test('a page replaces only its own jobs, learns of its duplicates, and cannot choose its retries', async () => {
  const { anns, bobs } = await newQueue({});
  const draft = (key, more = {}) => ({
    key,
    jobId: 'draft',
    ifPending: 'replace',
    ...(!more.ifPending && { maxWaitMs: 86_400_000 }),
    ...more,
  });
  await bobs.add("bob's", draft('bob/1'));
  for (const value of ['old', 'new']) await anns.add(value, draft('ann/1'));
  const { isDuplicate } = await anns.add('dropped', draft('ann/1', { ifPending: 'keep', checkDuplicate: true }));
  assert.deepEqual(
    [isDuplicate, (await anns.job('draft')).value, (await bobs.job('draft')).value],
    [true, 'new', "bob's"],
  );
  await assert.rejects(anns.add('x', { key: 'ann/1', attempts: 1_000 }), /fleetmq-job-attempts" is reserved/);
});

test("a backend's job belongs to its key, and a duplicate does not lead to another user's", async () => {
  const { queue, anns, bobs, all } = await newQueue();
  const receipts = await all.addMany(['ann/1', 'bob/1', null].map((key) => ({ value: 'x', key, jobId: 'report' })));
  await using _worker = all.work(({ key }) => key);
  assert.equal(await anns.result('report', soon), 'ann/1');
  assert.deepEqual([await bobs.job('report'), await anns.job(receipts[1])], [undefined, undefined]);
  for (const receipt of receipts) await assertHiddenFromBob(queue, receipt);
});

test('a page sees no stacks or worker IDs, and cannot work or manage the queue', async () => {
  const { queue, anns, all } = await newQueue({ keepResultsMs: 60_000, attempts: 1 });
  const receipt = await anns.add('x', { key: 'ann/1' });
  await using _worker = all.work(async () => {
    const { state, workerId } = await anns.job(receipt);
    throw new Error(`${state} at ${workerId}`);
  }, quiet);
  const [dead] = (await ann.rpc.awaitJobs({ queue, jobs: [at(receipt)], maxWait })).jobs;
  assert.match(dead.error, /running at undefined/);
  assert.deepEqual([dead.stack, (await anns.job(receipt)).stack], ['', undefined]);
  await assertHiddenFromBob(queue, receipt);
  for (const name of [
    'pollJobs',
    'pollQueues',
    'listJobs',
    'describeQueue',
    'retryJobs',
    'discardJobs',
    'setSchedule',
    'listSchedules',
    'deleteSchedule',
  ])
    await assert.rejects(ann.rpc[name]({ queue, allDead: true }), /may not/, name);
  await assert.rejects(anns.add('x', { key: 'ann/1', jobId: 'fleetmq-schedule:daily:1' }), /cannot begin/);
  assert.match((await all.job(receipt)).stack, /jobs\.test/);
});

test("cancelling takes WRITE or DELETE on the key, and DELETE of the token's creator", async () => {
  const { queue, anns, all } = await newQueue({});
  const cancel = async (receipt, operation, creator) =>
    (await pageOf('ann', ownKeys('ann', [operation]), creator)).client.queue(queue).cancel(receipt);
  const [first, second] = await all.addMany([1, 2].map(() => ({ value: 'x', key: 'ann/1' })));
  const auth = { username: 'app', password: 'the password of app' };
  await admin.users.set(auth.username, auth.password);
  const acls = [
    ['READ', 'topic'],
    ['WRITE', 'topic'],
    ['CREATE', 'token'],
  ];
  await admin.acls.create(
    acls.map(([operation, resourceType]) => ({ principal: 'User:app', operation, resourceType, resourceName: '*' })),
  );
  await using app = await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth });
  await assert.rejects(cancel(first, 'WRITE', app), /may not DELETE/);
  await assert.rejects(cancel(first, 'READ'), /may not DELETE/);
  assert.equal((await bob.rpc.discardJobs({ queue, jobs: [at(first)] })).count, 0);
  assert.deepEqual([await cancel(first, 'WRITE'), await cancel(second, 'DELETE')], [true, true]);
  await anns.add('x', { key: 'ann/1', jobId: 'later', delayMs: 600_000 });
  assert.equal((await anns.job('later')).state, 'delayed');
  ann.losses.push('DiscardJobs');
  assert.equal(await anns.cancel('later'), true);
});

test('jobs in the backlog are found, hidden and cancelled in the same way', async () => {
  const { queue, anns, bobs, all } = await newQueue();
  for (const length of [2_100, 200])
    await all.addMany(Array.from({ length }, () => ({ value: 'x'.repeat(length > 200 ? 1 : 2_000) })));
  await admin.queues.describe(queue);
  const [kept, dropped] = await anns.addMany(
    ['kept', 'dropped', 'dropped'].map((jobId) => ({ value: jobId, key: 'ann/1', jobId })),
  );
  const [original, duplicate] = await all.addMany(
    ['ann/1', 'bob/1'].map((key) => ({ value: 'shared', key, jobId: 'shared' })),
  );
  assert.ok((await admin.queues.describe(queue)).unread >= 5);
  assert.deepEqual([(await anns.job('kept')).offset, await bobs.job('kept')], [kept.offset, undefined]);
  assert.deepEqual([await anns.cancel('dropped'), await bobs.cancel(duplicate)], [true, true]);
  for (const receipt of [kept, dropped]) await assertHiddenFromBob(queue, receipt);
  const results = Promise.all([kept, original].map((receipt) => anns.result(receipt, soon)));
  await using _worker = all.work(({ value }) => value.slice(0, 10), { concurrency: 500 });
  assert.deepEqual(await results, ['kept', 'shared']);
  assert.equal((await anns.job('dropped')).state, 'cancelled');
});

test('more waits than the gateway has calls hold up no worker, and a waiter ID ends only its own wait', async () => {
  const { queue, anns, bobs, all } = await newQueue();
  const receipts = await anns.addMany(
    Array.from({ length: 100 }, (_, index) => ({ value: String(index), key: `ann/${index}` })),
  );
  const waits = receipts.map((each) =>
    ann.rpc.awaitJobs({ queue, jobs: [at(each)], maxWait, waiterId: `w${each.offset}` }),
  );
  await ann.rpc.awaitJobs({ queue, jobs: [at(receipts[0])], waiterId: 'w0' });
  await bob.rpc.awaitJobs({ queue, jobs: [at(await bobs.add('0', { key: 'bob/1' }))], waiterId: 'w1' });
  assert.deepEqual((await waits.shift()).jobs, []);
  // This queue finds the only shared call in use.
  const other = await newQueue();
  const polled = other.anns.result(await other.anns.add('x', { key: 'ann/1', delayMs: 200 }), soon);
  await using _other = other.all.work(() => 'polled');
  assert.equal(await polled, 'polled');
  await using _worker = all.work(({ value }) => Number(value), { concurrency: 50 });
  const results = (await Promise.all(waits)).map(({ jobs }) => codec.json().decode(jobs[0].result));
  assert.deepEqual(
    results,
    receipts.slice(1).map(({ offset }) => offset),
  );
});

test('a repeated wait gets a result that has arrived in between, and opens nothing to another user', async () => {
  const { queue, anns, all } = await newQueue();
  const receipt = await anns.add('x', { key: 'ann/1' });
  const request = { queue, jobs: [at(receipt)] };
  assert.deepEqual((await ann.rpc.awaitJobs({ ...request, maxWait: { nanos: 500e6 } })).jobs, []);
  await assertHiddenFromBob(queue, receipt);
  await using _worker = all.work(() => 7);
  await all.result(receipt);
  assert.equal(await anns.result(receipt, soon), 7);
});

test('jobs keep their owner after the log is trimmed and the coordinator fails over', async () => {
  const { queue, anns, all } = await newQueue();
  const done = await anns.add('done', { key: `ann/${'é'.repeat(1_000)}`, jobId: 'done' });
  const plain = await anns.add('plain', { key: 'ann/1' });
  const later = await anns.add('later', { key: 'ann/2', delayMs: 3_600_000 });
  await using _worker = all.work(({ value }) => value, quiet);
  await anns.result(plain, soon);
  await waitFor(
    'the trim',
    async () => {
      fleet.clock.advance(1_000);
      return (
        (await Array.fromAsync(fleet.client.consumer({ topic: queue, from: 'earliest', until: 'end' }))).length === 1
      );
    },
    { retryErrors: true },
  );
  const waiting = anns.result(later);
  await fleet.broker((await admin.queues.describe(queue)).coordinatorId).stop();
  assert.deepEqual([await anns.result('done'), await anns.result(plain)], ['done', 'plain']);
  for (const receipt of [done, plain, later]) await assertHiddenFromBob(queue, receipt);
  await admin.queues.retry(queue, [later]);
  assert.equal(await waiting, 'later');
});
