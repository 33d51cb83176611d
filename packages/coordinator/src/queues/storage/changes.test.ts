/** What a queue writes, and what a failover or a restore makes of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Evicting } from '../../testing/evicting-harness.ts';
import { offsetsOf } from '../../testing/queue-harness.ts';
import { QueueCoordinator } from '../coordinator.ts';
import { partNameOf } from './change-codec.ts';
import { changesMax } from './page-records.ts';
import { decodeQueueRecord, encodeQueueRecord } from './record-codec.ts';

const queueOf = (settings = {}, loadedBytes = Infinity) => new Evicting(settings, { loadedBytes });
const idOf = (n) => `${n}`.padStart(36, '0');
const errorOf = (n) => `${n}`.padEnd(500, '.');
const valueBytes = ({ log }) => log.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
const contents = (here) =>
  here.allJobs().map(({ offset, id, state, attempt, error }) => [offset, id, state, attempt, error]);

/** Each step has a commit to itself. */
function runOne(here, outcome, more) {
  const [receipt] = here.lease(1);
  here.store();
  if (receipt !== undefined) here.report(receipt, outcome, more);
  here.store();
}

/** Returns another queue that has replayed these records. */
function replayed(log, loadedBytes) {
  const other = queueOf({}, loadedBytes);
  other.log = log;
  other.failOver();
  return other;
}

function compacted(log) {
  const latest = new Map(log.map((record) => [record.key.join(), record]));
  return log.filter((record) => latest.get(record.key.join()) === record);
}

function restored({ log }, endOffset) {
  const backup = new QueueCoordinator();
  for (const record of log) backup.apply(decodeQueueRecord(record));
  return backup.snapshot('t', [endOffset]).map((value, slot) => encodeQueueRecord({ topicId: 't', slot, value }));
}

test('a job with an ID costs a few hundred bytes, however full its page is', () => {
  const here = queueOf();
  for (let n = 0; n < 512; n++) {
    here.add({ id: idOf(n) });
    runOne(here, 'completed');
  }
  assert.ok(valueBytes(here) < 400 * 512, `${valueBytes(here) / 512} bytes`);
});

test('no change repeats an error, and folds add less than half', () => {
  const here = queueOf();
  for (let n = 0; n < 128; n++) here.add({ id: idOf(n) });
  for (let n = 0; n < 3 * 128; n++) runOne(here, 'failed', { error: errorOf(n), retryAfterMs: 0 });
  assert.equal(here.counts.dead, 128);
  const changes = here.log.filter(({ value }) => value?.[0] === 0 && partNameOf(value)?.isChange);
  const errors = changes.flatMap(
    ({ value }) =>
      Buffer.from(value)
        .toString('latin1')
        .match(/\d+\.{400}/g) ?? [],
  );
  assert.ok(errors.length > 350 && new Set(errors).size === errors.length);
  assert.ok(valueBytes(here) < 3_600 * 128, `${valueBytes(here) / 128} bytes`);
});

test('every prefix of the log has the jobs of a commit, also when it is compacted, evicted or restored in any order', async () => {
  const step = fc.constantFrom('add', 'add', 'completed', 'failed', 'failed', 'rejected', 'released', 'purge', 'pass');
  let changeCount = 0;
  const property = fc.property(fc.array(step, { minLength: 30, maxLength: 30 }), fc.nat(9), (steps, upgradeAt) => {
    const here = queueOf();
    for (const [index, kind] of steps.entries()) {
      if (index === upgradeAt) here.upgrade();
      const [before, length] = [contents(here), here.log.length];
      here.pass(kind === 'pass' ? 40_000 : 0);
      const cursor = here.queue.table.cursor(0);
      if (kind === 'add' && cursor < 120) for (let n = 0; n < 8; n++) here.add({ id: idOf(cursor + n) });
      else if (kind === 'purge') here.queue.purge(0, index % 3 === 0 ? cursor : cursor >> 2);
      else if (kind.endsWith('ed'))
        for (const each of here.lease(1)) here.report(each, kind, { error: errorOf(index), retryAfterMs: 0 });
      here.store();
      const after = contents(here);
      for (const loadedBytes of [0, Infinity]) {
        for (let end = length + 1; end < here.log.length; end++) {
          const found = contents(replayed(here.log.slice(0, end), loadedBytes)).join();
          assert.ok([before.join(), after.join()].includes(found));
        }
        for (const log of [[...here.log], compacted(here.log), restored(here, 128).reverse()])
          assert.deepEqual(contents(replayed(log, loadedBytes)), after);
      }
      changeCount += here.queue.table.pagesOf(0)[0]?.changeSlots.length ?? 0;
    }
  });
  await fc.assert(property, { numRuns: 8 });
  assert.ok(changeCount > 100, `the pages had only ${changeCount} changes`);
});

test('the changes of a deleted page do not apply to a new one, even if their deletion was lost', () => {
  const here = queueOf();
  for (let n = 0; n < 50; n++) here.add({ id: idOf(n) });
  for (let n = 0; n < 3; n++) runOne(here, 'rejected');
  here.queue.purge(0, 50);
  here.store();
  here.failOver();
  here.add();
  here.store(here.queue.table.changes().filter(({ value }) => value !== undefined));
  here.failOver();
  assert.deepEqual(offsetsOf(here.allJobs()), [50]);
  here.store();
  assert.equal(here.queue.table.slots().length, 2);
});

test('a job that keeps changing beside evicted ones does not take ever more slots', () => {
  const here = queueOf({}, 0);
  for (let n = 0; n < 100; n++) here.add({ id: idOf(n), delay: n === 0 ? undefined : '9999999' });
  let [receipt] = here.lease();
  here.evict();
  assert.equal(here.queue.index.ids.size, 1);
  for (let n = 0; n < 3 * changesMax; n++) {
    here.report(receipt, 'postponed', { retryAfterMs: 0 });
    [receipt] = here.lease();
    here.evict();
  }
  assert.ok(here.queue.table.slots().length <= changesMax && here.loadCount <= 3);
});

test('a restore leaves out later jobs, and an attempt that it interrupts is not a failure', () => {
  const here = queueOf();
  for (let n = 0; n < 50; n++) {
    here.add({ id: idOf(n), delay: n === 0 ? undefined : '9999999' });
    here.store();
  }
  here.lease();
  here.store();
  const copy = replayed(restored(here, 48), 0);
  for (let failures = 0; failures < 3; failures++) {
    assert.deepEqual(copy.counts, { waiting: 1, delayed: 47, running: 0, dead: 0 });
    runOne(copy, 'failed', { retryAfterMs: 0 });
  }
  assert.equal(copy.counts.dead, 1);
});

test('reminders that are due in another order than they were added in share their loads', () => {
  const count = 3_200;
  const here = queueOf({}, (count * 330) / 8);
  const delayOf = (offset) => 1 + ((offset * 1_237) % count);
  for (let n = 0; n < count; n++) here.add({ id: idOf(n), delay: String(delayOf(n)) });
  here.evict();
  here.pass(count + 1);
  for (let n = 1; n <= count; n++) {
    const [receipt] = here.lease(1);
    assert.equal(delayOf(receipt.offset), n);
    here.report(receipt, 'completed');
    here.evict();
    assert.ok(!here.queue.paging.isOverBudget);
  }
  assert.ok(here.loadCount < count / 8, `${here.loadCount} loads`);
});

test('the stored form of a change does not change', () => {
  const here = queueOf();
  for (let n = 0; n < 100; n++) here.add();
  const [first, second] = here.lease(2);
  here.report(first, 'failed', { error: 'no', retryAfterMs: 0 });
  here.store();
  here.lease(1);
  here.report(second, 'completed');
  assert.deepEqual(
    here.queue.table.changes().map(({ value }) => Buffer.from(value).toString('hex')),
    ['00071638021880a0f1c2b1342201772a08001900000200000201010100'],
  );
});
