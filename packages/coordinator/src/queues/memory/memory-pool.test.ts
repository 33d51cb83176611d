import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hashOfId } from '@fleetmq/shared';
import { Evicting } from '../../testing/evicting-harness.ts';
import { EvictedIds } from '../paging/evicted-ids.ts';
import { MemoryPool } from './memory-pool.ts';

/** A queue that does what the broker's pager does. */
class Tenant extends Evicting {
  constructor(pool, settings = {}) {
    super(settings, { loadedBytes: Infinity });
    this.pool = pool;
  }

  get neededBytes() {
    return this.queue.memory.neededBytes;
  }

  get cachedBytes() {
    return this.queue.memory.cachedBytes;
  }

  get readAheadCount() {
    return this.queue.schedule.runnableCount + this.queue.schedule.blockedCount;
  }

  shrink(bytesMax) {
    this.queue.memory.evict(new Set(), bytesMax);
  }

  commit() {
    this.store();
    this.queue.memory.grant = this.pool.update(this);
    this.pool.shrink();
    this.pass(1);
  }

  /** Reads up to `count` jobs, and returns how many it has read. */
  read(count, optionsOf) {
    const { table, capacity } = this.queue;
    const start = table.cursor(0);
    const hasMore = () => table.cursor(0) < start + count;
    for (this.commit(); hasMore() && this.queue.wantsJobs(0, 1); this.commit()) {
      for (let n = 0; n < 128 && hasMore() && !capacity.interruptsRead(0, 1); n++) this.add(optionsOf(table.cursor(0)));
    }
    return table.cursor(0) - start;
  }

  /** Reads and completes jobs that have IDs. */
  work(count) {
    assert.equal(
      this.read(count, (n) => ({ id: `job-${n}` })),
      count,
    );
    for (let left = count; left > 0; left--) this.report(this.lease(1)[0], 'completed');
  }
}

function poolOf(budget) {
  return new MemoryPool({ neededBytesMax: () => budget.bytes, cachedBytesMax: () => budget.bytes / 4 });
}

const reminder = (n) => ({ id: `reminder-${n}`, delay: '99999999' });

test('300 backlogs share one look-ahead, and a queue that starts jobs quickly reads further', () => {
  const pool = poolOf({ bytes: Infinity });
  const tenants = Array.from({ length: 300 }, () => new Tenant(pool));
  const counts = tenants.map((tenant) => tenant.read(1_000, (n) => ({ key: `user-${n}` })));
  assert.deepEqual([counts[0], counts.at(-1)], [1_000, 16]);
  assert.ok(counts.reduce((sum, count) => sum + count) <= 16_000 + 300 * 16);

  const busy = tenants.at(-1);
  assert.equal(busy.lease(16).length, 16);
  assert.ok(busy.read(1_000, () => ({})) > 64);
});

test('the page that a queue is running loses only its finished jobs', () => {
  const tenant = new Tenant(poolOf({ bytes: Infinity }));
  tenant.work(40);
  tenant.read(4, () => ({}));
  const [page] = tenant.queue.table.pages();
  for (let pass = 0; pass < 2; pass++) {
    tenant.store();
    tenant.queue.memory.evict(new Set(), 0, new Set([page.slot]));
  }
  assert.deepEqual(
    page.jobs.map(({ offset }) => offset),
    [40, 41, 42, 43],
  );
});

test('one queue can have the whole budget, and a small one beside it still runs its jobs', () => {
  const pool = poolOf({ bytes: 500_000 });
  const [large, small] = [new Tenant(pool), new Tenant(pool)];
  large.read(Infinity, reminder);
  assert.ok(large.neededBytes >= 500_000 && large.neededBytes < 550_000, `${large.neededBytes} bytes`);
  assert.match(large.queue.limitReached, /their share of the memory/);
  for (let round = 0; round < 20; round++) small.work(20);
  assert.deepEqual([small.queue.limitReached, small.queue.evictedIdCount], [undefined, 0]);
});

test('a busy queue takes the cache of those that were used before it', () => {
  const pool = poolOf({ bytes: 4_000_000 });
  const tenants = Array.from({ length: 8 }, () => new Tenant(pool));
  for (const tenant of tenants) {
    assert.equal(tenant.read(2_000, reminder), 2_000);
    assert.ok(pool.cachedBytes <= 1_000_000 && tenant.cachedBytes > 450_000, `${tenant.cachedBytes} bytes`);
  }
});

test('members that cannot evict are asked again only once they were used, or the budget has fallen', () => {
  const budget = { bytes: 4_000_000 };
  const pool = poolOf(budget);
  let calls = 0;
  const members = Array.from({ length: 150 }, () => ({ neededBytes: 0, cachedBytes: 50_000, shrink: () => calls++ }));
  for (const member of members) pool.update(member);
  pool.shrink();
  for (const member of members) {
    pool.update(member);
    pool.shrink();
  }
  assert.equal(calls, 300);
  budget.bytes = 1_000_000;
  pool.shrink();
  assert.equal(calls, 450);
});

test('the backlogs of many queues leave about half of the budget', () => {
  const pool = poolOf({ bytes: 4_000_000 });
  for (let count = 0; count < 50; count++) assert.ok(new Tenant(pool).read(5_000, (n) => ({ key: `k${n}` })) >= 4);
  assert.ok(pool.neededBytes < 2_600_000, `${pool.neededBytes} bytes`);
});

test('a backlog is not read further because it is evicted', () => {
  const tenant = new Tenant(new MemoryPool({ neededBytesMax: () => 1_000_000, cachedBytesMax: () => 0 }));
  tenant.read(Infinity, (n) => ({ id: `${n}` }));
  assert.ok(tenant.neededBytes < 125_000, `${tenant.neededBytes} bytes`);
});

test('a queue whose IDs or results fill its grant forgets the oldest, and keeps reading', () => {
  for (const settings of [{ deduplicationMs: 1e9 }, { deduplicationMs: 0, keepResultsMs: 1e9 }]) {
    const tenant = new Tenant(poolOf({ bytes: 100_000 }), settings);
    for (let round = 0; round < 200; round++) {
      tenant.queue.memory.restFromSpilling();
      tenant.work(30);
    }
    const { evictedIdCount, results, index } = tenant.queue;
    assert.ok(evictedIdCount + results.evictedCount > 0 && index.rememberedCount + results.index.count > 1_000);
  }
});

test('no ID is forgotten because another use has made the budget fall', () => {
  const budget = { bytes: 1_000_000 };
  const tenant = new Tenant(poolOf(budget), { deduplicationMs: 1e9 });
  for (let round = 0; round < 40; round++) tenant.work(128);
  budget.bytes = 20_000;
  for (let round = 0; round < 40; round++) tenant.commit();
  assert.ok(tenant.neededBytes > 100_000);
  assert.equal(tenant.queue.evictedIdCount, 0);
});

test('the index of evicted IDs finds each of them while it grows and shrinks', () => {
  const ids = new EvictedIds();
  const numbers = Array.from({ length: 20_000 }, (_, n) => n);
  for (const n of numbers) ids.add(n, [hashOfId(`${n}`)]);
  for (const n of numbers) if (n % 2 === 0) ids.delete(n, [hashOfId(`${n}`)]);
  for (const n of numbers) assert.equal(ids.slotsOf(`${n}`).includes(n), n % 2 === 1);
});

test('a queue that was loaded with more than the budget had left is not asked to give way for that', () => {
  let bytesMax = 40_000_000;
  const adopt = (bytes) => {
    bytesMax += bytes;
  };
  const pool = new MemoryPool({ neededBytesMax: () => bytesMax, cachedBytesMax: () => 0, adopt });
  const loaded = { neededBytes: 50_000_000, cachedBytes: 0 };
  assert.deepEqual([pool.update(loaded).bytes, pool.update(loaded).bytes], [90_000_000, 90_000_000]);
});
