import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Evicting } from '../../testing/evicting-harness.ts';
import { bytes } from '../../testing/queue-harness.ts';
import { MemoryPool } from '../memory/memory-pool.ts';
import { encodeQueueRecord } from '../storage/record-codec.ts';
import { snapshotOf } from '../storage/snapshot.ts';
import { hashOf } from './id-block.ts';
import { IdFilter, probesOf } from './id-filter.ts';

const dayMs = 86_400_000;
const spilling = (settings = {}, limits = {}) => new Evicting({ deduplicationMs: dayMs, ...settings }, limits);
const isTaken = (here, id) => here.run(here.queue.operations.withId(id, here.moment)) !== undefined;
const windowsOf = (here) => here.queue.losses.windows(here.moment);

/** Completes jobs whose IDs have their offsets, and spills as a broker does. */
function work(here, count, afterEach = () => undefined) {
  for (let left = count; left > 0; left -= 128) {
    for (let n = 0; n < 128; n++) here.add({ id: `job-${here.queue.table.cursor(0)}` });
    for (const receipt of here.lease(128)) here.report(receipt, 'completed');
    here.evict();
    if (here.queue.memory.wantsSpill) here.spill();
    afterEach();
    here.pass(10);
  }
}

test('in any history, a queue that spills its IDs drops exactly the jobs that one does that keeps them', async () => {
  const kinds = [
    'add',
    'add',
    'add',
    'run',
    'run',
    'step',
    'step',
    'step',
    'spill',
    'pass',
    'cancel',
    'failOver',
    'cut',
  ];
  const step = fc.record({
    kind: fc.constantFrom(...kinds),
    numbers: fc.array(fc.nat(999), { minLength: 150, maxLength: 150 }),
  });
  const history = fc.array(step, { minLength: 80, maxLength: 80 });
  let spilledCount = 0;
  const property = fc.property(history, fc.constantFrom(0, 30_000), (steps, loadedBytes) => {
    const settings = { deduplicationMs: 5_000 };
    const [plain, here] = [spilling(settings), spilling(settings, { loadedBytes })];
    let spill: Iterator<unknown> | undefined;
    const apply = (each, { kind, numbers }) => {
      const [first] = numbers;
      const optionsOf = (n) => ({
        id: `é${n}`,
        partition: n % 2,
        ...(n % 50 === 0 && { delay: '3000' }),
        ...((n + first) % 9 === 0 && { 'if-pending': n % 4 ? 'keep' : 'replace' }),
      });
      if (kind === 'add') return numbers.map((n) => each.add(optionsOf(n))?.offset);
      if (kind === 'pass') return each.pass(2 * first);
      if (kind === 'failOver') return each.failOver();
      if (kind === 'cancel') {
        const jobs = numbers.map((n) => each.run(each.queue.operations.withId(`é${n}`, each.moment)));
        return jobs.filter((job) => job?.state === 'available').map((job) => each.having(job).discard(job));
      }
      if (kind === 'cut' && first < 300) {
        const { operations, table } = each.queue;
        const offset = Math.floor((table.cursor(0) * numbers[1]) / 1_000);
        if (first < 150) return each.run(operations.purge(0, offset));
        each.run(operations.drop(0, offset, Infinity));
        table.setCursor(0, offset);
        each.queue.results.dropUnread();
      }
      for (let receipts = kind === 'run' ? each.lease(1) : []; receipts.length > 0; receipts = each.lease(1_000))
        for (const receipt of receipts) each.report(receipt, 'completed');
      return undefined;
    };
    for (const each of steps) {
      if (each.kind === 'failOver') spill = undefined;
      if (each.kind === 'step' || each.kind === 'spill') {
        spill ??= here.queue.index.rememberedCount > 0 ? here.queue.spillIds() : undefined;
        do if (spill && !here.takeStep(spill)) spill = undefined;
        while (spill && each.kind === 'spill');
      }
      const [expected, actual] = [plain, here].map((queue) => {
        const answer = apply(queue, each);
        queue.pass(0);
        queue.evict();
        return [answer, each.numbers.map((n) => isTaken(queue, `é${n}`))];
      });
      assert.deepEqual(actual, expected);
      spilledCount += Math.max(0, plain.queue.index.rememberedCount - here.queue.index.rememberedCount);
    }
    here.failOver();
    for (const each of [plain, here]) each.pass(10_000);
    here.evict();
    assert.deepEqual([here.queue.spilledIds.bytes, here.queue.losses.counts.ids], [0, 0]);
  });
  await fc.assert(property, { seed: 1, numRuns: 12, endOnFailure: true });
  assert.ok(spilledCount > 20_000, `only ${spilledCount} IDs were spilled`);
});

test('whichever prefix of a spill a failover keeps, every ID is taken, and no slot is left over', () => {
  const here = spilling();
  work(here, 1_280);
  const { length } = here.log;
  here.spill();
  const { log } = here;
  for (let end = length; end <= log.length; end++) {
    here.log = log.slice(0, end);
    here.failOver();
    for (let n = 0; n < 1_280; n += 7) assert.ok(isTaken(here, `job-${n}`), `job-${n} after ${end - length} records`);
    here.pass(2 * dayMs);
    here.timeMs -= 2 * dayMs;
    here.evict();
    assert.deepEqual(here.queue.table.slots(), [0]);
  }
});

test('an ID takes under 4 bytes, also after a failover, and a new one is rarely looked up on disk', () => {
  const here = spilling({}, { memoryBytes: 1_048_576 });
  work(here, 200_000);
  for (const restart of [() => undefined, () => here.failOver()]) {
    restart();
    assert.ok(here.queue.memory.neededBytes < 4 * 200_000, `${here.queue.memory.neededBytes} bytes`);
    for (let n = 0; n < 200_000; n += 997) assert.equal(here.add({ id: `job-${n}` }), undefined);
    here.evict();
    here.loadCount = 0;
    for (let n = 0; n < 10_000; n++) assert.ok(!isTaken(here, `other-${n}`));
    assert.ok(here.loadCount < 250, `${here.loadCount} loads`);
    assert.deepEqual(windowsOf(here), { keptIdsMs: undefined, keptResultsMs: undefined });
  }
});

test('at its limit, a queue has every ID of the time that it reports, also after a failover', () => {
  const here = spilling({}, { memoryBytes: 262_144 });
  const startMs = here.timeMs;
  work(here, 128_000);
  here.evict();
  const { keptIdsMs } = windowsOf(here);
  const lostCount = here.queue.losses.counts.ids;
  here.failOver();
  assert.equal(windowsOf(here).keptIdsMs, keptIdsMs);
  const firstKept = 128 * ((here.timeMs - keptIdsMs - startMs) / 10 + 1);
  assert.equal(lostCount, firstKept);
  assert.deepEqual([isTaken(here, `job-${firstKept - 1}`), isTaken(here, `job-${firstKept}`)], [false, true]);
  for (let n = firstKept; n < 128_000; n += 101) assert.ok(isTaken(here, `job-${n}`));
  const { log } = here;
  const lowerAndRaise = () => {
    here.settings.deduplicationMs = keptIdsMs;
    here.pass(0);
    here.settings.deduplicationMs = dayMs;
  };
  for (const end of [lowerAndRaise, () => here.run(here.queue.operations.purge(0, 128_000))]) {
    here.log = [...log];
    here.failOver();
    end();
    here.pass(0);
    here.evict();
    here.failOver();
    assert.equal(windowsOf(here).keptIdsMs, undefined);
  }
});

test('a queue reports the results that it has dropped early, until they would have expired', () => {
  const here = spilling({ keepResultsMs: 60_000, deduplicationMs: 0 }, { memoryBytes: 65_536 });
  work(here, 2_560);
  const { keptResultsMs } = windowsOf(here);
  const firstKept = 2_560 - 128 * (keptResultsMs / 10 - 1);
  assert.deepEqual([here.fate(firstKept - 1).kind, here.fate(firstKept).kind], ['unknown', 'completed']);
  assert.equal(here.queue.losses.counts.results, firstKept);
  here.pass(60_000 - keptResultsMs);
  assert.equal(windowsOf(here).keptResultsMs, undefined);
});

test('a busy queue forgets nothing while an idle one has more', () => {
  const pool = new MemoryPool({ neededBytesMax: () => 524_288, cachedBytesMax: () => 0 });
  const [idle, busy] = [spilling(), spilling()];
  const woken = new Set();
  const [renewIdle, renewBusy] = [idle, busy].map((here) => {
    const { memory } = here.queue;
    const member = {
      cachedBytes: 0,
      get neededBytes() {
        return memory.neededBytes;
      },
      get canGiveWay() {
        return memory.canGiveWay;
      },
      giveWay: () => woken.add(here),
    };
    return () => {
      memory.grant = pool.update(member);
    };
  });
  work(idle, 160_000, renewIdle);
  const lostBefore = idle.queue.losses.counts.ids;
  work(busy, 32_000, () => {
    renewBusy();
    if (!woken.delete(idle)) return;
    renewIdle();
    idle.pass(0);
    renewIdle();
  });
  assert.equal(busy.queue.losses.counts.ids, 0);
  assert.ok(idle.queue.losses.counts.ids > lostBefore);
});

test('a restore keeps the IDs of the jobs that it has, and frees the others', () => {
  const here = spilling();
  work(here, 1_280);
  here.spill();
  const stored = new Map(
    here.queue.table.slots().map((slot) => [slot, here.log[here.queue.table.logOffsetOf(slot)].value]),
  );
  here.log = snapshotOf(stored, [500]).map((value, slot) => encodeQueueRecord({ topicId: 't', slot, value }));
  here.failOver();
  assert.deepEqual(
    [0, 499, 500, 1_279].map((n) => isTaken(here, `job-${n}`)),
    [true, true, false, false],
  );
});

test('the stored hash never changes, and a filter has no false negative and few false positives', () => {
  assert.equal(hashOf(bytes('order-1')).first, -1_845_470_564);
  const filter = new IdFilter(100_000);
  const probes = (n) => probesOf(hashOf(bytes(`order-${n}`)));
  for (let n = 0; n < 100_000; n++) filter.add(probes(n));
  let count = 0;
  for (let n = 0; n < 1_100_000; n++) count += Number(filter.mayHave(probes(n)));
  assert.ok(count >= 100_000 && count < 100_200, `${count - 100_000} in a million`);
  for (let n = 0; n < 100_000; n++) assert.ok(filter.mayHave(probes(n)));
});
