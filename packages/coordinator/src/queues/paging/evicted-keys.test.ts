/** Due jobs that are unlisted: they leave the wait lists of their keys when they are evicted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Evicting } from '../../testing/evicting-harness.ts';
import { offsetsOf } from '../../testing/queue-harness.ts';

/** Like a broker, it evicts between two loads. */
class Tight extends Evicting {
  pass(ms) {
    this.timeMs += ms;
    this.loadWhile((needs) => {
      this.evict();
      return needs.maintenance();
    });
  }
}

const campaigns = {
  'different keys': [{}, (n) => ({ key: `user-${n}`, time: '@1800000001000' })],
  'scattered times': [{}, (n) => ({ key: `user-${n}`, delay: String(1 + ((n * 7_919) % 1_000)) })],
  'fifty jobs per key': [{}, (n) => ({ key: `user-${n % 512}`, delay: '1000' })],
  priorities: [{ priorityLevels: 3 }, (n) => ({ key: `user-${n}`, delay: '1000', priority: 1 + (n % 3) })],
  'the order of adding': [{ order: 'added' }, (n) => ({ key: `user-${n}`, delay: '1000' })],
};

for (const [name, [settings, optionsOf]] of Object.entries(campaigns)) {
  test(`a due campaign with ${name} takes a few bytes per job, also after a failover`, () => {
    const count = 25_600;
    const here = new Tight(settings, { memoryBytes: 16_000_000 });
    here.replaysWithClock = true;
    for (let n = 0; n < count; n++) here.add(optionsOf(n));
    here.evict();
    for (const restart of [() => undefined, () => here.failOver()]) {
      restart();
      here.pass(2_000);
      const { neededBytes, cachedBytes } = here.queue.memory;
      assert.equal(here.counts.waiting, count);
      assert.ok(neededBytes + cachedBytes < 80 * count, `${neededBytes} + ${cachedBytes} bytes`);
    }
  });
}

test('jobs with keys that an earlier coordinator has read ahead take a few bytes each after a failover', () => {
  const here = new Evicting();
  for (let n = 0; n < 1_280; n++) here.add({ key: `user-${n}` });
  here.store();
  here.failOver();
  const { neededBytes, cachedBytes } = here.queue.memory;
  assert.ok(neededBytes + cachedBytes < 80 * 1_280, `${neededBytes} + ${cachedBytes} bytes`);
  assert.deepEqual([here.counts.waiting, offsetsOf(here.lease(3))], [1_280, [0, 1, 2]]);
});

test('after a failover, a due campaign is counted as waiting, and an urgent job starts without a load', () => {
  const here = new Evicting({ priorityLevels: 2 });
  for (let n = 0; n < 1_280; n++) here.add({ key: `user-${n}`, delay: String(1 + ((n * 7_919) % 1_000)) });
  here.evict();
  here.timeMs += 2_000;
  here.replaysWithClock = true;
  here.failOver();
  here.add({ key: 'stranger', priority: 1 });
  const [started] = here.queue.lease({ workerId: 'w', requestId: 1 }, 1, here.moment, () => 1);
  assert.deepEqual([started.offset, here.counts.waiting, here.queue.loads.maintenance()], [1_280, 1_280, []]);
});

test('an urgent job waits for the evicted job of its key, and for no other', () => {
  const here = new Tight({ priorityLevels: 2 });
  for (let n = 0; n < 1_280; n++) here.add({ key: `user-${n}`, delay: '1000' });
  here.pass(2_000);
  here.add({ key: 'user-700', priority: 1 });
  here.add({ key: 'stranger', priority: 1 });
  here.loadCount = 0;
  assert.deepEqual([offsetsOf(here.lease(1)), here.loadCount], [[1_281], 1]);
  here.evict();
  assert.deepEqual(offsetsOf(here.lease(1)), [0]);
  here.having({ partition: 0, offset: 700 }).discard({ partition: 0, offset: 700 });
  assert.deepEqual(offsetsOf(here.lease(1)), [1_280]);
});

test("a job does not wait for the pages of its key's later jobs, although those have earlier jobs of a lower priority", () => {
  const here = new Tight({ priorityLevels: 2 });
  for (let n = 0; n < 1_280; n++)
    here.add({ key: `user-${n % 128}`, delay: String(n % 2 ? 1 : 10 + n), priority: 1 + (n % 2) });
  here.pass(2_000);
  here.loadCount = 0;
  assert.equal(here.lease(64).length, 64);
  assert.ok(here.loadCount <= 1, `${here.loadCount} loads`);
});

test('in any history with many keys, jobs start in the order in which they do without eviction', async () => {
  const step = fc.record({
    kind: fc.constantFrom('add', 'add', 'run', 'run', 'report', 'pass', 'pass', 'retry', 'failOver'),
    numbers: fc.array(fc.nat(9_999), { minLength: 130, maxLength: 130 }),
  });
  const variant = fc.record({
    keyCount: fc.constantFrom(40, 300, 5_000),
    undelayedEvery: fc.constantFrom(1, 2, 11),
    loadedBytes: fc.constantFrom(0, 40_000),
    order: fc.constantFrom(undefined, 'added'),
    priorityLevels: fc.constantFrom(undefined, 3),
  });
  let unlistedCount = 0;
  const history = fc.array(step, { minLength: 40, maxLength: 40 });
  const property = fc.property(history, variant, (steps, { keyCount, undelayedEvery, loadedBytes, ...own }) => {
    const settings = { leaseMs: 3_600_000, ...own };
    const queues = [new Evicting(settings, { loadedBytes: Infinity }), new Tight(settings, { loadedBytes })];
    const held = new Map(queues.map((here) => [here, []]));
    const optionsOf = (n) => ({
      key: `k${n % keyCount}`,
      ...(n % undelayedEvery !== 0 && { delay: String(300 * (1 + (n % 7))) }),
      ...(n % 13 === 0 && { priority: 1 + (n % 2) }),
    });
    const apply = (here, { kind, numbers }) => {
      const [first] = numbers;
      const position = { partition: 0, offset: first % (here.queue.table.cursor(0) + 1) };
      if (kind === 'add') return numbers.map((n) => here.add(optionsOf(n)).offset);
      if (kind === 'pass') return here.pass(first % 3_000);
      if (kind === 'retry') return here.having(position).retry(position, here.moment);
      if (kind === 'report')
        return held
          .get(here)
          .splice(0)
          .map((each) => here.report(each, 'completed'));
      here.replaysWithClock = first % 4 !== 0;
      if (kind === 'failOver') return here.failOver();
      return numbers.slice(0, first % 60).map((n) => {
        const [receipt] = here.lease(1);
        if (receipt !== undefined && n % 8 === 0) held.get(here).push(receipt);
        else if (receipt !== undefined) here.report(receipt, n % 9 === 0 ? 'rejected' : 'completed', { error: 'no' });
        here.evict();
        return receipt?.offset;
      });
    };
    for (const each of steps) {
      const [expected, actual] = queues.map((here) => {
        const answer = apply(here, each);
        here.pass(0);
        here.evict();
        return [answer, here.counts];
      });
      assert.deepEqual(actual, expected);
      unlistedCount += Number(!queues[1].queue.table.evictedKeys.isEmpty);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 30, endOnFailure: true });
  assert.ok(unlistedCount > 200, `jobs were unlisted in only ${unlistedCount} steps`);
});
