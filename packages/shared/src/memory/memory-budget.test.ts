import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBudget } from './memory-budget.ts';

const mebibyte = 2 ** 20;

/** A use whose sizes are in MiB. */
function join(budget, name, max, { needed = 0, cached = 0 } = {}) {
  const held = { needed, cached };
  const share = budget.join(name, {
    bytesMax: max * mebibyte,
    neededBytes: () => held.needed * mebibyte,
    cachedBytes: () => held.cached * mebibyte,
    shrinkCache: (bytesMax) => Object.assign(held, { cached: bytesMax / mebibyte }),
  });
  return Object.assign(held, { share, mayNeed: () => share.neededBytesMax() / mebibyte });
}

function budgetOf(total, limits = {}) {
  return Object.assign(new MemoryBudget(limits), { totalBytes: total * mebibyte });
}

test('a use that is alone on the heap gets its own limit, or more if the heap has more', () => {
  for (const heap of [10, 500]) {
    const budget = new MemoryBudget({ heapBytes: heap * mebibyte });
    join(budget, 'feeds', 80, { needed: 3 });
    join(budget, 'pending-writes', 64, { needed: 64 });
    assert.equal(join(budget, 'queues', 80).mayNeed(), Math.max(80, heap));
  }
});

test('queues and feeds share the heap, and each keeps its floor', () => {
  const budget = new MemoryBudget({ heapBytes: 80 * mebibyte });
  const queues = join(budget, 'queues', 80, { needed: 34, cached: 40 });
  const feeds = join(budget, 'feeds', 80, { needed: 24 });
  budget.shrinkCaches();
  assert.deepEqual([queues.mayNeed(), queues.cached, feeds.mayNeed()], [60, 26, 50]);
  queues.needed = 80;
  feeds.needed = 80;
  assert.deepEqual([queues.mayNeed(), feeds.mayNeed()], [20, 10]);
});

test('caches yield to a need, the largest first, and never lower it', () => {
  const budget = budgetOf(100, { cacheMarginBytes: 10 * mebibyte });
  const large = join(budget, 'key-cache', 80, { cached: 80 });
  const small = join(budget, 'pull-cache', 32, { cached: 10 });
  const writes = join(budget, 'pending-writes', 100);
  for (const [needed, ...cached] of [
    [0, 80, 10],
    [50, 30, 10],
    [78, 6, 6],
    [100, 5, 2],
  ]) {
    assert.equal(writes.mayNeed(), 100);
    writes.needed = needed;
    budget.shrinkCaches();
    assert.deepEqual([large.cached, small.cached], cached);
  }
});

test('an explicit setting is honored, and counts against the other uses', () => {
  const explicit = ['queues.memory-bytes', 'keys.cache-bytes'];
  const budget = budgetOf(50, { isExplicit: (setting) => explicit.includes(setting) });
  const queues = join(budget, 'queues', 80, { needed: 60, cached: 20 });
  const cache = join(budget, 'key-cache', 64, { cached: 64 });
  const { share } = join(budget, 'pending-writes', 16);
  budget.shrinkCaches();
  assert.deepEqual([queues.mayNeed(), queues.cached, cache.cached], [80, 20, 64]);
  assert.deepEqual([share.allows(4 * mebibyte), share.allows(5 * mebibyte)], [true, false]);
});

test('a restarted use replaces its predecessor', () => {
  const budget = new MemoryBudget();
  const first = join(budget, 'queues', 80, { needed: 5 });
  const second = join(budget, 'queues', 80, { needed: 1 });
  first.share[Symbol.dispose]();
  assert.equal(budget.heldBytes, mebibyte);
  second.share[Symbol.dispose]();
  assert.deepEqual(budget.usage(), []);
});
