import assert from 'node:assert/strict';
import { test } from 'node:test';

test('the workers of the test runner choose ports from separate ranges', async () => {
  for (const [worker, first] of [15_000, 19_250, 23_500, 27_750].entries()) {
    process.env.NODE_TEST_WORKER_ID = String(worker + 1);
    const { freePorts } = await import(`./fleet-ports.ts?worker=${worker}`);
    const { gateway } = await freePorts({ controllers: 0, brokers: 0 });
    for (const port of Object.values(gateway)) assert.ok(port >= first && port < first + 4_250, `${worker}: ${port}`);
  }
});
