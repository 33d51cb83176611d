/** What a queue reports to its pool is what it holds, in each state that a large queue can be in. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Evicting } from '../../testing/evicting-harness.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');
const count = 51_200;
const sliceJobs = 512;
/** Dropping a queue also frees about this much that does not depend on its jobs. */
const fixedBytes = 524_288;
const idOf = (n) => String(n).padStart(36, '0');

async function heldBytes() {
  // Array buffers are freed after the collection.
  for (let round = 0; round < 3; round++) await nextTurn(collect());
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

const reminder = (n) => ({ key: `user-${n}`, delay: '1000' });
const order = (n) => ({ id: idOf(n) });
const settle = (outcome) => (here) => {
  for (const receipt of here.lease(sliceJobs)) here.report(receipt, outcome);
};
function spill(here) {
  settle('completed')(here);
  here.evict();
  if (here.queue.index.rememberedCount >= 8 * sliceJobs) here.spill();
}
const nothing = () => undefined;
/** The options of each job, what happens after each slice of them, and how much time then passes. */
const states = {
  'delayed jobs with keys': [reminder, nothing, 0],
  'due jobs with keys': [reminder, nothing, 2_000],
  'two due jobs per key': [(n) => reminder(n >> 1), nothing, 2_000],
  'waiting jobs with keys': [(n) => ({ key: `user-${n}` }), nothing, 0],
  'retries with keys': [(n) => ({ key: `user-${n}` }), settle('failed'), 0],
  'completed IDs': [order, settle('completed'), 0],
  'spilled IDs': [order, spill, 0],
};

for (const [name, [optionsOf, afterSlice, laterMs]] of Object.entries(states)) {
  for (const loadedBytes of [0, Infinity]) {
    test(`${name}, ${loadedBytes === 0 ? 'evicted' : 'in memory'}`, async (t) => {
      const here = new Evicting({}, { loadedBytes, memoryBytes: 2 ** 26 });
      for (let first = 0; first < count; first += sliceJobs) {
        for (let n = first; n < first + sliceJobs; n++) here.add(optionsOf(n));
        afterSlice(here);
        here.evict();
      }
      here.timeMs += laterMs;
      here.loadWhile((needs) => {
        here.evict();
        return needs.maintenance();
      });
      const counted = here.queue.memory.neededBytes + here.queue.memory.cachedBytes;
      const before = await heldBytes();
      here.queue = undefined;
      here.coordinator = undefined;
      const real = before - (await heldBytes());
      t.diagnostic(`${Math.round(real / count)} bytes per job, counted as ${Math.round(counted / count)}`);
      assert.ok(
        real < 1.2 * counted + fixedBytes && counted < 1.5 * real + fixedBytes,
        `${real} bytes are counted as ${counted}`,
      );
    });
  }
}
