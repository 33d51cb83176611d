/** The order of due jobs, replacements, updated values, holds and maximum waits. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { bytes, Harness, offsetsOf } from '../../testing/queue-harness.ts';
import { decodeQueueRecord, encodeQueueRecord } from '../storage/record-codec.ts';
import { jobOfRecord } from './new-job.ts';
import { jobsFrom, overviewOf } from './overview.ts';
import { UnfinishedRuns, unfinishedRunsOf } from './unfinished-runs.ts';
import { updatedValueOf } from './updated-values.ts';

const replace = { id: 'a', 'if-pending': 'replace' };

function runAll(here) {
  const offsets = [];
  for (let [receipt] = here.lease(1); receipt !== undefined; [receipt] = here.lease(1)) {
    offsets.push(receipt.offset);
    here.report(receipt, 'completed');
  }
  return offsets;
}

describe('order', () => {
  test('overdue jobs start by due time, with or without a key or a failover', () => {
    for (const key of [undefined, 'k']) {
      for (const failsOver of [false, true]) {
        const here = new Harness();
        for (const delay of ['300', '100', undefined]) here.add({ key, delay });
        here.pass(200);
        here.add({ key });
        here.pass(1_000);
        here.store();
        if (failsOver) here.failOver();
        assert.deepEqual(runAll(here), [2, 1, 3, 0]);
      }
    }
  });

  test('a due time is exact, also before the append', () => {
    const here = new Harness();
    const nowMs = here.timeMs;
    const jobWith = (values, offset = 0) => {
      const headers = values.map((value) => ({ key: 'fleetmq-delay-ms', value: bytes(value) }));
      return jobOfRecord(0, { offset, key: bytes('k'), headers }, nowMs, here.settings);
    };
    assert.equal(jobWith([`@${nowMs + 2_000}`, '10000']).dueMs, nowMs + 2_000);
    assert.equal(jobWith([`@${nowMs + 2_000}`, '0']).dueMs, nowMs);
    for (const value of ['@', '@-1', '@1.5', `@${2 * nowMs}`])
      assert.match(jobWith([value]).error, /expected @ and milliseconds/, value);

    here.add({ key: 'k' });
    for (const atMs of [nowMs - 1_000, 0, nowMs - 2_000, nowMs + 5]) here.add({ key: 'k', delay: `@${atMs}` });
    here.store();
    here.failOver();
    here.pass(5);
    assert.equal(overviewOf(here.queue, here.timeMs).longestWaitMs, 5);
    assert.deepEqual(runAll(here), [0, 2, 3, 1, 4]);
  });

  test("jobs without a delay keep their order when a leader's clock is behind", () => {
    const here = new Harness();
    here.add({ key: 'k', delay: '5' });
    here.pass(10);
    here.add({ key: 'k' });
    here.queue.add(jobOfRecord(0, { offset: 2, key: bytes('k'), headers: [] }, here.timeMs - 1_000));
    assert.deepEqual(runAll(here), [0, 1, 2]);
  });

  test('a released job stays ahead of a later one whose leader had an earlier clock', () => {
    const here = new Harness();
    here.add({ key: 'k', delay: '5' });
    const addAt = (offset, addedMs) =>
      here.queue.add(jobOfRecord(0, { offset, key: bytes('k'), headers: [] }, addedMs));
    addAt(1, here.timeMs + 10);
    addAt(2, here.timeMs);
    const [receipt] = here.lease();
    here.pass(20);
    here.report(receipt, 'released');
    assert.deepEqual(runAll(here), [0, 1, 2]);
  });

  test('a new coordinator starts an overdue job before later ones, although it has not read its backlog', () => {
    const here = new Harness();
    here.add({ delay: '300' });
    here.pass(1_000);
    here.add();
    here.unreadFromMs = [0];
    here.pass(0);
    assert.deepEqual(runAll(here), [0, 1]);
  });

  test('an overdue job waits for the unread jobs that may be due before it, and does not stop the reading', () => {
    const here = new Harness({}, { runnableMax: 1 });
    here.add({ delay: '300' });
    here.unreadFromMs = [here.timeMs];
    here.pass(1_000);
    assert.deepEqual([here.lease(), here.queue.wantsJobs(0, 1)], [[], true]);
    here.unreadFromMs = [here.timeMs];
    here.pass(0);
    assert.deepEqual([here.queue.wantsJobs(0, 1), offsetsOf(here.lease())], [false, [0]]);
  });
});

describe('a replaced value never returns', () => {
  test('by retrying a job that was replaced before or after it died', () => {
    for (const diesFirst of [true, false]) {
      const here = new Harness();
      const old = here.add(replace);
      const [receipt] = here.lease();
      if (diesFirst) here.report(receipt, 'rejected');
      here.add(replace);
      if (!diesFirst) here.report(receipt, 'rejected');
      here.store();
      here.failOver();
      assert.deepEqual([here.queue.retry(old, here.moment), runAll(here), here.counts.dead], [false, [1], 1]);
    }
  });

  test('by cancelling its replacement before that is read', () => {
    const here = new Harness();
    here.add({ id: 'a' });
    here.queue.cancel({ ...jobOfRecord(0, { offset: 1, headers: [] }, here.timeMs), id: 'a' }, [2]);
    here.add(replace);
    assert.deepEqual(runAll(here), []);
  });

  test('by restoring a backup in which it was running', () => {
    const [here, restored] = [new Harness(), new Harness()];
    here.add(replace);
    here.lease();
    here.add(replace);
    here.store();
    restored.log = here.coordinator.restore('t', 0, here.coordinator.snapshot('t', [2])).records.map(encodeQueueRecord);
    restored.failOver();
    assert.deepEqual(runAll(restored), [1]);
  });
});

test('replacements put a job off by at most its maximum wait, also across failovers', () => {
  const here = new Harness();
  const startMs = here.timeMs;
  const startedMs = [];
  for (let step = 0; step < 25; step++) {
    here.add({ ...replace, delay: '300', 'max-wait-ms': 1_000 });
    here.store();
    here.failOver();
    here.pass(100);
    if (runAll(here).length > 0) startedMs.push(here.timeMs - startMs);
  }
  assert.deepEqual(startedMs, [1_000, 2_000]);
  assert.match(here.add({ id: 'b', 'max-wait-ms': 5 }).error, /fleetmq-job-max-wait-ms: .* must be replace/);
});

test('a postponed job holds the queue until it is due, retried or discarded, also after a failover', () => {
  const ends = [
    (here) => here.pass(501),
    (here, job) => here.queue.retry(job, here.moment),
    (here, job) => here.queue.discard(job),
  ];
  for (const end of ends) {
    const here = new Harness();
    for (let count = 0; count < 2; count++) here.add();
    const [receipt] = here.lease(1);
    here.report(receipt, 'postponed', { retryAfterMs: 1_000, holdsQueue: true });
    here.store();
    here.failOver();
    here.pass(500);
    assert.deepEqual([here.lease(), here.queue.heldUntilMs], [[], here.timeMs + 501]);
    end(here, receipt);
    const leased = here.lease();
    assert.ok(offsetsOf(leased).includes(1));
    for (const each of leased) here.report(each, 'failed');
    assert.equal(here.queue.heldUntilMs, undefined);
  }
});

test('only the newest dead jobs are kept, and the others free their IDs', () => {
  const here = new Harness({ keepDeadCount: 2 });
  for (const id of 'abcd') here.add({ id });
  for (const receipt of here.lease()) here.report(receipt, 'rejected');
  here.pass(0);
  assert.deepEqual(offsetsOf([...jobsFrom(here.queue, { partition: 0, offset: 0 }, 1)]), [2, 3]);
  assert.deepEqual([here.add({ id: 'a' }).offset, here.add({ id: 'd' })], [4, undefined]);
});

test("an updated value outlasts attempts, failovers and a late request, and goes only after its job's end is stored", () => {
  const here = new Harness({}, { loadedBytes: 0 });
  const job = here.add();
  const storedValue = () => {
    const entry = here.queue.values.get(job);
    return entry && updatedValueOf(decodeQueueRecord(here.log[here.queue.table.logOffsetOf(entry.slot)]).value);
  };
  const value = bytes('second'.repeat(50));
  const [receipt] = here.lease();
  here.report(receipt, 'running', { update: { value, requestId: 8 } });
  here.store();
  here.failOver();
  here.report(receipt, 'running', { update: { value: bytes('first'), requestId: 7 } });
  here.report(receipt, 'failed', { retryAfterMs: 0 });
  assert.equal(here.report(receipt, 'running', { update: { value: bytes('stale'), requestId: 9 } }), false);
  here.store();
  assert.deepEqual(storedValue(), value);
  here.report(here.lease()[0], 'completed');
  here.queue.sweep();
  assert.deepEqual(storedValue(), value);
  here.store();
  here.queue.sweep();
  here.store();
  assert.deepEqual(here.queue.table.slots(), [0]);
});

test('completed jobs are listed newest first, from a cursor that may have expired', () => {
  const here = new Harness({ keepResultsMs: 1_000 });
  for (let count = 0; count < 4; count++) here.add();
  const [first, second, third, fourth] = here.lease();
  here.report(second, 'completed');
  here.pass(600);
  for (const receipt of [third, first]) here.report(receipt, 'completed');
  here.queue.discard(fourth);
  const all = here.queue.results.completed(here.moment);
  assert.deepEqual(offsetsOf(all), [2, 0, 1]);
  here.pass(600);
  assert.deepEqual(offsetsOf(here.queue.results.completed(here.moment, all[1])), [0]);
  assert.deepEqual(here.queue.results.completed(here.moment, all[2]), []);
});

test('runs that are too many for a request are joined, and still cover every job', () => {
  const states = String.fromCharCode(...Array.from({ length: 64 }, (_, index) => 2 * index));
  const pages = Array.from({ length: 26_000 }, (_, number) => ({
    number: 2 * number,
    jobs: [],
    summary: { states, rememberedCount: 0 },
  }));
  const end = 52_000 * 128;
  const table = { pagesOf: () => pages, cursor: () => end };
  const { runs, isExact } = unfinishedRunsOf({ table }, 0);
  assert.equal(isExact, false);
  const needed = new UnfinishedRuns(runs);
  assert.deepEqual(
    [needed.countBefore(end), needed.hasAny(end - 130, end - 129), needed.hasAny(end - 129, end)],
    [26_000 * 127, true, false],
  );
});

test('replacing the job that holds the queue, before or after its postponement, does not end the hold', () => {
  for (const isRunning of [true, false]) {
    const here = new Harness();
    const add = () => here.add({ id: 'a', 'if-pending': 'replace' });
    add();
    const [receipt] = here.lease();
    if (isRunning) add();
    here.report(receipt, 'postponed', { retryAfterMs: 1_000, holdsQueue: true });
    if (!isRunning) add();
    here.store();
    here.failOver();
    here.pass(500);
    assert.deepEqual(here.lease(), []);
    here.pass(501);
    assert.deepEqual(runAll(here), [1]);
  }
});
