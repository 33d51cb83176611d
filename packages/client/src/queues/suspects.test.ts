import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestTime } from '../testing/test-time.ts';
import { SuspectGuard } from './suspects.ts';

const leaseMs = 30_000;
const newSuspect = () => ({ partition: 0, offset: 0, isSuspect: true });
const reportOf = (job, outcome) => ({ maxJobs: 0, reports: [{ lease: { job, requestId: 1 }, outcome }] });

/** A guard whose requests stay in `sent` until the test responds to them. */
function guardOf(time) {
  const ending = new AbortController();
  const sent = [];
  const send = (poll) => {
    const { promise, resolve, reject } = Promise.withResolvers();
    const empty = { jobs: [], leaseMs, refusedReports: [], sentAtMs: time.clock.monotonicMs(), isRetry: false };
    sent.push({ ...poll, reject, respond: (fields) => resolve({ ...empty, ...fields }) });
    return promise;
  };
  const guard = new SuspectGuard(send, { clock: time.clock, timers: time.timers, signal: ending.signal });
  const poll = (fields) =>
    guard.poll({ requestId: 1, reports: [], maxJobs: 1, maxWaitMs: 0, stopsWaiting: false, ...fields });
  function exchange(request, response) {
    const polled = poll(request);
    sent.at(-1).respond(response);
    return polled;
  }
  /** Makes a request that leases nothing, and returns whether it could have leased a suspect. */
  async function mayLeaseSuspect() {
    await exchange({}, { hasSuspects: true });
    return !sent.at(-1).skipsSuspects;
  }
  return { sent, poll, exchange, mayLeaseSuspect, end: () => ending.abort() };
}

/** Two queues of one process, both of which know of a ready suspect. */
async function twoQueues() {
  const time = new TestTime();
  const [first, second] = [guardOf(time), guardOf(time)];
  for (const queue of [first, second]) await queue.exchange({}, { hasSuspects: true });
  return { time, first, second };
}

/** Like `twoQueues`, but the first runs its suspect. */
async function oneRunning() {
  const queues = await twoQueues();
  const job = newSuspect();
  await queues.first.exchange({}, { jobs: [job] });
  return { ...queues, job };
}

test('suspects are skipped only while the process serves several queues', async () => {
  const time = new TestTime();
  const only = guardOf(time);
  guardOf(new TestTime());
  await only.exchange();
  const other = guardOf(time);
  await only.exchange();
  other.end();
  await only.exchange();
  assert.deepEqual(
    only.sent.map(({ skipsSuspects }) => skipsSuspects),
    [false, true, false],
  );
});

test('only one request at a time may lease a suspect, and it does not wait', async () => {
  const { first, second } = await twoQueues();
  const polled = first.poll({ maxWaitMs: 10_000, mayLinger: true });
  const request = first.sent.at(-1);
  assert.deepEqual([Boolean(request.skipsSuspects), request.maxWaitMs, request.mayLinger], [false, 0, false]);
  assert.equal(await second.mayLeaseSuspect(), false);
  request.respond({ jobs: [{ ...newSuspect(), isSuspect: false }] });
  await polled;
  assert.equal(await second.mayLeaseSuspect(), true);
});

test('a request that was sent while its queue was the only one has the permit', async () => {
  const time = new TestTime();
  const early = guardOf(time);
  const polled = early.poll({ maxWaitMs: 10_000 });
  assert.equal(early.sent[0].maxWaitMs, 10_000);
  const late = guardOf(time);
  await late.exchange({}, { hasSuspects: true });
  assert.equal(await late.mayLeaseSuspect(), false);
  early.sent[0].respond();
  await polled;
  assert.equal(await late.mayLeaseSuspect(), true);
});

test('a request for no jobs does not take the permit', async () => {
  const { first, second } = await twoQueues();
  void first.poll({ maxJobs: 0 });
  assert.equal(await second.mayLeaseSuspect(), true);
});

test('a request that fails returns the permit', async () => {
  const { first, second } = await twoQueues();
  const polled = first.poll();
  first.sent.at(-1).reject(new Error('refused'));
  await assert.rejects(polled, /refused/);
  assert.equal(await second.mayLeaseSuspect(), true);
});

test('a request that gets no response keeps the permit for a minute', async () => {
  const { time, first, second } = await twoQueues();
  void first.poll();
  await time.pass(59_999);
  assert.equal(await second.mayLeaseSuspect(), false);
  await time.pass(1);
  assert.equal(await second.mayLeaseSuspect(), true);
});

for (const outcome of ['completed', 'failed', 'postponed', 'rejected', 'released']) {
  test(`a suspect keeps the permit until its report "${outcome}" is confirmed`, async () => {
    const { first, second, job } = await oneRunning();
    const reported = first.poll(reportOf(job, outcome));
    assert.equal(await second.mayLeaseSuspect(), false);
    first.sent.at(-1).respond();
    await reported;
    assert.equal(await second.mayLeaseSuspect(), true);
  });
}

for (const [name, refusedReports, leftMs] of [
  ['an extension prolongs', [], leaseMs],
  ['a refused extension does not prolong', [0], leaseMs - 10_000],
]) {
  test(`the permit ends with the suspect's lease, which ${name}`, async () => {
    const { time, first, second, job } = await oneRunning();
    await time.pass(10_000);
    await first.exchange(reportOf(job, 'running'), { refusedReports });
    await time.pass(leftMs - 1);
    assert.equal(await second.mayLeaseSuspect(), false);
    await time.pass(1);
    assert.equal(await second.mayLeaseSuspect(), true);
  });
}

test('a queue that is no longer served returns the permit', async () => {
  const { time, first, second } = await oneRunning();
  guardOf(time);
  first.end();
  assert.equal(await second.mayLeaseSuspect(), true);
});

test('a waiting request is held back, and takes the permit as soon as that is free', async () => {
  const { time, first, second, job } = await oneRunning();
  void second.poll({ maxWaitMs: 10_000 });
  await time.pass(100);
  assert.equal(second.sent.length, 1);
  await first.exchange(reportOf(job, 'completed'));
  await time.pass(0);
  assert.deepEqual([second.sent.length, Boolean(second.sent.at(-1).skipsSuspects)], [2, false]);
});

test("a request that is held back still asks for the queue's other jobs", async () => {
  const { time, second } = await oneRunning();
  void second.poll({ maxWaitMs: 10_000 });
  await time.pass(500);
  assert.deepEqual([second.sent.length, second.sent.at(-1).skipsSuspects], [2, true]);
});

test('a skipped suspect counts as ready only while the permit is free', async () => {
  const { first, second, job } = await oneRunning();
  const watch = async () => (await second.exchange({ maxJobs: 0 }, { hasSuspects: true, readyCount: 2 })).readyCount;
  assert.equal(await watch(), 2);
  await first.exchange(reportOf(job, 'completed'));
  assert.equal(await watch(), 3);
});
