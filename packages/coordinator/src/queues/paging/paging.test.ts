import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Evicting } from '../../testing/evicting-harness.ts';
import { needsOf } from '../../testing/needs.ts';
import { offsetsOf } from '../../testing/queue-harness.ts';
import { firstUnfinishedOffset, overviewOf, unfinishedOffsets } from '../jobs/overview.ts';
import { rankOf } from '../scheduling/order.ts';
import { encodeQueueRecord } from '../storage/record-codec.ts';
import { entriesOf } from '../storage/table-page.ts';

test('in any history, a queue that evicts its pages does exactly what one does that keeps them', async () => {
  const kinds = ['add', 'add', 'add', 'run', 'run', 'report', 'pass', 'retry', 'discard', 'drop', 'look', 'failOver'];
  const step = fc.record({
    kind: fc.constantFrom(...kinds),
    outcome: fc.constantFrom('completed', 'failed', 'failed', 'rejected', 'postponed', 'released'),
    numbers: fc.array(fc.nat(999), { minLength: 40, maxLength: 40 }),
  });
  let loadCount = 0;
  const variant = fc.record({
    expires: fc.boolean(),
    upgradeAt: fc.constantFrom(0, 20, 40),
    loadedBytes: fc.constantFrom(0, 20_000),
  });
  const history = fc.array(step, { minLength: 60, maxLength: 60 });
  const property = fc.property(history, variant, (steps, { expires, upgradeAt, loadedBytes }) => {
    const expiry = expires && { keepDeadCount: 5, deduplicationMs: 2_000 };
    const settings = { priorityLevels: 3, attempts: 3, keepResultsMs: 3_600_000, ...expiry };
    const [plain, evicting] = [
      new Evicting(settings, { loadedBytes: Infinity }),
      new Evicting(settings, { loadedBytes }),
    ];
    const held = new Map([plain, evicting].map((here) => [here, []]));
    const apply = (here, { kind, outcome, numbers }) => {
      const [first] = numbers;
      const position = { partition: 0, offset: first % (here.queue.table.cursor(0) + 1) };
      const receipts = held.get(here);
      if (kind === 'add') return numbers.map((n) => here.add(optionsOf(n))?.offset);
      if (kind === 'pass') return here.pass(first > 950 ? 5_000 : first);
      if (kind === 'retry') return here.having(position).retry(position, here.moment);
      if (kind === 'discard') return here.having(position).discard(position);
      const range = [0, 0, position.offset >> 1];
      if (kind === 'drop') return here.loaded((needs) => needs.drop(...range)).drop(...range);
      if (kind === 'look') return numbers.map((n) => here.fate(n).kind);
      if (kind === 'report') return receipts.splice(0).map((each) => here.report(each, outcome, { error: 'no' }));
      if (kind === 'failOver') return here.failOver();
      return numbers.slice(0, first % 40).map((n) => {
        const [receipt] = here.lease(1);
        if (receipt !== undefined && n % 16 === 0) receipts.push(receipt);
        else if (receipt !== undefined) here.report(receipt, n % 2 ? outcome : 'completed', { error: `no ${n}` });
        here.evict();
        return receipt?.offset;
      });
    };
    for (const [index, each] of steps.entries()) {
      for (const here of index === upgradeAt ? [plain, evicting] : []) {
        here.upgrade();
        here.pass(0);
      }
      evicting.replaysWithClock = index % 2 === 0;
      const [expected, actual] = [plain, evicting].map((here) => {
        const answer = apply(here, each);
        here.pass(0);
        here.evict();
        assertIndexed(here.queue);
        const { deadCount, rememberedCount, debouncedCount } = here.queue.index;
        const counts = { ...overviewOf(here.queue, here.timeMs), deadCount, rememberedCount, debouncedCount };
        return { answer, counts, first: firstUnfinishedOffset(here.queue, 0) };
      });
      assert.deepEqual(actual, expected);
    }
    const fields = (here) => here.allJobs().map(({ offset, id, error, attempt }) => [offset, id, error, attempt]);
    assert.deepEqual(fields(evicting), fields(plain));
    loadCount += evicting.loadCount;
  });
  await fc.assert(property, { seed: 1, numRuns: 25, endOnFailure: true });
  assert.ok(loadCount > 1_000, `only ${loadCount} pages were loaded`);
});

/** Every job in memory is in exactly one part of the schedule, and no key has two jobs that may run. */
function assertIndexed({ table, schedule }) {
  const jobs = [...table.pages()].flatMap(entriesOf);
  const heaps = [schedule.delayed, schedule.overdue, schedule.running, schedule.dead, schedule.remembered];
  const scheduled = heaps.reduce((sum, { size }) => sum + size, schedule.runnableCount + schedule.blockedCount);
  assert.equal(scheduled, jobs.length);
  const unblocked = [schedule.running, schedule.suspects, ...schedule.returning];
  const mayRun = (job) => unblocked.includes(job.heap) || schedule.runnable.some((due) => due.has(job));
  const keys = jobs.filter((job) => job.key !== 0 && mayRun(job)).map(({ key }) => key);
  assert.equal(new Set(keys).size, keys.length);
}

function optionsOf(n) {
  return {
    ...(n % 2 === 0 && { key: `k${n % 14}` }),
    ...(n % 3 === 0 && { delay: String(3 * n) }),
    ...(n % 5 === 0 && { id: `id${n % 300}` }),
    ...(n % 15 === 0 && { 'if-pending': n % 2 ? 'keep' : 'replace' }),
    ...(n % 7 === 0 && { priority: 1 + (n % 2) }),
  };
}

test('evicted reminders, dead jobs and the backlog of a key each take a few bytes, also after a failover', () => {
  const count = 12_800;
  const kinds = {
    delayed: (here, n) => here.add({ delay: '1000', id: `reminder-${n}`, key: `user-${n}` }),
    waiting: (here) => here.add({ key: 'hot' }),
    dead: (here, n) => {
      here.add();
      here.report(here.lease()[0], 'rejected', { error: `${n}`.padEnd(1_000), stack: 'x'.repeat(3_000) });
    },
  };
  for (const [state, add] of Object.entries(kinds)) {
    const here = new Evicting();
    for (let n = 0; n < count; n++) add(here, n);
    here.evict();
    for (const restart of [() => undefined, () => here.failOver()]) {
      restart();
      assert.deepEqual([here.counts[state], here.queue.limitReached, here.loadCount], [count, undefined, 0]);
      assert.ok(here.queue.capacity.usedBytes < 30 * count, `${state}: ${here.queue.capacity.usedBytes} bytes`);
    }
  }
});

test("a key's backlog is read past while none of it can start", () => {
  const here = new Evicting({}, { blockedMax: 3 });
  for (let n = 0; n < 5; n++) here.add({ key: 'hot' });
  assert.equal(here.queue.wantsJobs(0, 1), false);
  here.lease();
  assert.deepEqual([here.queue.wantsJobs(0, 1), here.queue.limitReached], [true, undefined]);
});

test('no new job starts while an evicted page may have one that was due before it', () => {
  const here = new Evicting();
  for (let n = 0; n < 128; n++) here.add({ key: `k${n}`, delay: String(200 - n) });
  here.evict();
  here.timeMs += 1_000;
  here.add({ key: 'k0' });
  here.queue.advance(here.moment);
  assert.deepEqual(here.queue.schedule.next(), []);
  here.pass(0);
  assert.deepEqual(
    offsetsOf(here.lease(1_000)),
    Array.from({ length: 128 }, (_, n) => 127 - n),
  );
});

test('a new coordinator loads one page for its first overdue job, and no others', () => {
  const here = new Evicting();
  for (let n = 0; n < 1_280; n++) here.add({ delay: String(1 + (n % 128)) });
  here.store();
  here.timeMs += 50;
  here.replaysWithClock = true;
  here.failOver();
  here.pass(0);
  assert.deepEqual([offsetsOf(here.lease(1)), here.loadCount], [[0], 1]);
});

test('no job passes a higher priority, whatever has yet to be loaded', async () => {
  const job = fc.record({ priority: fc.constantFrom(1, 2, 3), delay: fc.nat(300).map(String), partition: fc.nat(1) });
  const jobs = fc.array(job, { minLength: 100, maxLength: 100 });
  const property = fc.property(jobs, (added) => {
    const here = new Evicting({ priorityLevels: 3 });
    const pending = new Map(
      added.map((options) => here.add(options)).map((each) => [`${each.partition}:${each.offset}`, each]),
    );
    for (let round = 0; pending.size > 0; round++) {
      assert.ok(round < 2_000, 'the jobs do not start');
      if (round % 4 === 0) here.evict();
      here.timeMs += 3;
      here.queue.advance(here.moment);
      const due = [...pending.values()].filter(({ dueMs }) => dueMs <= here.timeMs);
      const [started] = here.queue.lease({ workerId: 'w', requestId: round }, 1, here.moment, () => 1);
      if (started === undefined) {
        const needs = needsOf(here.queue);
        const [slot] = [...here.queue.schedule.next().flatMap((entry) => needs.job(entry)), ...needs.maintenance()];
        if (slot !== undefined) here.load(slot);
        continue;
      }
      assert.equal(rankOf(started), Math.min(...due.map(rankOf)));
      const { partition, offset, attempt } = started;
      here.report({ partition, offset, workerId: 'w', leaseRequestId: round }, attempt === 1 ? 'failed' : 'completed');
      if (attempt === 1) pending.set(`${partition}:${offset}`, started);
      else pending.delete(`${partition}:${offset}`);
    }
  });
  await fc.assert(property, { numRuns: 10, endOnFailure: true });
});

test('an evicted page that was stored without its cursor is read again, and no job runs twice', () => {
  const here = new Evicting();
  for (let n = 0; n < 300; n++) here.add({ id: `${n}` });
  here.store(here.queue.table.changes().slice(0, -1));
  here.failOver();
  assert.deepEqual([...unfinishedOffsets(here.queue, 0)], []);
  assert.deepEqual(here.lease(), []);
  for (let n = 0; n < 300; n++) assert.notEqual(here.add({ id: `${n}` }), undefined);
  assert.equal(here.lease(1_000).length, 300);
});

test('a page whose deletion was given up by a repair yields to its newer copy in another slot', () => {
  for (const loadedBytes of [0, Infinity]) {
    for (const isSlotOlder of [false, true]) {
      const here = new Evicting({}, { loadedBytes });
      for (let n = 0; n < 50; n++) here.add({ id: `${n}` });
      const [page, cursors] = here.queue.table.changes();
      const obsolete = { ...page, slot: 9 };
      here.queue.drop(0, 0, 10);
      const [current] = here.queue.table.changes();
      const records = [...(isSlotOlder ? [page] : []), obsolete, current, cursors];
      here.log = records.map(encodeQueueRecord);
      here.failOver();
      here.evict();
      assert.deepEqual(here.queue.table.slots(), [0, page.slot]);
      assert.notEqual(here.add({ id: '0' }), undefined);
      assert.equal(here.lease().length, 41);
    }
  }
});

test('a purge frees the IDs of evicted pages without loading them', () => {
  const here = new Evicting();
  for (let n = 0; n < 256; n++) here.add({ id: `${n}` });
  for (const receipt of here.lease(200)) here.report(receipt, 'completed');
  for (let n = 0; n < 128; n++) here.add({ delay: '1000' });
  here.evict();
  here.queue.purge(0, 384);
  here.store();
  assert.deepEqual([here.queue.table.slots(), here.queue.capacity.usedBytes, here.loadCount], [[0], 0, 0]);
  assert.notEqual(here.add({ id: '0' }), undefined);
});

test('the IDs of completed jobs outlast their limit in memory, also beside dead jobs and after a failover', () => {
  const here = new Evicting({}, { loadedBytes: Infinity, rememberedMax: 200 });
  const ids = Array.from({ length: 1_000 }, (_, n) => `${n}`);
  for (const id of ids) {
    here.add({ id });
    here.report(here.lease()[0], id.endsWith('00') ? 'rejected' : 'completed');
    here.evict();
  }
  assert.ok(here.queue.index.ids.size <= 202);
  // Only unfinished jobs may stop the reading.
  assert.ok(here.queue.index.rememberedBytes >= 16 * 991);
  here.failOver();
  here.pass(1);
  assert.equal(here.queue.evictedIdCount, 0);
  assert.deepEqual(
    ids.filter((id) => here.add({ id }) !== undefined),
    [],
  );
});
