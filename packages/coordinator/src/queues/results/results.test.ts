/** Results that are evicted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Evicting } from '../../testing/evicting-harness.ts';
import { bytes } from '../../testing/queue-harness.ts';

const keepResultsMs = 3_600_000;
const keeping = (limits = {}) => new Evicting({ keepResultsMs, deduplicationMs: 0 }, limits);

function run(here, text, id) {
  here.add({ id });
  here.report(here.lease()[0], 'completed', { result: bytes(text) });
  here.pass(1);
  here.evict();
}

const withId = (here, id) => here.loaded((needs) => needs.resultWithId(id)).results.byId.get(id);

test('results of any size last for their time in little memory, also after a failover, and then leave the log', () => {
  for (const [count, length, bytesEach] of [
    [2_000, 10, 30],
    [100, 60_000, 700],
  ]) {
    const here = keeping({ memoryBytes: 1_000_000, loadedBytes: 400_000 });
    const textOf = (n) => `${n}`.padEnd(length);
    for (let n = 0; n < count; n++) run(here, textOf(n), `id-${n}`);
    for (const restart of [() => undefined, () => here.failOver()]) {
      restart();
      assert.ok(here.queue.memory.neededBytes < count * bytesEach, `${here.queue.memory.neededBytes} bytes`);
      assert.ok(here.queue.memory.cachedBytes < 200_000);
      for (let n = 0; n < count; n += 7) {
        assert.deepEqual((n % 2 ? here.fate(n).result : withId(here, `id-${n}`)).bytes, bytes(textOf(n)));
        here.evict();
      }
    }
    here.pass(keepResultsMs);
    here.store();
    assert.deepEqual([here.queue.table.slots(), here.queue.results.evictedCount], [[0], 0]);
  }
});

test('no prefix of a merge loses a result', () => {
  const here = keeping({ loadedBytes: Infinity });
  for (let n = 0; n < 128; n++) run(here, `${n}`);
  const length = here.log.length;
  run(here, 'last');
  const { log } = here;
  assert.ok(log.length > length + 100);
  for (const end of [length + 1, length + 2, length + 60]) {
    here.log = log.slice(0, end);
    here.failOver();
    for (let n = 0; n < 128; n++) assert.deepEqual(here.fate(n).result.bytes, bytes(`${n}`));
  }
});

test('an ID finds its newest result, whichever of them are in memory', () => {
  const here = keeping();
  for (const text of ['old', 'new']) run(here, text, 'a');
  here.fate(0);
  assert.deepEqual(withId(here, 'a').bytes, bytes('new'));
  assert.equal(withId(here, 'b'), undefined);
});

test('an evicted duplicate stands for its original for as long as that is known', () => {
  const here = keeping();
  for (let n = 0; n < 2; n++) here.add({ id: 'a' });
  here.evict();
  here.pass(1.5 * keepResultsMs);
  here.pass(1_000);
  here.report(here.lease()[0], 'completed', { result: bytes('x') });
  here.evict();
  here.pass(keepResultsMs - 1);
  assert.deepEqual(here.fate(1).result.bytes, bytes('x'));
});

test('an evicted result is dropped permanently if a failover kept it without the end of its job', () => {
  const here = keeping();
  const job = here.add();
  here.store();
  here.queue.discard(job);
  here.store(here.queue.table.changes().slice(0, 1));
  here.failOver();
  here.queue.remove(job, here.moment);
  assert.equal(here.fate(0).kind, 'unknown');
  here.pass(0);
  here.store();
  here.failOver();
  assert.equal(here.fate(0).kind, 'unknown');
});
