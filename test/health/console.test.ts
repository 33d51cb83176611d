/** The console shows the same conditions as the command line. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab } from '../console/testing/console-tab.ts';
import { deleteAll } from './conditions.ts';

test('the overview shows a full disk with its remedy, until space is freed', needsChromium, async () => {
  const topics = { big: { config: { 'segment.bytes': '65536' } } };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, memoryBytesMax: 4 * 2 ** 20, topics });
  await using browser = await launchChromium();
  const tab = await ConsoleTab.open(browser, fleet.url);
  await tab.go('overview');
  await tab.sees('The cluster is healthy');

  // The producer retries the record that does not fit, as an application would.
  const producer = fleet.client.producer({ compression: 'none' });
  const filling = (async () => {
    for (let count = 0; count < 25; count++) await producer.send('big', new Uint8Array(200_000));
  })();
  await tab.sees(/The disk of broker 1 is full .*: it rejects writes\./);
  await tab.sees('Enlarge the disk, or delete files or records.');
  assert.match(await tab.page.locator('.health.danger').textContent(), /needs attention: it has 1 error/);
  await tab.audit();
  const [runbook] = await Promise.all([
    tab.page.waitForEvent('popup'),
    tab.page.getByRole('listitem').filter({ hasText: 'DISK_FULL' }).getByRole('link', { name: 'runbook' }).click(),
  ]);
  assert.equal(await runbook.locator(':target').textContent(), 'Free disk space');
  await runbook.close();

  await deleteAll(fleet.client, 'big');
  await filling;
  await tab.sees('The cluster is healthy');
});
