/** A browser that has only generated gRPC-Web stubs keeps the guarantees of docs/reference/protocol.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from './testing/chromium.ts';
import { newTab } from './testing/new-tab.ts';
import { servePage } from './testing/serve-page.ts';

test('a page transforms a topic exactly once in every style of writing', needsChromium, async (t) => {
  const topics = { input: { partitions: 1 }, output: { partitions: 1 } };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics });
  const site = await servePage(new URL('./stub-caller-page.ts', import.meta.url));
  t.after(() => site.server.close());
  await using browser = await launchChromium();
  const tab = await newTab(browser);
  await tab.goto(`${site.url}?gateway=${encodeURIComponent(fleet.url)}`);
  const stateOf = () => tab.evaluate(() => ({ ...window.page, produce: undefined }));

  const produced = [];
  const { styleCount } = await stateOf();
  for (let round = 0; round < styleCount; round++) {
    const values = Array.from({ length: 30 }, (_, index) => `${round}-${index}`);
    await tab.evaluate((own) => window.page.produce(0, own), values);
    produced.push(...values);
    await waitFor(`the outputs of round ${round}`, async () => {
      const { delivered, failure } = await stateOf();
      assert.equal(failure, undefined);
      return delivered.length >= produced.length;
    });
  }
  const { delivered, transactions } = await stateOf();
  assert.deepEqual(delivered, produced);
  assert.ok(transactions >= styleCount);
});
