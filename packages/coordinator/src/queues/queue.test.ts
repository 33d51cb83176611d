import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { longJobDelayMaxMs } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { bytes, defaults, Harness, offsetsOf } from '../testing/queue-harness.ts';
import { QueueCoordinator } from './coordinator.ts';
import { jobOfRecord } from './jobs/new-job.ts';
import { firstUnfinishedOffset, jobsFrom, statusOf } from './jobs/overview.ts';
import { UnfinishedRuns, unfinishedRunsOf } from './jobs/unfinished-runs.ts';
import { queueLeaderLeaseMs } from './queue.ts';
import { decodePage, decodeQueueRecord } from './storage/record-codec.ts';

describe('attempts', () => {
  test('the backoff doubles up to its limit, and the last failure makes the job dead', () => {
    const here = new Harness({ attempts: 4 });
    const job = here.add();
    for (const [index, backoffMs] of [100, 200, 300].entries()) {
      const [receipt] = here.lease();
      assert.equal(receipt.attempt, index + 1);
      here.report(receipt, 'failed');
      here.pass(backoffMs);
      assert.deepEqual(here.lease(), []);
      here.pass(1);
    }
    here.report(here.lease()[0], 'failed', { error: `${'x'.repeat(999)}😀` });
    assert.deepEqual(here.counts, { waiting: 0, delayed: 0, running: 0, dead: 1 });
    assert.equal(job.error, `${'x'.repeat(999)}\ufffd`);
    assert.equal(here.queue.retry(job, here.moment), true);
    assert.equal(here.lease()[0].attempt, 1);
  });

  test('a rejected job is dead at once, and a released one keeps its attempt', () => {
    const here = new Harness();
    here.add();
    here.report(here.lease()[0], 'released');
    const [receipt] = here.lease();
    assert.equal(receipt.attempt, 1);
    here.report(receipt, 'rejected');
    assert.equal(here.counts.dead, 1);
  });

  test('a lease lasts while it is extended, and a stale receipt is refused', () => {
    const here = new Harness();
    here.add();
    const [first] = here.lease();
    here.pass(4_999);
    assert.equal(here.report(first, 'running'), true);
    here.pass(4_999);
    assert.deepEqual(here.lease(), []);
    here.pass(1);
    const [second] = here.lease();
    for (const outcome of ['running', 'completed', 'failed', 'released'])
      assert.equal(here.report(first, outcome), false);
    assert.equal(here.report({ ...second, workerId: 'other' }, 'completed'), false);
    assert.deepEqual([here.report(second, 'completed'), here.report(second, 'completed')], [true, true]);
    assert.equal(here.report({ ...second, offset: 1 }, 'completed'), false);
  });

  test('a job that kills its workers dies alone, and the others keep their attempts', () => {
    const here = new Harness({ attempts: 2 });
    for (let count = 0; count < 3; count++) here.add();
    for (const workerId of ['a', 'b']) {
      assert.equal(here.lease(100, workerId).length, 3);
      here.pass(5_000);
    }
    assert.deepEqual([offsetsOf(here.lease(100, 'c')), here.lease(100, 'c')], [[0], []]);
    here.pass(5_000);
    here.report(here.lease(100, 'd')[0], 'failed');
    assert.deepEqual(here.counts, { waiting: 1, delayed: 1, running: 0, dead: 1 });
  });

  test('a failover keeps attempts, grants fresh leases and recognizes a retried request', () => {
    const here = new Harness();
    here.add();
    const [receipt] = here.lease();
    here.store();
    here.timeMs += 60_000;
    here.failOver();
    here.pass(5_000 + queueLeaderLeaseMs - 1);
    const again = here.queue.leasedTo({ workerId: 'w', requestId: receipt.leaseRequestId }, here.moment);
    assert.deepEqual(offsetsOf(again), [0]);
    here.pass(5_000);
    assert.equal(here.lease()[0].attempt, 2);
  });
});

test('renewed leases last their whole time again', () => {
  const here = new Harness();
  here.add();
  here.lease();
  here.timeMs += 22_000;
  here.queue.renewLeases(here.moment);
  here.pass(4_999);
  assert.equal(here.counts.running, 1);
  here.pass(1);
  assert.equal(here.counts.running, 0);
});

test('a late completion counts until the job is leased again', () => {
  const here = new Harness();
  for (let count = 0; count < 2; count++) here.add({ id: `${count}` });
  const [first, second] = here.lease();
  here.pass(5_000);
  here.report(here.lease(1, 'other')[0], 'released');
  assert.equal(here.report(first, 'completed'), false);
  assert.equal(here.report({ ...second, workerId: 'other' }, 'completed'), false);
  assert.deepEqual([here.report(second, 'completed'), offsetsOf(here.lease())], [true, [0]]);
});

test('once a worker has been told of its loss, a completion counts only if the job ran to its end', () => {
  const here = new Harness();
  here.add();
  const [receipt] = here.lease();
  here.pass(5_000);
  assert.deepEqual([here.report(receipt, 'running'), here.report(receipt, 'completed')], [false, false]);
  assert.equal(here.counts.waiting, 1);
  assert.deepEqual([here.report(receipt, 'completed', { ranToEnd: true }), here.counts.waiting], [true, 0]);
});

test('a queue says when its next dead job, ID or result expires', () => {
  const here = new Harness({ keepDeadMs: 70_000, deduplicationMs: 80_000, keepResultsMs: 90_000 });
  for (const outcome of ['rejected', 'completed']) {
    here.add({ id: outcome });
    here.report(here.lease()[0], outcome);
  }
  for (const ms of [70_000, 10_000, 10_000]) {
    assert.equal(here.queue.nextExpiryMs(here.moment), here.timeMs + ms);
    here.pass(ms);
  }
  assert.equal(here.queue.nextExpiryMs(here.moment), Infinity);
});

describe('keys', () => {
  test('a job holds its key during its backoff, but not during its initial delay or when it is dead', () => {
    const here = new Harness({ attempts: 2 });
    here.add({ key: 'a', delay: '50' });
    for (const key of ['a', 'a', 'b']) here.add({ key });
    const leased = here.lease();
    assert.deepEqual(offsetsOf(leased), [1, 3]);
    here.report(leased[0], 'failed');
    here.pass(60);
    assert.deepEqual(here.lease(), []);
    here.pass(60);
    here.report(here.lease()[0], 'failed');
    assert.deepEqual(offsetsOf(here.lease()), [2]);
  });

  test('a key is exclusive across partitions, and an unreadable partition holds up no other', () => {
    const here = new Harness();
    here.add({ partition: 0 });
    here.add({ partition: 2, key: 'a' });
    here.pass(1);
    here.add({ partition: 1, key: 'a' });
    const leased = here.lease(100, 'w', ({ partition }) => (partition === 0 ? undefined : 10));
    assert.deepEqual(
      leased.map(({ partition }) => partition),
      [2],
    );
  });
});

describe('job IDs', () => {
  test('an ID is taken until its job is discarded, or has been complete for the deduplication time', () => {
    const here = new Harness();
    here.queue.discard(here.add({ id: 'x' }));
    assert.deepEqual([here.add({ id: 'x' })?.offset, here.add({ id: 'x' })], [1, undefined]);
    here.report(here.lease()[0], 'completed');
    here.store();
    here.failOver();
    here.queue.drop(0, 0, firstUnfinishedOffset(here.queue, 0));
    here.pass(59_999);
    assert.equal(here.add({ id: 'x' }), undefined);
    here.pass(1);
    assert.equal(here.add({ id: 'x' }).offset, 4);
  });

  test('the IDs of completed jobs give their memory to unfinished jobs, except for the newest', () => {
    const here = new Harness({}, { memoryBytes: 10_000 });
    for (let count = 10; count < 50; count++) {
      assert.ok(here.queue.wantsJobs(0, 1));
      here.add({ id: `${count}` });
      here.report(here.lease()[0], 'completed');
      here.pass(1);
    }
    assert.deepEqual([here.queue.index.ids.size, here.queue.evictedIdCount], [36, 4]);
    while (here.queue.wantsJobs(0, 1)) here.add({ delay: '1000' });
    here.pass(1);
    assert.deepEqual([...here.queue.index.ids.keys()], ['48', '49']);
  });
});

test('a record with an invalid header is a dead job that names the header', () => {
  const here = new Harness();
  for (const delay of ['', '-1', '1.5', '1e3', ' 5', '5s', String(longJobDelayMaxMs + 1), '9'.repeat(400)]) {
    assert.match(here.add({ delay }).error, /^invalid header fleetmq-delay-ms/, delay);
  }
  for (const id of ['', 'é'.repeat(101)]) assert.match(here.add({ id }).error, /^invalid header fleetmq-job-id/);
  here.add({ delay: String(longJobDelayMaxMs), id: 'é'.repeat(100) });
  assert.deepEqual(here.counts, { waiting: 0, delayed: 1, running: 0, dead: 10 });
});

test('`workers` has the running jobs of each worker', () => {
  const here = new Harness();
  for (let count = 0; count < 3; count++) here.add();
  here.lease(2, 'w');
  assert.equal(here.queue.index.workers.get('w').size, 2);
});

describe('limits', () => {
  const cases = [
    [{ memoryBytes: 1_000 }, () => ({ delay: '1000' }), 6, /queues.memory-bytes/],
    [{ memoryBytes: 1_000 }, (count) => ({ id: `${count}`.repeat(200) }), 2, /queues.memory-bytes/],
    [{ runnableMax: 5 }, () => ({}), 5, /^none$/],
  ];
  for (const [limits, jobOf, expected, reason] of cases) {
    test(`reading stops at ${Object.keys(limits)} and resumes below it`, () => {
      const here = new Harness({}, limits);
      let count = 0;
      while (here.queue.wantsJobs(0, 1)) here.add(jobOf(count++));
      assert.equal(count, expected);
      assert.match(here.queue.limitReached ?? 'none', reason);
      here.queue.discard({ partition: 0, offset: 0 });
      assert.equal(here.queue.wantsJobs(0, 1), true);
    });
  }

  test('leasing stops at the size of a response, at the number of running jobs and while paused', () => {
    const here = new Harness({}, { runningMax: 5 });
    for (let count = 0; count < 10; count++) here.add();
    here.settings.isPaused = true;
    assert.deepEqual(here.lease(), []);
    here.settings.isPaused = false;
    const lengths = [2_000_000, 400_000, 10].map((size) => here.lease(100, 'w', () => size).length);
    assert.deepEqual(lengths, [1, 2, 2]);
    assert.match(here.queue.limitReached, /5 are running/);
  });
});

describe('storage', () => {
  test('the number of keys does not grow with the number of finished jobs, and a deleted queue leaves none', () => {
    const here = new Harness();
    for (let round = 0; round < 50; round++) {
      for (let count = 0; count < 100; count++) here.add();
      here.store();
      for (const receipt of here.lease()) here.report(receipt, 'completed');
      here.store();
    }
    assert.equal(new Set(here.log.map(({ key }) => key.join())).size, 3);
    here.add();
    here.store();
    here.store(here.coordinator.forget('t').records);
    const replayed = new QueueCoordinator();
    for (const stored of here.log) replayed.apply(decodeQueueRecord(stored));
    assert.deepEqual([here.coordinator.topicIds(), replayed.topicIds()], [[], []]);
  });

  test('no prefix of a change loses a job', () => {
    for (let stored = 0; stored <= 4; stored++) {
      const here = new Harness();
      for (let count = 0; count < 300; count++) here.add();
      here.store(here.queue.table.changes().slice(0, stored));
      here.failOver();
      while (here.queue.table.cursor(0) < 300) here.add();
      assert.equal(here.lease(1_000).length, 300);
    }
  });

  test('a job that was stored without its cursor does not run twice', () => {
    const here = new Harness();
    here.add();
    here.store(here.queue.table.changes().slice(0, -1));
    here.failOver();
    let runs = 0;
    for (let round = 0; round < 2; round++) {
      for (const receipt of here.lease()) runs += Number(here.report(receipt, 'completed'));
      if (here.queue.table.cursor(0) === 0) here.add();
    }
    assert.equal(runs, 1);
  });

  for (const hasExpired of [false, true]) {
    test(`a key stays exclusive if a lease was stored without the end of the one before (expired: ${hasExpired})`, () => {
      const here = new Harness();
      here.add({ key: 'k' });
      here.queue.table.setCursor(0, 128);
      for (let count = 0; count < 2; count++) here.add({ key: 'k' });
      const [first] = here.lease();
      here.store();
      here.add({ key: 'k' });
      here.report(first, 'completed');
      const [second] = here.lease();
      here.store(here.queue.table.changes().slice(0, 1));
      here.failOver();

      if (hasExpired) here.pass(defaults.leaseMs + queueLeaderLeaseMs);
      else assert.equal(here.report(first, 'completed'), true);
      const retried = here.queue.leasedTo({ workerId: 'w', requestId: second.leaseRequestId }, here.moment);
      const leased = [...retried, ...here.lease()].map(({ offset, attempt }) => [offset, attempt]);
      assert.deepEqual(leased, [hasExpired ? [0, 2] : [128, 1]]);
    });
  }

  test('the stored form does not change', () => {
    const here = new Harness();
    here.add({ key: 'k', id: 'x' });
    here.add({ delay: '5' });
    here.add();
    here.report(here.lease()[1], 'rejected', { error: 'no' });
    here.store();
    const hex = here.log.map(({ key, value }) => [key, value].map((each) => Buffer.from(each).toString('hex')));
    assert.deepEqual(hex, [
      [
        '1201741801',
        '38011880a0f1c2b13422017822017722026e6f2a1a003500ebf1b0f0eec41e01000001010108000c025b00000100023203012006',
      ],
      ['120174', '0a0103'],
    ]);
  });
});

test('in any history, exactly the jobs that a reference model allows are leased, even after a failover', async () => {
  const step = fc.record({
    kind: fc.constantFrom(
      'add',
      'add',
      'add',
      'lease',
      'lease',
      'report',
      'report',
      'pass',
      'retry',
      'discard',
      'reload',
    ),
    key: fc.constantFrom(undefined, 'a', 'a', 'b'),
    outcome: fc.constantFrom('completed', 'failed', 'failed', 'rejected', 'released', 'running'),
    number: fc.nat(200),
  });
  const snapshot = ({ queue }) =>
    [...queue.table.from({ partition: 0, offset: 0 })].map(({ heap, heapIndex, lease, expiredLease, ...job }) => {
      const absent = { stack: '', postponements: 0, isPromoted: false, intent: undefined };
      return { ...absent, ...job, workerId: lease?.workerId, requestId: lease?.requestId };
    });
  const property = fc.property(fc.array(step, { minLength: 50, maxLength: 300 }), (steps) => {
    const here = new Harness();
    here.queue.table.setCursor(0, 100);
    const receipts = [];
    for (const { kind, key, outcome, number } of steps) {
      const jobs = [...jobsFrom(here.queue, { partition: 0, offset: 0 }, 1)];
      const chosen = jobs[number % jobs.length] ?? { partition: 0, offset: 0 };
      if (kind === 'add') here.add({ key, delay: number % 3 === 0 ? String(number) : undefined });
      else if (kind === 'pass') here.pass(number === 0 ? 5_000 : number);
      else if (kind === 'retry') here.queue.retry(chosen, here.moment);
      else if (kind === 'discard') here.queue.discard(chosen);
      else if (kind === 'report')
        for (const each of receipts.splice(number % receipts.length, 1)) here.report(each, outcome, { error: 'no' });
      else if (kind === 'reload') {
        const before = snapshot(here);
        here.store();
        here.failOver();
        assert.deepEqual(snapshot(here), before);
      } else {
        const isDue = (job) => job.state === 'available' && job.dueMs <= here.timeMs;
        const frontOf = (key) => {
          const own = jobs.filter((job) => job.key === key && statusOf(here.queue, job) !== 'dead');
          const readyMs = ({ error, isPromoted, dueMs, addedMs }) => (error === '' && !isPromoted && dueMs) || addedMs;
          return own.find(({ attempt }) => attempt > 0) ?? own.filter(isDue).sort((a, b) => readyMs(a) - readyMs(b))[0];
        };
        const allowed = jobs.filter((job) => isDue(job) && (job.key === 0 || frontOf(job.key) === job));
        const leased = jobs.flatMap((_, index) => here.lease(1, `w${receipts.length}-${index}-${here.timeMs}`));
        assert.deepEqual(new Set(offsetsOf(leased)), new Set(offsetsOf(allowed)));
        receipts.push(...leased);
      }
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

test('no window has more starts than the rate limit allows, through failovers, and little of it is wasted', async () => {
  const step = fc.tuple(fc.integer({ min: 0, max: 90 }), fc.integer({ min: 1, max: 6 }), fc.boolean());
  const property = fc.property(fc.array(step, { minLength: 100 }), (steps) => {
    const here = new Harness({ rateLimit: { max: 10, perMs: 640 } });
    const starts = [];
    const within = (ms) => starts.filter((atMs) => atMs >= here.timeMs - ms).length;
    for (const [ms, wanted, failsOver] of steps) {
      here.pass(ms);
      while (here.counts.waiting < wanted) here.add();
      const leased = here.lease(wanted);
      starts.push(...leased.map(() => here.timeMs));
      assert.ok(within(640) <= 10);
      assert.ok(leased.length === wanted || within(650) >= 10);
      here.store();
      if (failsOver) here.failOver();
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 10 });
});

test('a postponed job keeps its attempts and its key, and jitter shortens a backoff', () => {
  const here = new Harness({ attempts: 2 });
  here.add({ key: 'k' });
  here.add({ key: 'k' });
  for (let round = 0; round < 5; round++) {
    here.report(here.lease()[0], 'postponed', { retryAfterMs: 50 });
    here.store();
    here.failOver();
    assert.deepEqual(here.lease(), []);
    here.pass(51);
  }
  here.report(here.lease()[0], 'failed', { jitter: 0.25 });
  assert.equal(here.fate(0).at.dueMs - here.timeMs, 76);
});

describe('cancellation', () => {
  const unread = (here, offset) => jobOfRecord(0, { offset, headers: [] }, here.timeMs);

  test('a running job frees its ID at once, and its key when it stops or its lease ends', () => {
    for (const end of [(here, job) => here.report(job, 'failed'), (here) => here.pass(5_000 + queueLeaderLeaseMs)]) {
      const here = new Harness();
      here.add({ key: 'k', id: 'a' });
      const [job] = here.lease();
      assert.deepEqual([here.queue.discard(job), here.queue.discard(job)], [true, false]);
      here.add({ key: 'k', id: 'a' });
      here.store();
      here.failOver();
      assert.deepEqual([here.report(job, 'running'), here.lease(), here.fate(0).kind], [false, [], 'cancelled']);
      end(here, job);
      assert.deepEqual(offsetsOf(here.lease()), [1]);
    }
  });

  test('an unread job stays cancelled until the cursor past it is stored', () => {
    const here = new Harness({}, { tombstonesMax: 1 });
    here.queue.cancel(unread(here, 0), [2]);
    assert.throws(() => here.queue.cancel(unread(here, 1), [2]), { code: 'LIMIT_EXCEEDED' });
    here.store();
    here.add();
    here.queue.sweep();
    here.store(here.queue.table.changes().slice(0, -1));
    here.failOver();
    assert.equal(here.add(), undefined);
    here.store();
    here.queue.sweep();
    assert.equal(here.queue.index.tombstones.size, 0);
  });

  test('duplicates in the backlog are cancelled too, but not a job that is added later', () => {
    const here = new Harness();
    here.queue.cancel(here.add({ id: 'a' }), [2]);
    here.store();
    here.failOver();
    here.queue.sweep();
    assert.deepEqual([here.add({ id: 'a' }), here.add({ id: 'a' }).offset], [undefined, 2]);
    here.store();
    here.queue.sweep();
    assert.equal(here.queue.cancelledIds.size, 0);
  });

  test('another record that takes the offset of a cancelled one runs', () => {
    const here = new Harness();
    here.queue.cancel(unread(here, 0), [2]);
    here.pass(1);
    here.add();
    assert.deepEqual(offsetsOf(here.lease()), [0]);
  });
});

describe('results', () => {
  const run = (here, text) => {
    here.add();
    here.report(here.lease()[0], 'completed', { result: bytes(text) });
    here.store();
    here.pass(1);
  };

  test('a queue without the setting stores none, and a release that knows only pages refuses them', () => {
    const [plain, keeping] = [new Harness(), new Harness({ keepResultsMs: 1_000 })];
    for (const here of [plain, keeping]) run(here, 'a');
    assert.deepEqual(plain.queue.table.slots(), [0]);
    assert.throws(() => decodePage(keeping.log[0].value), { code: 'INVALID_REQUEST' });
  });

  test('a result is dropped if a failover kept it without the end of its job', () => {
    const here = new Harness({ keepResultsMs: 1_000 });
    const job = here.add();
    here.store();
    here.queue.discard(job);
    here.store(here.queue.table.changes().slice(0, 1));
    here.failOver();
    assert.equal(here.queue.results.get(job, here.moment), undefined);
  });

  test('a duplicate stands for its original for as long as that is known', () => {
    const here = new Harness({ keepResultsMs: 1_000 });
    here.add({ id: 'a' });
    here.add({ id: 'a' });
    here.pass(3_600_000);
    here.report(here.lease()[0], 'completed', { result: bytes('x') });
    assert.deepEqual(here.fate(1).result.bytes, bytes('x'));
    here.pass(3_600_000);
    assert.equal(here.fate(1).kind, 'unknown');
  });

  test('a job that takes a lost offset does not inherit its result', () => {
    const here = new Harness({ keepResultsMs: 1_000 });
    run(here, 'old');
    here.queue.table.setCursor(0, 0);
    here.queue.results.dropUnread();
    here.queue.table.setCursor(0, 1);
    here.store();
    here.failOver();
    assert.equal(here.fate(0).kind, 'unknown');
  });
});

test('an occurrence that is appended twice runs once, even without deduplication, and a wrong clock is corrected', () => {
  const here = new Harness({ deduplicationMs: 0 });
  const { timetable } = here.queue;
  const { nextMs } = timetable.set({ id: 's', cron: '', timeZone: '', everyMs: 1_000, record: bytes('') }, here.timeMs);
  const id = `fleetmq-schedule:s:${nextMs}`;
  here.pass(3_500);
  here.add({ id });
  here.report(here.lease()[0], 'completed');
  here.pass(100);
  assert.deepEqual([here.add({ id }), timetable.list()[0].nextMs], [undefined, nextMs + 3_000]);
  timetable.onAdded({ id: 's', atMs: nextMs + 3_000 }, nextMs + 86_400_000);
  timetable.correct(nextMs + 3_001);
  assert.equal(timetable.list()[0].nextMs, nextMs + 4_000);
  const fromFastClock = jobOfRecord(0, { offset: 2, headers: [] }, nextMs + 9_000);
  here.queue.add({ ...fromFastClock, id: `fleetmq-schedule:s:${nextMs + 4_000}` }, () => nextMs + 4_001);
  assert.equal(timetable.list()[0].nextMs, nextMs + 5_000);
});

describe('the options of jobs', () => {
  test('jobs that keep returning take turns with new ones and with each other, and do not fill the look-ahead', () => {
    const here = new Harness({}, { runnableMax: 3 });
    for (let i = 0; i < 3; i++) here.add();
    for (const receipt of here.lease()) here.report(receipt, 'postponed', { retryAfterMs: 0 });
    assert.equal(here.queue.wantsJobs(0, 1), true);
    for (let i = 0; i < 3; i++) here.add();
    const started = Array.from({ length: 7 }, () => {
      here.pass(1);
      const [receipt] = here.lease(1);
      here.report(receipt, receipt.offset < 3 ? 'postponed' : 'completed', { retryAfterMs: 0 });
      return receipt.offset;
    });
    assert.deepEqual(started, [0, 3, 1, 4, 2, 5, 0]);
  });

  test('priorities order all partitions, but not the jobs of a key, and survive a failover', () => {
    const here = new Harness({ priorityLevels: 3 });
    const jobs = [
      { key: 'k' },
      { priority: 7 },
      { priority: 2 },
      { key: 'k', priority: 1 },
      { priority: 1, partition: 1 },
    ];
    for (const job of jobs) here.add(job);
    here.store();
    here.failOver();
    const [lessee, isLoaded] = [{ workerId: 'w', requestId: 99 }, ({ priority }) => (priority === 1 ? undefined : 1)];
    assert.deepEqual(
      here.queue.lease(lessee, 9, here.moment, isLoaded, () => true),
      [],
    );
    assert.deepEqual(
      here.lease().map(({ partition, offset }) => `${partition}:${offset}`),
      ['1:0', '0:2', '0:0', '0:1'],
    );
  });

  test('only priorities and ifPending make a queue read its backlog, into half of its memory', () => {
    const readCount = (here, first) => {
      for (here.add(first); here.queue.wantsJobs(0, 1);) here.add();
      return here.counts.waiting;
    };
    const limits = { runnableMax: 5, memoryBytes: 2 * 192 * 50 };
    assert.equal(readCount(new Harness({}, limits), { priority: 1 }), 5);
    assert.equal(readCount(new Harness({}, limits), { id: 'a', 'if-pending': 'keep' }), 50);
    const prioritized = new Harness({ priorityLevels: 2 }, limits);
    assert.equal(readCount(prioritized), 50);
    assert.match(prioritized.queue.capacity.backlogLimit, /half of queues.memory-bytes/);
    assert.equal(prioritized.queue.limitReached, undefined);
  });

  test("a job's own attempts and backoff survive failovers", () => {
    for (const [backoff, delays] of [
      ['fixed:500', [500, 500, 500, 500]],
      ['exponential:50', [50, 100, 200, 300]],
    ]) {
      const here = new Harness();
      here.add({ attempts: 5, backoff });
      for (const delayMs of delays) {
        here.report(here.lease()[0], 'failed');
        here.store();
        here.failOver();
        here.pass(delayMs);
        assert.equal(here.counts.delayed, 1);
        here.pass(1);
      }
      here.report(here.lease()[0], 'failed');
      assert.equal(here.counts.dead, 1);
    }
  });

  test('an invalid option makes a dead job that replaces nothing', () => {
    const invalid = [
      { priority: 0 },
      { attempts: '1e3' },
      { backoff: 500 },
      { 'if-pending': 'yes' },
      { 'if-pending': 'keep' },
    ];
    const here = new Harness({ priorityLevels: 2 });
    for (const options of invalid) {
      assert.match(here.add(options).error, new RegExp(`^invalid header fleetmq-job-${Object.keys(options)}: `));
    }
    const delay = String(366 * 86_400_000);
    const pending = here.add({ id: 'a', delay });
    assert.equal(here.add({ id: 'a', 'if-pending': 'replace', delay: `${delay}0` }).state, 'archived');
    assert.equal(statusOf(here.queue, pending), 'delayed');
  });

  test('with ifPending, an ID conflicts only with a job that waits, is delayed or is in its backoff', () => {
    const fates = {
      waiting: undefined,
      failed: 'failed',
      running: 'running',
      dead: 'rejected',
      completed: 'completed',
    };
    for (const ifPending of ['keep', 'replace']) {
      const seen = Object.entries(fates).map(([name, outcome]) => {
        const here = new Harness();
        here.add({ id: 'a' });
        if (outcome) here.report(here.lease()[0], outcome);
        here.add({ id: 'a', 'if-pending': ifPending });
        here.store();
        here.failOver();
        return `${name}: ${offsetsOf([...jobsFrom(here.queue, { partition: 0, offset: 0 }, 1)])} ${here.queue.index.ids.get('a').offset}`;
      });
      const pending = ifPending === 'keep' ? '0 0' : '1 1';
      assert.deepEqual(seen, [
        `waiting: ${pending}`,
        `failed: ${pending}`,
        'running: 0,1 1',
        'dead: 0,1 1',
        'completed: 1 1',
      ]);
    }
  });

  test('a job that is replaced while it runs may finish, but is not retried and frees its key', () => {
    for (const outcome of ['failed', 'postponed', 'released', 'running']) {
      const here = new Harness();
      here.add({ id: 'a', key: 'k' });
      const [receipt] = here.lease();
      here.add({ id: 'a', key: 'k', 'if-pending': 'replace' });
      here.store();
      here.failOver();
      assert.deepEqual([here.lease(), here.report(receipt, outcome)], [[], true]);
      here.pass(defaults.leaseMs);
      assert.deepEqual([offsetsOf(here.lease()), here.counts], [[1], { waiting: 0, delayed: 0, running: 1, dead: 0 }]);
    }
  });

  test('a dead job and its ID go after keepDeadMs, but a caller that waits for its result has a minute', () => {
    const here = new Harness({ keepDeadMs: 1_000 });
    here.add({ id: 'a' });
    here.report(here.lease()[0], 'rejected');
    here.pass(999);
    assert.deepEqual([here.add({ id: 'a' }), here.counts.dead], [undefined, 1]);
    here.timeMs++;
    assert.deepEqual([here.add({ id: 'a' }).offset, here.counts.dead], [2, 0]);
    const keeping = new Harness({ keepDeadMs: 0, keepResultsMs: 3_600_000 });
    keeping.add();
    keeping.report(keeping.lease()[0], 'rejected');
    keeping.pass(59_999);
    assert.equal(keeping.fate(0).kind, 'dead');
    keeping.pass(1);
    assert.equal(keeping.fate(0).kind, 'unknown');
  });

  test('the running limit counts all workers, also after a failover', () => {
    const here = new Harness({ runningLimit: 3 });
    for (let i = 0; i < 9; i++) here.add();
    const [first] = here.lease(2, 'a');
    here.store();
    here.failOver();
    assert.deepEqual([here.lease(9, 'b').length, here.queue.readyCount(here.moment)], [1, 0]);
    here.report(first, 'completed');
    assert.deepEqual([here.lease(9, 'c').length, here.queue.limitReached], [1, undefined]);
  });

  test('progress ends with its attempt, stores nothing, and has a limit', () => {
    const here = new Harness({}, { progressLengthMax: 10 });
    const jobs = [here.add(), here.add()];
    const receipts = here.lease();
    here.store();
    for (const receipt of receipts) here.report(receipt, 'running', { progress: '123456' });
    here.report(receipts[0], 'running');
    assert.deepEqual(
      jobs.map(({ lease }) => lease.progress),
      ['123456', ''],
    );
    assert.deepEqual([here.queue.droppedProgressCount, here.queue.table.hasChanges], [1, false]);
    here.report(receipts[0], 'released');
    assert.equal(here.queue.index.progressLength, 0);
  });

  test('the completed count survives a failover, and the rates cover the last minute', () => {
    const here = new Harness();
    for (let second = 0; second < 120; second++) {
      for (let i = 0; i < (second < 50 ? 9 : 2); i++) here.add();
      for (const receipt of here.lease()) here.report(receipt, 'completed');
      here.pass(1_000);
      here.queue.tally.sample(here.moment);
    }
    assert.deepEqual(here.queue.tally.throughput(here.timeMs), {
      completedCount: 590,
      completedPerSecond: 2,
      failedPerSecond: 0,
    });
    here.store();
    here.failOver();
    assert.equal(here.queue.tally.completed, 590);
  });

  test('the runs name exactly the unfinished and unread offsets', async () => {
    const property = fc.property(
      fc.array(fc.boolean(), { maxLength: 300 }),
      fc.nat(310),
      fc.nat(9),
      (dies, start, length) => {
        const here = new Harness();
        for (const isDead of dies) {
          here.add();
          here.report(here.lease()[0], isDead ? 'rejected' : 'completed');
        }
        const { runs, hasHoles } = unfinishedRunsOf(here.queue, 0);
        assert.equal(hasHoles, dies.includes(true) && dies.includes(false, dies.indexOf(true)));
        const [needed, isNeeded] = [new UnfinishedRuns(runs), (offset) => dies[offset] ?? true];
        const range = (from, count) => Array.from({ length: count }, (_, index) => from + index);
        assert.equal(needed.hasAny(start, start + length + 1), range(start, length + 1).some(isNeeded));
        assert.equal(needed.countBefore(start), range(0, start).filter(isNeeded).length);
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });
});
