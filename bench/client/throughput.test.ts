import assert from 'node:assert/strict';
import { test } from 'node:test';
import { measureConsume, measureProduce } from './throughput.ts';

test('connecting and closing a client are not timed', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const run = (begin, finish) => {
    nowMs += 5_000;
    begin();
    nowMs += 2_000;
    finish();
    nowMs += 5_000;
  };
  const driver = {
    produce: async ({ begin, end }) => run(begin, end),
    consume: async ({ begin }, see) => run(begin, () => see(Uint8Array.of(1))),
  };
  const job = { topic: 'orders', workload: { size: 1 }, count: 1 };
  assert.equal(await measureProduce(driver, job), 2);
  assert.equal(await measureConsume(driver, job), 2);
});
