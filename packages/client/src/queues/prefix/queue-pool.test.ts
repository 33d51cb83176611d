/** A pool and its loops against model coordinators, in simulated time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, seededRandom } from '@fleetmq/shared';
import { testSeed } from '@fleetmq/shared/testing/seed';
import { TestTime } from '../../testing/test-time.ts';
import { QueuePool, queuesMax } from './queue-pool.ts';

/** A job is the time that it runs. A queue with an `error` fails its calls, and one that `isDown` has them retried every second. */
class ModelQueue {
  waiting = [];
  leasedCount = 0;
  calls = 0;
  isDown = false;
  error = undefined;
  wake = () => undefined;
  #nextOffset = 0;

  add(...runTimes) {
    for (const runMs of runTimes) this.waiting.push({ partition: 0, offset: this.#nextOffset++, runMs });
    this.wake();
  }

  async poll(poll, delay) {
    let mayLease = poll.mayLease?.() ?? true;
    while (this.isDown) {
      await delay(1_000);
      mayLease = poll.mayLease?.() ?? true;
    }
    this.calls++;
    if (poll.maxWaitMs > 0 && this.waiting.length === 0 && !this.error)
      await new Promise((wake) => Object.assign(this, { wake }));
    if (this.error) throw this.error;
    for (const { outcome, lease } of poll.reports) {
      if (outcome !== 'running') this.leasedCount--;
      if (outcome === 'released') this.waiting.unshift(lease.job);
    }
    const jobs = this.waiting.splice(0, mayLease ? poll.maxJobs : 0).map((job) => ({ ...job, queue: this }));
    this.leasedCount += jobs.length;
    if (this.waiting.length > 0) this.wake();
    return { jobs, leaseMs: 30_000, refusedReports: [], readyCount: this.waiting.length };
  }
}

async function start(concurrency, queueCount, latencyMs = () => 1) {
  const time = new TestTime();
  const delay = (ms) => new Promise((resolve) => time.timers.after(ms, resolve));
  const queues = Array.from({ length: queueCount }, () => new ModelQueue());
  const seen = { started: [], running: new Set(), errors: [], ends: [], deletions: 0, runningMax: 0 };
  const pool = new QueuePool('the worker', concurrency, {
    clock: time.clock,
    timers: time.timers,
    later: (run) => time.timers.after(0, run),
    connect: (name) => async (poll) => {
      await delay(latencyMs());
      const polled = await queues[name].poll(poll, delay);
      const sentAtMs = time.clock.monotonicMs();
      await delay(latencyMs());
      return { ...polled, sentAtMs, isRetry: false };
    },
    async run(job, abort) {
      const run = { ...job, abort, atMs: time.clock.monotonicMs() };
      seen.started.push(run);
      seen.runningMax = Math.max(seen.runningMax, seen.running.add(run).size);
      await delay(job.runMs);
      seen.running.delete(run);
      return { outcome: 'completed' };
    },
    onLost: () => undefined,
    onError: (error) => seen.errors.push(error),
    onDeleted: () => seen.deletions++,
    onEnd: (error) => seen.ends.push(error),
  });
  const list = () => pool.onListed(Object.keys(queues));
  list();
  await time.pass(200);
  const runningOf = (queue) => [...seen.running].filter((run) => run.queue === queue).length;
  return { pool, time, queues, seen, list, runningOf };
}

const times = (count, runMs) => Array(count).fill(runMs);

test("a job waits for one slot behind another queue's backlog, and idle queues cause no calls", async () => {
  const { time, queues, seen } = await start(4, 20);
  queues[0].add(...times(1_000, 50));
  await time.pass(120);
  const addedMs = time.clock.monotonicMs();
  queues[1].add(1);
  await time.pass(200);
  assert.ok(seen.started.find(({ queue }) => queue === queues[1]).atMs - addedMs <= 50 + 3);
  assert.equal(seen.runningMax, 4);
  assert.deepEqual(new Set(queues.slice(2).map(({ calls }) => calls)), new Set([1]));
});

test('a queue with slow jobs keeps only its share of the slots', async () => {
  const { time, queues, runningOf } = await start(8, 2);
  queues[0].add(...times(100, 300));
  await time.pass(10);
  queues[1].add(...times(1_000, 10));
  await time.pass(400);
  for (let sample = 0; sample < 10; sample++) {
    await time.pass(70);
    assert.ok(runningOf(queues[0]) <= 4);
  }
  assert.ok(queues[1].waiting.length < 800);
});

test('a lone busy queue needs one call for each job', async () => {
  const { time, queues, seen } = await start(1, 3);
  queues[0].add(...times(100, 1));
  await time.pass(1_000);
  assert.equal(seen.started.length, 100);
  assert.equal(queues[0].calls, 103, 'two watches and the first lease are extra');
});

test('a queue whose coordinator is down keeps no slots', async () => {
  const { time, queues, seen, runningOf } = await start(8, 2);
  queues[0].add(...Array.from({ length: 100 }, (_, index) => 20 + index));
  await time.pass(10);
  queues[0].isDown = true;
  queues[1].add(...times(8, 5_000));
  await time.pass(1_500);
  assert.equal(runningOf(queues[1]), 8);
  queues[0].isDown = false;
  await time.pass(8_000);
  assert.deepEqual([seen.started.length, seen.runningMax], [108, 8]);
});

test('a queue that waits long for its turn still shows that it has a worker', async () => {
  const { pool, time, queues } = await start(1, 2);
  queues[0].add(60_000);
  await time.pass(10);
  queues[1].add(1);
  for (let second = 0; second < 20; second++) {
    await time.pass(1_000);
    pool.tick();
  }
  assert.deepEqual([queues[1].calls, queues[1].leasedCount], [3, 0]);
});

test('jobs that arrive after the concurrency was lowered are released', async () => {
  const { pool, time, queues, seen } = await start(4, 4, () => 10);
  for (const queue of queues) queue.add(100);
  await time.pass(25);
  assert.ok(queues.every(({ leasedCount }) => leasedCount === 1));
  pool.setConcurrency(1);
  await time.pass(2_000);
  assert.deepEqual([seen.started.length, seen.runningMax], [4, 1]);
});

test("a deleted queue's handler is aborted, keeps its slot, and is awaited by stop", async () => {
  const { pool, time, queues, seen } = await start(2, 2);
  queues[0].add(1_000);
  await time.pass(200);
  queues[0].error = new DomainError('TOPIC_NOT_FOUND', 'gone');
  queues[0].wake();
  queues[1].add(...times(5, 10));
  await time.pass(200);
  assert.equal(seen.started[0].abort.signal.reason.code, 'TOPIC_NOT_FOUND');
  assert.deepEqual([seen.started.length, seen.runningMax, seen.deletions, seen.errors], [6, 2, 1, []]);
  pool.stop();
  await time.pass(200);
  assert.deepEqual([pool.isSettled, seen.ends], [false, []]);
  await time.pass(1_000);
  assert.deepEqual(seen.ends, [undefined]);
});

test('a refusal is reported once and retried, and only failed credentials end the worker', async () => {
  const { time, queues, seen, list } = await start(1, 2);
  queues[0].error = new DomainError('UNAUTHORIZED', 'no READ');
  for (const queue of queues) queue.add(1);
  for (let listing = 0; listing < 3; listing++) {
    await time.pass(200);
    list();
  }
  assert.deepEqual(
    seen.errors.map(({ message }) => message),
    ['the worker skips queue 0, and will try it again: no READ'],
  );
  assert.equal(seen.started.length, 1);
  queues[0].error = undefined;
  await time.pass(200);
  assert.equal(seen.started.length, 2);
  queues[1].error = new DomainError('UNAUTHENTICATED', 'expired');
  queues[1].wake();
  await time.pass(200);
  assert.deepEqual(seen.ends, [queues[1].error]);
});

test('queues above the limit are skipped, which is reported once', () => {
  const errors = [];
  let connections = 0;
  const ports = { later() {}, connect: () => connections++, onError: (error) => errors.push(error) };
  const pool = new QueuePool('the worker', 1, ports);
  const names = Array.from({ length: queuesMax + 2 }, (_, index) => `q${index}`);
  pool.onListed(names);
  pool.onListed(names);
  assert.deepEqual([connections, errors.length, errors[0].code], [queuesMax, 1, 'LIMIT_EXCEEDED']);
  assert.match(errors[0].message, /skips 2, such as q10000/);
});

test('in random histories with outages, every job runs once, within the concurrency', async () => {
  const random = seededRandom(testSeed);
  const below = (count) => Math.floor(random.next() * count);
  for (let history = 0; history < 25; history++) {
    const concurrency = 1 + below(8);
    const { pool, time, queues, seen } = await start(concurrency, 1 + below(10), () => below(5));
    let addedCount = 0;
    for (let step = 0; step < 60; step++) {
      const queue = queues[below(queues.length)];
      const runTimes = Array.from({ length: below(6) }, () => below(30));
      addedCount += runTimes.length;
      queue.add(...runTimes);
      queue.isDown = below(10) === 0;
      if (below(10) === 0) pool.setConcurrency(1 + below(concurrency));
      await time.pass(below(40));
    }
    for (const queue of queues) queue.isDown = false;
    await time.pass(60_000);
    const distinct = new Set(seen.started.map(({ queue, offset }) => `${queues.indexOf(queue)}:${offset}`));
    assert.deepEqual([seen.started.length, distinct.size], [addedCount, addedCount]);
    for (const queue of queues) queue.add(...times(3, 20));
    await time.pass(below(30));
    pool.stop();
    await time.pass(1_000);
    assert.ok(seen.runningMax <= concurrency);
    assert.deepEqual([seen.ends, seen.errors], [[undefined], []]);
    assert.ok(queues.every(({ leasedCount }) => leasedCount === 0));
  }
});
