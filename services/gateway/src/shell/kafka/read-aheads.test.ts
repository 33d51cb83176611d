import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { MessageBudget } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { ReadAheads } from './read-aheads.ts';

function setUp() {
  const clock = new HandClock();
  const memory = new MessageBudget({ bytesMax: 100, patienceMs: 1_000, ...clock });
  const reads = new ReadAheads(memory, clock.timers);
  let buffers = 0;
  function start(result) {
    const owner = {};
    reads.start(owner, 10, async (leases) => {
      buffers++;
      leases.push({ release: () => buffers-- });
      return result;
    });
    return owner;
  }
  return { clock, memory, reads, start, usage: () => settle().then(() => ({ bytes: memory.bytes, buffers })) };
}

test('reads take at most a quarter of the memory, and expire unless they are taken', async () => {
  const { clock, reads, start, usage } = setUp();
  const [taken, expired] = [1, 2, 3].map(() => start({ bytes: 8 }));
  assert.deepEqual(await usage(), { bytes: 16, buffers: 2 });
  assert.equal(reads.take(taken).length, 1);
  clock.moveTo(1_000);
  assert.equal(reads.take(expired), undefined);
  assert.deepEqual(await usage(), { bytes: 0, buffers: 1 });
});

test('reads yield to responses, and one that is in flight keeps its buffers until it ends', async () => {
  const { memory, reads, start, usage } = setUp();
  const slow = Promise.withResolvers();
  start({ bytes: 8 });
  start(slow.promise);
  reads.dropAllIfMemoryIsLow();
  assert.deepEqual(await usage(), { bytes: 18, buffers: 2 });
  memory.claim({}).reserve(40);
  reads.dropAllIfMemoryIsLow();
  assert.deepEqual(await usage(), { bytes: 50, buffers: 1 });
  slow.resolve({ bytes: 8 });
  assert.deepEqual(await usage(), { bytes: 40, buffers: 0 });
});

test('a read that fails or outgrows the limit holds nothing', async () => {
  const { start, usage } = setUp();
  start(Promise.reject(new Error('unreachable')));
  start({ bytes: 30 });
  assert.deepEqual(await usage(), { bytes: 0, buffers: 0 });
});
