/** Work through generated stubs. The simulator's "backends" scenario adds faults and a second gateway. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { nodeChecksum } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { decodeWorkCursor } from '../../services/gateway/src/wire/messages/work-cursor.ts';
import { numbered, settings, stubOf, textsOf } from './testing/calls.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1, settings });
const stub = stubOf(fleet.url);
after(async () => {
  await stub[Symbol.asyncDispose]();
  await fleet[Symbol.asyncDispose]();
});
const { queues } = fleet.client.admin;
const refsOf = (jobs) => jobs.map(({ ref }) => ref);
const leaseEndOf = ({ cursor }) => decodeWorkCursor(cursor, nodeChecksum).leaseEndMs;
const lostOf = ({ lost }) => lost.map(({ ref, cancelled }) => `${ref} ${cancelled ? 'cancelled' : 'expired'}`);

/** Creates a queue whose jobs are all ready, and returns its calls. */
async function queueOf(queue, messages, options = {}) {
  await queues.create(queue, { leaseMs: 600_000, keepResultsMs: 600_000, ...options });
  await stub.publish({ topic: queue, messages });
  await waitFor('the jobs', async () => (await queues.describe(queue)).waiting === messages.length);
  const jobs = fleet.client.queue(queue);
  const statusOf = (offset) => jobs.job({ partition: 0, offset });
  return {
    jobs,
    statusOf,
    work: (more = {}) => stub.work({ queue, asText: true, wait: { seconds: 30n }, ...more }),
    states: () => Promise.all(messages.map(async (_, offset) => (await statusOf(offset)).state)),
  };
}

test('a job has its key, value, ID and own headers, and one is leased by default', async () => {
  const first = { key: 'k', text: '"é"', jobId: 'one', headers: { a: 'b' } };
  const { work } = await queueOf('fields', [first, { data: Uint8Array.of(0xff) }]);
  const { jobs, cursor, lease } = await work();
  assert.deepEqual([jobs.length, jobs[0].headers, lease.seconds], [1, { a: 'b' }, 600n]);
  assert.partialDeepStrictEqual(jobs[0], { ...first, ref: '0:0', attempt: 1, lastError: '' });
  assert.ok(jobs[0].time.seconds > 0n);
  const [{ text, data, offset }] = (await work({ cursor })).jobs;
  assert.deepEqual([text, [...data], offset], ['', [0xff], 1n]);
});

test('a cursor completes the jobs that are not listed, and its retry gets the same next jobs', async () => {
  const { work, states, statusOf, jobs } = await queueOf('outcomes', numbered(9));
  const { cursor } = await work({ maxJobs: 7 });
  const hour = { seconds: 3_600n };
  const request = {
    cursor,
    maxJobs: 2,
    results: [
      { ref: '0:1', text: '{"sent":1}' },
      { ref: '0:6', text: 'x'.repeat(70_000) },
    ],
    failed: [
      { ref: '0:2', error: 'busy', delay: hour },
      { ref: '0:3', permanent: true },
    ],
    postponed: [{ ref: '0:4', delay: hour }],
    released: ['0:5'],
  };
  for (const attempt of ['first try', 'retry']) {
    const response = await work(request);
    assert.deepEqual(
      [refsOf(response.jobs), response.jobs[0].attempt, response.lost],
      [['0:5', '0:7'], 1, []],
      attempt,
    );
    assert.deepEqual(response.warnings, ['job 0:6: completed without a result, which exceeds 65536 bytes']);
    const expected = 'completed completed delayed dead delayed running completed running waiting';
    assert.equal((await states()).join(' '), expected, attempt);
  }
  assert.equal(await jobs.result({ partition: 0, offset: 0 }), undefined);
  assert.deepEqual(await jobs.result({ partition: 0, offset: 1 }), { sent: 1 });
  assert.partialDeepStrictEqual(await statusOf(2), { attempt: 1, error: 'busy' });
  assert.equal((await statusOf(4)).attempt, 0);
});

test('an invalid request completes nothing', async () => {
  const { work, states } = await queueOf('invalid', numbered(3));
  await fleet.client.admin.topics.create('plain');
  const { cursor } = await work({ maxJobs: 2 });
  const pulled = await stub.pull({ topic: 'plain', wait: {} });
  const ref = '0:0';
  for (const [more, message] of [
    [{ failed: [{ ref: '0:2' }] }, /failed\[0\] names "0:2", which is not a job of the cursor/],
    [{ failed: [{ error: 'no ref' }] }, /failed\[0\] names ""/],
    [{ cursor: '', released: [ref] }, /released\[0\] names "0:0"/],
    [{ failed: [{ ref }], results: [{ ref }] }, /failed\[0\] and results\[0\] both name job 0:0/],
    [{ progress: [{ ref, json: '1' }] }, /needs extend/],
    [{ extend: true, failed: [{ ref }] }, /extend settles no job/],
    [{ extend: true, progress: [{ ref, json: 'half' }] }, /progress\[0\].json is not valid JSON/],
    [{ extend: true, leave: true }, /only one of extend and leave/],
    [{ results: [{ ref, text: 'a', data: Uint8Array.of(1) }] }, /both text and data/],
    [{ postponed: [{ ref, delay: { seconds: 40_000_000n } }] }, /postponed\[0\].delay .* 366 days/],
    [{ maxJobs: 1_001 }, /max_jobs/],
    [{ queue: 'plain' }, /belongs to queue "invalid"/],
    [{ queue: 'plain', cursor: '' }, /plain is a topic/],
    [{ cursor: cursor.slice(0, -3) }, /corrupt/],
    [{ cursor: pulled.cursor }, /comes from Pull, not Work/],
  ])
    await assert.rejects(work({ cursor, ...more }), { code: 'INVALID_REQUEST', message });
  await assert.rejects(stub.pull({ topic: 'invalid', cursor }), { message: /comes from Work, not Pull/ });
  assert.deepEqual(await states(), ['running', 'running', 'waiting']);
});

test('extend carries progress, reports cancellations, and neither completes nor leases', async () => {
  const { work, states, statusOf, jobs } = await queueOf('extended', numbered(3));
  const { cursor } = await work({ maxJobs: 2 });
  await jobs.cancel({ partition: 0, offset: 1 });
  const extended = await work({ cursor, extend: true, progress: [{ ref: '0:0', json: '{"done":40}' }] });
  assert.deepEqual([extended.jobs, lostOf(extended)], [[], ['0:1 cancelled']]);
  assert.deepEqual((await statusOf(0)).progress, { done: 40 });
  assert.deepEqual(await states(), ['running', 'cancelled', 'waiting']);
  const left = await work({ cursor: extended.cursor, leave: true, failed: [{ ref: '0:1' }] });
  assert.deepEqual([left.cursor, lostOf(left)], ['', ['0:1 cancelled']]);
  assert.deepEqual(await states(), ['completed', 'cancelled', 'waiting']);
});

test('a cancelled job stays cancelled after its lease would have ended', async () => {
  const { work, jobs } = await queueOf('cancelled', numbered(2), { leaseMs: 3_000 });
  const leased = await work({ maxJobs: 2 });
  await jobs.cancel({ partition: 0, offset: 0 });
  const { cursor } = await work({ cursor: leased.cursor, extend: true });
  await waitFor('the other lease to end', async () => (await queues.describe('cancelled')).running === 0);
  const extended = await work({ cursor, extend: true });
  assert.deepEqual(lostOf(extended), ['0:0 cancelled', '0:1 expired']);
  const left = await work({ cursor: extended.cursor, leave: true, released: ['0:0'] });
  assert.deepEqual(lostOf(left), ['0:0 cancelled', '0:1 expired']);
});

test('a cursor is checked for lost jobs from before its lease can have ended', async () => {
  const { work } = await queueOf('early', numbered(1));
  const earliestEndMs = fleet.clock.wallMs() + 600_000;
  assert.ok(leaseEndOf(await work()) < earliestEndMs);
});

test('a late cursor changes nothing, and its worker is told, whatever has become of the jobs', async () => {
  const { work, states } = await queueOf('late', numbered(3), { leaseMs: 1_000 });
  const late = await work({ maxJobs: 3 });
  await queues.configure('late', { leaseMs: 600_000 });
  await waitFor('the leases to end', async () => (await queues.describe('late')).running === 0);
  await waitFor('the cursor to be overdue', () => fleet.clock.wallMs() >= leaseEndOf(late));
  await work({ cursor: (await work()).cursor });
  const response = await work({ cursor: late.cursor, leave: true, failed: [{ ref: '0:2', permanent: true }] });
  assert.deepEqual(lostOf(response), ['0:0 expired', '0:1 expired', '0:2 expired']);
  assert.match(response.warnings[0], /jobs 0:0, 0:1, 0:2: no longer leased/);
  assert.deepEqual(await states(), ['completed', 'running', 'waiting']);
});

test('a call waits after it has settled, and leave releases the jobs of a lost response', async () => {
  const { work, states, statusOf } = await queueOf('left', numbered(1));
  const { cursor } = await work();
  const waiting = work({ cursor });
  await waitFor('the completion', async () => (await states())[0] === 'completed');
  await stub.publish({ topic: 'left', messages: numbered(1) });
  assert.deepEqual(refsOf((await waiting).jobs), ['0:1']);
  assert.deepEqual((await work({ cursor, leave: true })).lost, []);
  assert.partialDeepStrictEqual(await statusOf(1), { state: 'waiting', attempt: 0 });
});

test('a lost first response completes nothing, and holds no job if the cursor came from extend', async () => {
  const { work, states } = await queueOf('first', numbered(3));
  await work();
  await work({ cursor: (await work()).cursor, leave: true });
  const { cursor } = await work({ extend: true });
  assert.deepEqual(await states(), ['running', 'completed', 'waiting']);
  await work({ cursor });
  assert.deepEqual(refsOf((await work({ cursor })).jobs), ['0:2']);
});

test("a deleted queue's cursor can leave, and continues in a new queue without completing its jobs", async () => {
  const { cursor } = await (await queueOf('recreated', numbered(1))).work();
  await queues.delete('recreated');
  await assert.rejects(stub.work({ queue: 'recreated', cursor }), { code: 'TOPIC_NOT_FOUND' });
  assert.deepEqual(lostOf(await stub.work({ queue: 'recreated', cursor, leave: true })), ['0:0 cancelled']);
  const { work, states } = await queueOf('recreated', numbered(1));
  const next = await work({ cursor });
  assert.deepEqual([lostOf(next), await states()], [['0:0 cancelled'], ['waiting']]);
  assert.deepEqual(refsOf((await work({ cursor: next.cursor })).jobs), ['0:0']);
});

test("a late extend does not undo a job's newer value, and a postponed job can hold the queue", async () => {
  const { work } = await queueOf('updated', numbered(2));
  const update = (cursor, newText) => work({ cursor, extend: true, progress: [{ ref: '0:0', newText }] });
  const leased = await work();
  const { cursor } = await update((await update(leased.cursor, 'step 1')).cursor, 'step 2');
  await update(leased.cursor, 'step 1');
  const again = await work({ cursor, released: ['0:0'] });
  assert.deepEqual(textsOf({ messages: again.jobs }), ['step 2']);
  const postponed = [{ ref: '0:0', delay: { seconds: 3_600n }, holdQueue: true }];
  assert.deepEqual((await work({ cursor: again.cursor, postponed, wait: {} })).jobs, []);
});

// This stops the cluster, so it must be the last test.
test('a gateway that stops ends a wait with a cursor', async () => {
  await queues.create('idle');
  const waiting = stub.work({ queue: 'idle', wait: { seconds: 30n } });
  await waitFor('the wait', async () => (await queues.describe('idle')).workers === 1);
  const [{ cursor }] = await Promise.all([waiting, fleet[Symbol.asyncDispose]()]);
  assert.notEqual(cursor, '');
});
