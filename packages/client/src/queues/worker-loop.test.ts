import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { TestTime } from '../testing/test-time.ts';
import { WorkerLoop } from './worker-loop.ts';

/** A loop whose requests and handlers the test finishes. Jobs are named by their offsets. */
async function start(concurrency, leaseMs = 30_000, prefetch = 0) {
  const time = new TestTime();
  const [calls, lost, ends] = [[], [], []];
  const running = new Map();
  const ports = {
    clock: time.clock,
    timers: time.timers,
    later: (run) => time.timers.after(0, run),
    poll: (request) =>
      new Promise((resolve, reject) => calls.push({ request, resolve, reject, sentAtMs: time.clock.monotonicMs() })),
    run: ({ offset }, abort, report, store) =>
      new Promise((resolve) => running.set(offset, { resolve, abort, report, store })),
    onLost: ({ offset }, why) => lost.push(`${offset} ${why}`),
    onEnd: (error) => ends.push(error),
  };
  const loop = new WorkerLoop(concurrency, ports, prefetch);
  let seen = 0;
  await time.pass(0);
  return {
    loop,
    time,
    calls,
    running,
    lost,
    ends,
    /** Returns the requests sent since the last call. */
    sent() {
      const fresh = calls.slice(seen);
      seen = calls.length;
      return fresh.map(({ request: { reports, maxJobs, maxWaitMs, stopsWaiting } }) =>
        [
          ...reports.map(({ lease, outcome }) => `${lease.job.offset} ${outcome}`),
          stopsWaiting ? 'stop' : `${maxWaitMs > 0 ? 'wait' : 'take'} ${maxJobs}`,
        ].join(', '),
      );
    },
    async respond(requestId, offsets = [], more = {}) {
      const { resolve, sentAtMs } = calls.find(({ request }) => request.requestId === requestId);
      const jobs = offsets.map((offset) => ({ partition: 0, offset }));
      resolve({ jobs, leaseMs, refusedReports: [], sentAtMs, isRetry: false, allowsPrefetch: true, ...more });
      await time.pass(0);
    },
    async finish(outcome, ...offsets) {
      for (const offset of offsets) running.get(offset).resolve(typeof outcome === 'string' ? { outcome } : outcome);
      await time.pass(0);
    },
  };
}

test('with concurrency 1 and a backlog, each job takes one call', async () => {
  const worker = await start(1);
  for (const id of [1, 2, 3]) {
    await worker.respond(id, [id]);
    await worker.finish('completed', id);
  }
  await worker.respond(4);
  assert.deepEqual(worker.sent(), [
    'wait 1',
    '1 completed, take 1',
    '2 completed, take 1',
    '3 completed, take 1',
    'wait 1',
  ]);
  assert.equal(worker.calls[2].request.reports[0].lease.requestId, 2);
});

test('batches reports, keeps at most two report requests in flight, and never requests a slot twice', async () => {
  const worker = await start(8);
  await worker.respond(1, [1, 2, 3, 4, 5]);
  await worker.finish('completed', 1, 2);
  for (const offset of [3, 4, 5]) await worker.finish('failed', offset);
  assert.deepEqual(worker.sent(), ['wait 8', 'wait 3', '1 completed, 2 completed, take 2', '3 failed, take 1']);
  await worker.respond(3, [6]);
  assert.deepEqual(worker.sent(), ['4 failed, 5 failed, take 3']);
  await worker.respond(4);
  assert.deepEqual(worker.sent(), []);
});

test('many jobs that finish together are reported in two halves', async () => {
  const worker = await start(64);
  await worker.respond(1, [...Array(64).keys()]);
  await worker.finish('completed', ...Array(64).keys());
  assert.deepEqual(
    worker.calls.map(({ request }) => request.maxJobs),
    [64, 32, 32],
  );
});

test('a request stays within the limits on jobs and on the size of errors', async () => {
  const worker = await start(1500);
  const offsets = Array.from({ length: 1000 }, (_, index) => index);
  await worker.respond(1, offsets);
  assert.deepEqual(worker.sent(), ['wait 1000', 'wait 500']);
  await worker.finish({ outcome: 'failed', error: 'x'.repeat(1000) }, ...offsets);
  assert.deepEqual(
    worker.calls.slice(2).map(({ request }) => `${request.reports.length} ${request.maxJobs}`),
    ['100 100', '100 100'],
  );
});

test('extends a lease after a third of its duration, and counts its expiry from when the extension was sent', async () => {
  const worker = await start(1);
  await worker.respond(1, [7]);
  await worker.time.pass(9_999);
  assert.deepEqual(worker.sent(), ['wait 1']);
  await worker.time.pass(5_001);
  await worker.respond(2);
  await worker.time.pass(24_999);
  assert.deepEqual(worker.sent(), ['7 running, take 0', '7 running, take 0']);
  assert.equal(worker.running.get(7).abort.isAborted, false);
  await worker.time.pass(1);
  assert.equal(worker.running.get(7).abort.signal.aborted, true);
  assert.deepEqual(worker.lost, ['7 expired']);

  await worker.respond(3);
  await worker.time.pass(60_000);
  assert.deepEqual(worker.sent(), [], 'the slot stays taken');
  await worker.finish('failed', 7);
  assert.deepEqual(worker.sent(), ['7 released, take 1']);
});

test('after an outage, a job that does not use its signal is extended until that is refused', async () => {
  const worker = await start(2);
  await worker.respond(1, [7, 8]);
  await worker.time.pass(10_000);
  const refused = assert.rejects(worker.running.get(7).store('late'));
  await worker.time.pass(40_000);
  await refused;
  await worker.respond(2);
  await worker.respond(3, [], { refusedReports: [1] });
  await worker.time.pass(10_000);
  await worker.finish('completed', 7);
  assert.deepEqual(worker.sent().slice(2), [
    '7 running, 8 running, take 0',
    '7 running, take 0',
    '7 completed, take 1',
  ]);
  assert.deepEqual([worker.lost, worker.calls[2].request.reports[0].value], [['7 expired', '8 expired'], undefined]);
});

test('a refused extension aborts the job, but its result is still reported', async () => {
  const worker = await start(1);
  await worker.respond(1, [7]);
  await worker.time.pass(10_000);
  await worker.respond(2, [], { refusedReports: [0] });
  assert.equal(worker.running.get(7).abort.isAborted, true);
  await worker.finish('completed', 7);
  await worker.respond(3, [], { refusedReports: [0] });
  assert.equal(worker.sent()[2], '7 completed, take 1');
  assert.deepEqual(worker.lost, ['7 refused']);
});

test("a refusal that the worker's own reports explain is not a lost lease", async () => {
  const worker = await start(2);
  await worker.respond(1, [1, 2]);
  await worker.time.pass(10_000);
  await worker.finish('failed', 1, 2);
  await worker.respond(2, [], { refusedReports: [0, 1] });
  await worker.respond(3, [], { refusedReports: [0, 1], isRetry: true });
  assert.deepEqual(worker.lost, []);
});

test('a job whose lease may have expired starts only after an extension', async () => {
  const worker = await start(2, 1000);
  await worker.time.pass(5000);
  await worker.respond(1, [1, 2]);
  assert.deepEqual(worker.sent(), ['wait 2', '1 running, 2 running, take 0']);
  assert.equal(worker.running.size, 0);
  await worker.respond(2, [], { refusedReports: [0] });
  assert.deepEqual([[...worker.running.keys()], worker.lost], [[2], []]);
  assert.deepEqual(worker.sent(), ['1 released, take 1']);
});

test('a waiting request that returns at once is not repeated in a tight loop', async () => {
  const worker = await start(1);
  await worker.respond(1);
  assert.deepEqual(worker.sent(), ['wait 1']);
  await worker.time.pass(100);
  assert.deepEqual(worker.sent(), ['wait 1']);
});

test('stop interrupts the wait, releases what arrives, and extends and reports the running jobs', async () => {
  const worker = await start(3);
  await worker.respond(1, [1]);
  worker.loop.stop();
  await worker.time.pass(0);
  await worker.respond(3);
  await worker.time.pass(100);
  await worker.respond(2, [2]);
  await worker.respond(5);
  await worker.time.pass(10_000);
  await worker.respond(6);
  await worker.finish('completed', 1);
  assert.deepEqual(worker.sent().slice(2), [
    'stop',
    'stop',
    '2 released, take 0',
    '1 running, take 0',
    '1 completed, take 0',
  ]);
  assert.deepEqual([worker.ends, worker.running.has(2)], [[], false]);
  await worker.respond(7);
  assert.deepEqual(worker.ends, [undefined]);
});

test('stop abandons a long poll that never returns', async () => {
  const worker = await start(1);
  worker.loop.stop();
  await worker.time.pass(2000);
  assert.deepEqual(worker.ends, [undefined]);
});

test('a call that fails permanently aborts the jobs and ends the loop', async () => {
  const worker = await start(2);
  await worker.respond(1, [1]);
  const error = new DomainError('UNAUTHORIZED', 'denied');
  worker.calls[1].reject(error);
  await worker.time.pass(60_000);
  assert.equal(worker.running.get(1).abort.signal.reason, error);
  await worker.finish('completed', 1);
  assert.deepEqual([worker.ends, worker.sent()], [[error], ['wait 2', 'wait 1']]);
});

test('extends one lease per heartbeat interval, one request at a time, until the coordinator stops asking', async () => {
  const worker = await start(2);
  await worker.respond(1, [1, 2], { heartbeatMs: 1_000 });
  await worker.time.pass(3_000);
  assert.deepEqual(worker.sent(), ['wait 2', '1 running, take 0']);
  await worker.respond(2);
  await worker.time.pass(1_500);
  assert.deepEqual(worker.sent(), []);
});

test('a burst of progress takes two calls, every extension repeats the last, and a lost lease ends the wait', async () => {
  const worker = await start(1);
  await worker.respond(1, [7]);
  const { report } = worker.running.get(7);
  const confirmed = [];
  for (const text of ['1', '2', '3']) void report(text).then(() => confirmed.push(text));
  await worker.time.pass(0);
  await worker.respond(2);
  assert.deepEqual(confirmed, ['1']);
  await worker.respond(3);
  assert.deepEqual(confirmed, ['1', '2', '3']);
  await worker.time.pass(10_000);
  assert.deepEqual(
    worker.calls.slice(1).map(({ request }) => request.reports[0].progress),
    ['1', '3', '3'],
  );
  const unconfirmed = report('4');
  await worker.time.pass(20_000);
  await unconfirmed;
  assert.deepEqual(worker.lost, ['7 expired']);
});

/** A worker with concurrency 1 that runs job 1, and has prefetched the others. */
async function startPrefetching(...offsets) {
  const worker = await start(1, 30_000, offsets.length);
  await worker.respond(1, [1]);
  await worker.respond(2, offsets);
  assert.deepEqual(worker.sent(), ['wait 1', `wait ${offsets.length}`]);
  return { ...worker, started: () => [...worker.running.keys()] };
}

test('a prefetched job starts when a handler has returned and its report is sent, without waiting for the response', async () => {
  const worker = await startPrefetching(2, 3);
  const { set } = worker.running;
  const sentAtStart = [];
  worker.running.set = (...args) => sentAtStart.push(worker.sent()) && set.apply(worker.running, args);
  await worker.finish('completed', 1);
  assert.deepEqual(worker.started(), [1, 2]);
  await worker.respond(3, [4]);
  await worker.finish('completed', 2);
  assert.deepEqual(worker.started(), [1, 2, 3]);
  assert.deepEqual(sentAtStart, [['1 completed, take 1'], ['2 completed, take 1']]);
});

test('the lease of a prefetched job is extended, and stopping releases the job', async () => {
  const worker = await startPrefetching(2);
  await worker.time.pass(10_000);
  await worker.respond(3);
  worker.loop.stop();
  await worker.finish('completed', 1);
  assert.deepEqual(worker.sent(), ['1 running, 2 running, take 0', '2 released, 1 completed, take 0']);
  assert.deepEqual(worker.started(), [1]);
});

test('a prefetched job waits for its extension if little of its lease is left', async () => {
  const worker = await startPrefetching(2);
  await worker.time.pass(21_000);
  await worker.finish('completed', 1);
  assert.deepEqual(worker.started(), [1]);
  await worker.respond(3);
  assert.deepEqual(worker.started(), [1, 2]);
});

test('a prefetched job never starts once it is cancelled or its lease is refused or over', async () => {
  const worker = await startPrefetching(2, 3, 4);
  await worker.time.pass(10_000);
  await worker.respond(3, [], { cancelled: [{ partition: 0, offset: 2 }], refusedReports: [1, 2] });
  await worker.time.pass(30_000);
  await worker.finish('completed', 1);
  assert.deepEqual([worker.started(), worker.lost], [[1], ['1 expired']]);
});

test('a response that forbids prefetching makes the worker release those jobs, and request no more', async () => {
  const worker = await startPrefetching(2, 3, 4);
  await worker.finish('completed', 1);
  await worker.respond(3, [], { allowsPrefetch: false });
  await worker.respond(4, [], { allowsPrefetch: false });
  await worker.finish('completed', 2);
  assert.deepEqual(worker.sent(), ['1 completed, take 1', '3 released, 4 released, take 0', '2 completed, take 1']);
  assert.deepEqual(worker.started(), [1, 2]);
});

test('a raised concurrency takes effect at once, also behind a waiting request', async () => {
  const worker = await start(1);
  await worker.respond(1, [1]);
  worker.loop.setConcurrency(2);
  await worker.time.pass(0);
  worker.loop.setConcurrency(5);
  await worker.respond(2, [2]);
  await worker.respond(3, [3, 4, 5]);
  assert.deepEqual(worker.sent(), ['wait 1', 'wait 1', 'wait 3']);
  assert.equal(worker.running.size, 5);
});

test('a lowered concurrency aborts nothing, ends the wait, and starts no job until a slot is free', async () => {
  const worker = await start(4);
  await worker.respond(1, [1, 2]);
  worker.loop.setConcurrency(1);
  await worker.time.pass(0);
  await worker.respond(3);
  await worker.respond(2, [3]);
  await worker.respond(4);
  await worker.finish('completed', 1);
  assert.equal(worker.running.get(2).abort.isAborted, false);
  await worker.finish('completed', 2);
  assert.deepEqual(worker.sent().slice(1), [
    'wait 2',
    'stop',
    '3 released, take 0',
    '1 completed, take 0',
    '2 completed, take 1',
  ]);
  assert.deepEqual([...worker.running.keys()], [1, 2]);
});

test('a changed concurrency starts prefetched jobs, and keeps no more of them than it may', async () => {
  const worker = await startPrefetching(2);
  worker.loop.setConcurrency(3);
  await worker.time.pass(0);
  assert.deepEqual(worker.started(), [1, 2]);
  worker.loop.setConcurrency(1);
  await worker.respond(3, [3, 4]);
  assert.deepEqual(worker.sent().at(-1), '4 released, take 0');
  assert.deepEqual(worker.started(), [1, 2]);
});

test('values are sent one at a time and once, and the last report waits for them', async () => {
  const worker = await start(1);
  await worker.respond(1, [7]);
  const { store } = worker.running.get(7);
  const stored = [];
  for (const value of ['a', 'b', 'c']) void store(value).then(() => stored.push(value));
  await worker.finish('failed', 7);
  await assert.rejects(store('late'), { code: 'STALE_EPOCH' });
  assert.deepEqual([worker.sent(), stored], [['wait 1', '7 running, take 0'], []]);
  await worker.respond(2);
  assert.deepEqual([worker.sent(), stored], [['7 running, take 0'], ['a']]);
  await worker.respond(3);
  assert.deepEqual([worker.sent(), stored], [['7 failed, take 1'], ['a', 'b', 'c']]);
  assert.deepEqual(
    worker.calls.slice(1).map(({ request }) => request.reports[0].value),
    ['a', 'c', undefined],
  );
});

test('a value is not confirmed by an extension that lacks it, and fails when the lease is lost or the worker ends', async () => {
  for (const lose of [
    (worker) => worker.respond(3, [], { refusedReports: [0] }),
    (worker) => worker.respond(3, [], { cancelled: [{ partition: 0, offset: 7 }] }),
    (worker) => worker.time.pass(30_000),
    (worker) => worker.loop.end(),
  ]) {
    const worker = await start(1);
    await worker.respond(1, [7]);
    await worker.time.pass(10_000);
    const { store } = worker.running.get(7);
    const refused = assert.rejects(store('a'));
    await worker.respond(2);
    await lose(worker);
    await refused;
    await assert.rejects(store('b'));
  }
});

test('a job that holds the queue keeps the prefetched jobs, and those on their way, from starting', async () => {
  const worker = await start(1, 30_000, 2);
  await worker.respond(1, [1]);
  await worker.respond(2, [2]);
  await worker.finish({ outcome: 'postponed', holdsQueue: true }, 1);
  await worker.respond(3, [3]);
  assert.deepEqual(worker.sent().slice(3), ['1 postponed, 2 released, take 2', '3 released, take 1']);
  await worker.respond(4);
  await worker.respond(5, [4]);
  assert.deepEqual([...worker.running.keys()], [1, 4]);
});

test('only the last completion lingers, and only if nothing awaits its confirmation', async () => {
  const lingers = async (outcome, ...offsets) => {
    const worker = await start(2);
    await worker.respond(1, [1, 2]);
    await worker.finish(outcome, ...offsets);
    return worker.calls.at(-1).request.mayLinger;
  };
  assert.equal(await lingers('completed', 1, 2), true);
  assert.equal(await lingers('completed', 1), false);
  assert.equal(await lingers('failed', 1, 2), false);
  assert.equal(await lingers({ outcome: 'completed', onConfirmed() {} }, 1, 2), false);
});

test('stopping interrupts a lingering report, and waits for its confirmation', async () => {
  const worker = await start(1);
  await worker.respond(1, [1]);
  await worker.finish('completed', 1);
  worker.loop.stop();
  await worker.time.pass(0);
  assert.deepEqual([worker.sent(), worker.ends], [['wait 1', '1 completed, take 1', 'stop'], []]);
  await worker.respond(2);
  assert.deepEqual(worker.ends, [undefined]);
});

test('after an abort, a job completes only if its handler has not noticed that', async () => {
  const worker = await start(3);
  await worker.respond(1, [1, 2, 3]);
  const signals = [1, 2, 3].map((offset) => worker.running.get(offset).abort.signal);
  await worker.time.pass(30_000);
  assert.equal(signals[1].aborted, true);
  await assert.rejects(worker.running.get(3).store('late'));
  await worker.finish('completed', 1, 2, 3);
  assert.equal(worker.sent().at(-1), '1 completed, 2 released, 3 released, take 0');
});

test('no try requests jobs while a report is late, or for a while beside a handler that may still complete', async () => {
  const worker = await start(2);
  await worker.respond(1, [7]);
  const { mayLease } = worker.calls[1].request;
  await worker.time.pass(13_999);
  assert.equal(mayLease(), true);
  await worker.time.pass(1);
  assert.equal(mayLease(), false);
  await worker.respond(2);
  await worker.respond(3, [], { refusedReports: [0] });
  await worker.time.pass(4_999);
  assert.deepEqual(worker.sent(), ['wait 2', 'wait 1', '7 running, take 0']);
  await worker.time.pass(1);
  assert.deepEqual(worker.sent(), ['wait 1']);
});
