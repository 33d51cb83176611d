/** The order of a key's jobs against a model, jobs that were meant for the same time, and promotion. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Evicting } from '../../testing/evicting-harness.ts';
import { offsetsOf } from '../../testing/queue-harness.ts';
import { pageOffsets } from '../storage/record-codec.ts';
import { isReadyEarlier } from './order.ts';

const promote = (here, offset) => here.having({ partition: 0, offset }).retry({ partition: 0, offset }, here.moment);

function run(here, count = Number.POSITIVE_INFINITY) {
  const offsets = [];
  here.pass(0);
  while (offsets.length < count) {
    const [receipt] = here.lease(1);
    if (receipt === undefined) break;
    offsets.push(receipt.offset);
    here.report(receipt, 'completed');
    here.evict();
  }
  return offsets;
}

/** Adds enough reminders for the current page to be evicted, and continues in the next. */
function park(here) {
  const { table } = here.queue;
  for (let count = 0; count < 20; count++) here.add({ delay: '1000000000' });
  table.setCursor(0, pageOffsets * Math.ceil(table.cursor(0) / pageOffsets));
  here.evict();
}

function failOver(here) {
  here.store();
  here.failOver();
}

/** The manual's table of turns. A turn is a list of numbers, and lists are compared from the left. */
class Model {
  jobs = [];

  add({ offset, key, addedMs, atMs, hasBarrier }, order) {
    const last = this.jobs.findLast((job) => job.key === key && job.atMs === undefined);
    const barrier = !hasBarrier && this.mayForget(last) ? undefined : last;
    let turn = [atMs, offset];
    if (atMs === undefined || order === 'added') turn = [addedMs, offset];
    else if (atMs < addedMs && atMs < barrier?.addedMs) turn = [barrier.addedMs, barrier.offset + 0.5, atMs, offset];
    this.jobs.push({ offset, key, addedMs, atMs, turn });
  }

  /** A finished barrier is stored only in the jobs that follow it. */
  mayForget(barrier) {
    return barrier?.hasRun && this.jobs.every(({ turn, hasRun }) => hasRun || turn[1] !== barrier.offset + 0.5);
  }

  promote(job, nowMs) {
    job.atMs = nowMs;
    job.turn = [job.addedMs, job.offset];
  }

  dueOf(key, nowMs) {
    const due = this.jobs.filter((job) => job.key === key && !job.hasRun && (job.atMs ?? 0) <= nowMs);
    return due.sort((left, right) => left.turn.map((part, at) => part - right.turn[at]).find(Boolean));
  }

  /** A key that has no due job has no barrier either. */
  finish(job, nowMs) {
    job.hasRun = true;
    if (this.dueOf(job.key, nowMs).length > 0) return;
    this.jobs = this.jobs.filter(({ key, hasRun }) => key !== job.key || !hasRun);
  }
}

test("in any history, a key's due jobs have one total order, and start in it", async () => {
  const kinds = ['plain', 'delay', 'at', 'at', 'at', 'pass', 'promote', 'park', 'failOver', 'run'];
  const step = fc.record({
    kind: fc.constantFrom(...kinds),
    key: fc.constantFrom('a', 'a', 'b'),
    seconds: fc.integer({ min: -6, max: 6 }),
    priority: fc.integer({ min: 1, max: 3 }),
  });
  const steps = fc.array(step, { maxLength: 80, size: 'max' });
  let loadCount = 0;
  const property = fc.property(steps, fc.constantFrom(undefined, undefined, 'added'), (history, order) => {
    const here = new Evicting({ priorityLevels: 3, order });
    const model = new Model();
    const runAndCompare = (count) => {
      const offsets = run(here, count);
      for (const offset of offsets) {
        const job = model.jobs.find((each) => each.offset === offset);
        assert.equal(offset, model.dueOf(job.key, here.timeMs)[0]?.offset);
        model.finish(job, here.timeMs);
      }
    };
    for (const { kind, key, seconds, priority } of history) {
      const nowMs = here.timeMs;
      const count = 1 + Math.abs(seconds);
      const add = (delay, atMs) => {
        const { offset, barrier } = here.add({ key, priority, delay, sentMs: nowMs });
        model.add({ offset, key, addedMs: nowMs, atMs, hasBarrier: barrier !== undefined }, order);
      };
      if (kind === 'plain') add(undefined, undefined);
      // A delay is rounded up by a millisecond.
      else if (kind === 'delay') add(`${1_000 * count - 1}`, nowMs + 1_000 * count);
      else if (kind === 'at') add(`@${nowMs + 1_000 * seconds}`, nowMs + 1_000 * seconds);
      else if (kind === 'pass') here.pass(1_000 * priority);
      else if (kind === 'park') park(here);
      else if (kind === 'failOver') failOver(here);
      else if (kind === 'run') runAndCompare(priority);
      else {
        const delayed = model.jobs.filter(({ atMs }) => atMs > nowMs);
        const job = delayed[count % delayed.length];
        if (job === undefined) continue;
        assert.ok(promote(here, job.offset));
        model.promote(job, nowMs);
      }
    }
    here.pass(10_000);
    const ordered = model
      .dueOf('a', here.timeMs)
      .map(({ offset }) => here.having({ partition: 0, offset }).table.get({ partition: 0, offset }));
    for (const [i, left] of ordered.entries())
      for (const [j, right] of ordered.entries()) assert.equal(isReadyEarlier(left, right), i < j);
    here.evict();
    runAndCompare(Number.POSITIVE_INFINITY);
    assert.deepEqual(model.jobs, []);
    loadCount += here.loadCount;
  });
  await fc.assert(property, { numRuns: 400 });
  assert.ok(loadCount > 1_000, `only ${loadCount} pages were loaded`);
});

/** What each kind of sender makes of a time. It stamps its record `lagMs` after it has computed the delay. */
const senders = {
  client: (atMs, nowMs) => ({ time: `@${atMs}`, delay: `${Math.max(0, atMs - nowMs)}` }),
  endUser: (atMs, nowMs) => ({ time: `~${atMs}`, delay: `${Math.max(0, atMs - nowMs)}` }),
  olderClient: (atMs, nowMs, lagMs = 0) => ({ delay: `${atMs - nowMs}`, sentMs: nowMs + lagMs }),
  publish: (atMs, nowMs) => ({ delay: `${atMs - nowMs}` }),
};

test('jobs for the same time start in the order of adding, and other times by time, whoever sends them', async () => {
  const step = fc.record({
    sender: fc.constantFrom(...Object.keys(senders)),
    second: fc.nat(2),
    latencyMs: fc.integer({ min: 1, max: 250 }),
    event: fc.constantFrom(undefined, undefined, park, failOver),
  });
  const steps = fc.array(step, { maxLength: 30, size: 'max' });
  const property = fc.property(steps, fc.constantFrom(20, 3_000), (history, pollMs) => {
    const here = new Evicting();
    const firstMs = here.timeMs + 60_000;
    const added = history.map(({ sender, second, latencyMs, event }) => {
      const fields = senders[sender](firstMs + 1_000 * second, here.timeMs, latencyMs % 41);
      here.pass(latencyMs);
      const { offset } = here.add({ key: 'k', ...fields });
      event?.(here);
      return { offset, second };
    });
    here.pass(firstMs - 1 - here.timeMs);
    assert.deepEqual(run(here), []);
    const ran = [];
    while (here.timeMs < firstMs + 2_251) {
      here.pass(pollMs);
      ran.push(...run(here));
    }
    assert.deepEqual(ran, offsetsOf(added.sort((left, right) => left.second - right.second)));
  });
  await fc.assert(property, { numRuns: 200 });
});

test('a job waits for a slow predecessor even if their time has passed meanwhile', () => {
  for (const sender of [senders.client, senders.endUser]) {
    const here = new Evicting();
    const atMs = here.timeMs + 1_000;
    const slow = senders.endUser(atMs, here.timeMs);
    here.pass(1_500);
    here.add({ key: 'k', ...slow });
    here.add({ key: 'k', ...sender(atMs, here.timeMs) });
    assert.deepEqual(run(here), []);
    here.pass(1_001);
    here.add({ key: 'k', ...sender(atMs, here.timeMs) });
    here.pass(60_000);
    here.add({ key: 'k', ...sender(atMs, here.timeMs) });
    assert.deepEqual(run(here), [0, 1, 2, 3]);
  }
});

test('times that differ by more than their tolerance start by time, also after a failover', () => {
  for (const [sender, gapMs] of Object.entries({ client: 1, endUser: 41, olderClient: 41, publish: 251 })) {
    const here = new Evicting();
    const atMs = here.timeMs + 5_000;
    for (let count = 0; count < 3; count++) {
      here.add({ key: 'k', ...senders[sender](atMs - count * gapMs, here.timeMs) });
      failOver(here);
      here.pass(1);
    }
    here.pass(10_000);
    assert.deepEqual(run(here), [2, 1, 0], sender);
  }
});

test('a series of closely spaced times starts by time, also across failovers', () => {
  for (const [sender, gapMs] of Object.entries({ client: 30, endUser: 30, olderClient: 25, publish: 200 })) {
    for (const event of [undefined, park, failOver]) {
      const here = new Evicting();
      const atMs = here.timeMs + 9_000;
      const offsets = Array.from({ length: 30 }, (_, count) => {
        const { offset } = here.add({ key: 'k', ...senders[sender](atMs - count * gapMs, here.timeMs) });
        event?.(here);
        here.pass(1);
        return offset;
      });
      here.pass(10_000);
      // The first two may count as the same time.
      assert.deepEqual(run(here).slice(0, -2), offsets.slice(2).reverse(), `${sender}, ${event?.name}`);
    }
  }
});

test('whatever the delays, a job is put off by at most the tolerance, and equal delays keep their order', async () => {
  const step = fc.record({
    delayMs: fc.integer({ min: 500, max: 515 }).map((count) => 10 * count),
    pauseMs: fc.constantFrom(0, 0, 1, 20),
    event: fc.constantFrom(undefined, undefined, park, failOver),
  });
  const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (history) => {
    const here = new Evicting();
    const lastDueMs = new Map();
    for (const { delayMs, pauseMs, event } of history) {
      here.pass(pauseMs);
      const { dueMs } = here.add({ key: 'k', delay: `${delayMs}`, sentMs: here.timeMs });
      assert.ok(dueMs <= here.timeMs + delayMs + 1 + 40);
      assert.ok(dueMs >= (lastDueMs.get(delayMs) ?? 0));
      lastDueMs.set(delayMs, dueMs);
      event?.(here);
    }
  });
  await fc.assert(property, { numRuns: 200 });
});

test('jobs with the same delay keep their order when only the first is for the time of a slow job', () => {
  for (const event of [undefined, failOver]) {
    const here = new Evicting();
    const slow = senders.olderClient(here.timeMs + 2_000, here.timeMs);
    here.pass(500);
    here.add({ key: 'k', ...slow });
    for (let count = 0; count < 3; count++) {
      here.pass(30);
      here.add({ key: 'k', delay: '1500', sentMs: here.timeMs });
      event?.(here);
    }
    here.pass(10_000);
    assert.deepEqual(run(here), [0, 1, 2, 3]);
  }
});

test('an intended time makes no job earlier, affects no other key, and puts a job off by at most 10 s', () => {
  const here = new Evicting();
  const waitOf = (key, delay, time = '~1') => here.add({ key, time, delay }).dueMs - here.timeMs - 1;
  assert.deepEqual([waitOf('ann', '20000'), waitOf('bob', '15000')], [20_000, 15_000]);
  assert.deepEqual([waitOf('ann', '10000'), waitOf('ann', '9999')], [20_000, 9_999]);
  for (const time of ['~', '~soon', `~${'9'.repeat(19)}`]) assert.equal(waitOf('cat', '5', time), 5);
  assert.match(here.add({ key: 'cat', time: '~1' }).error, /^invalid header fleetmq-delay-ms/);
  failOver(here);
});

test('only the newest times are remembered', () => {
  for (const [count, waitMs] of [
    [999, 5_001],
    [2_000, 4_001],
  ]) {
    const here = new Evicting({}, { memoryBytes: 2 ** 20 });
    here.add({ key: 'k', time: '~1', delay: '5000' });
    for (let other = 0; other < count; other++) here.add({ key: `${other}`, delay: '5000' });
    assert.equal(here.add({ key: 'k', time: '~1', delay: '4000' }).dueMs, here.timeMs + waitMs);
  }
});

test('a promoted job passes the read and the unread backlog of its priority, also after a failover', () => {
  for (const order of [undefined, 'added']) {
    const here = new Evicting({ priorityLevels: 2, order });
    here.add();
    here.add({ delay: '@1' });
    park(here);
    const { offset } = here.add({ delay: '60000' });
    park(here);
    const urgent = here.add({ priority: 1 });
    here.unreadFromMs = [here.timeMs];
    here.pass(1_000);
    promote(here, offset);
    failOver(here);
    assert.deepEqual(here.queue.schedule.next(), [], 'nothing starts before its page is loaded');
    assert.deepEqual(run(here), [urgent.offset, offset, 0, 1]);
  }
});

test('a job that is promoted in its backoff passes the other retries, but only once', () => {
  const here = new Evicting({ attempts: 9 });
  for (const retryAfterMs of [10, 60_000]) {
    here.add();
    here.report(here.lease(1)[0], 'failed', { error: 'no', retryAfterMs });
  }
  here.pass(1_000);
  promote(here, 1);
  const [receipt] = here.lease(1);
  assert.equal(receipt.offset, 1);
  here.report(receipt, 'failed', { error: 'no', retryAfterMs: 0 });
  assert.deepEqual(run(here), [0, 1]);
});

test('in the order of adding, no job starts while an earlier one may be due on disk', () => {
  const here = new Evicting({ order: 'added' });
  here.add({ key: 'k', delay: '5000' });
  park(here);
  const { offset } = here.add({ key: 'k' });
  here.timeMs += 6_000;
  here.queue.advance(here.moment);
  assert.deepEqual(here.queue.schedule.next(), []);
  assert.deepEqual(run(here), [0, offset]);
});

test('jobs keep their turns when the order is changed', () => {
  const here = new Evicting();
  for (const order of [undefined, 'added']) {
    here.settings.order = order;
    for (const delay of ['2000', '1000']) here.add({ key: 'k', delay });
  }
  here.settings.order = undefined;
  failOver(here);
  here.pass(5_000);
  assert.deepEqual(run(here), [2, 3, 1, 0]);
});

test('a new coordinator finds the barrier of a key in a page that is too old to be recalled', () => {
  const here = new Evicting();
  here.add({ key: 'k' });
  here.add({ key: 'k', delay: '@1000' });
  assert.deepEqual(run(here, 1), [0]);
  for (let count = 0; count < 210; count++) park(here);
  failOver(here);
  const { offset } = here.add({ key: 'k', delay: '@1000' });
  assert.deepEqual(run(here), [1, offset]);
});

test('jobs for the very millisecond in which their barrier was added keep the order of adding', () => {
  for (const event of [undefined, park, failOver]) {
    const here = new Evicting();
    const delay = `@${here.timeMs}`;
    here.add({ key: 'k' });
    here.add({ key: 'k', delay });
    here.pass(1_000);
    event?.(here);
    const { offset } = here.add({ key: 'k', delay });
    assert.deepEqual(run(here), [0, 1, offset]);
  }
});
