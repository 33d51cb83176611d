import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Evicting } from '../../testing/evicting-harness.ts';
import { offsetsOf } from '../../testing/queue-harness.ts';
import { expectedDueMs } from './countdowns.ts';

const dayMs = 86_400_000;

function assertDueIn(here, ms, offsets) {
  here.pass(0);
  here.evict();
  here.pass(ms);
  assert.deepEqual(here.lease(), []);
  here.evict();
  here.pass(1);
  assert.deepEqual(offsetsOf(here.lease()), offsets);
}

test('a retry never has longer left than its backoff, whether the clock is corrected or the queue fails over', () => {
  const ends = [
    ['failed', {}, 200],
    ['failed', { retryAfterMs: 0 }, 0],
    ['postponed', { retryAfterMs: 7_000, holdsQueue: true }, 7_000],
    ['failed', { retryAfterMs: 3 * dayMs }, 3 * dayMs],
    ['released', {}, 0],
  ];
  for (const [outcome, more, backoffMs] of ends) {
    for (const failsOver of backoffMs === 0 ? [true] : [false, true]) {
      const here = new Evicting();
      for (let n = 0; n < 20; n++) here.add({ key: 'k' });
      here.clockErrorMs = 2 * dayMs;
      here.pass(0);
      here.report(here.lease()[0], 'failed', { retryAfterMs: 0 });
      here.report(here.lease()[0], outcome, more);
      here.evict();
      here.clockErrorMs = 0;
      if (failsOver) here.failOver();
      assert.equal(expectedDueMs(here.fate(0).at, here.timeMs), here.timeMs + backoffMs + 1);
      assertDueIn(here, backoffMs, [0]);
    }
  }
});

test("a backoff that begins during another job's countdown lasts its own time", () => {
  const here = new Evicting();
  here.pass(0);
  here.add();
  const [receipt] = here.lease();
  here.add({ addedMs: here.timeMs + dayMs, delay: '1000' });
  here.pass(0);
  here.pass(900);
  here.report(receipt, 'failed', { retryAfterMs: 500 });
  assertDueIn(here, 100, [1]);
  assertDueIn(here, 399, [0]);
});

test('append times that are ahead lengthen no delay and hide no duplicate, and a fixed time stays', () => {
  const here = new Evicting();
  const addedMs = here.timeMs + 2 * dayMs;
  here.settings.deduplicationMs = dayMs;
  here.pass(0);
  here.add({ addedMs, id: 'a' });
  here.report(here.lease()[0], 'completed');
  assert.equal(here.add({ addedMs, id: 'a' }), undefined);
  for (let n = 0; n < 10; n++) here.add({ addedMs, time: `@${addedMs + 10}` });
  here.add({ addedMs, delay: '500' });
  here.pass(0);
  here.pass(400);
  here.add({ addedMs, delay: '500' });
  assertDueIn(here, 100, [12]);
  assertDueIn(here, 399, [13]);
});

test('a coordinator whose clock is behind makes no job due early, even after its correction', () => {
  const here = new Evicting();
  here.add({ delay: String(dayMs) });
  here.store();
  here.clockErrorMs = -365 * dayMs;
  here.failOver();
  here.pass(0);
  here.pass(1_000);
  here.clockErrorMs = 0;
  assertDueIn(here, dayMs - 1_000, [0]);
});
