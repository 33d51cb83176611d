/** `npm run screenshot` writes the manual's pictures of the console. It takes a minute, which fills the charts. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { startFleet } from '@fleetmq/testkit';
import { launchChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab } from './testing/console-tab.ts';
import { startSampleTraffic } from './testing/sample-traffic.ts';

const directory = fileURLToPath(new URL('../../docs/img/', import.meta.url));

await using fleet = await startFleet();
await using _traffic = await startSampleTraffic(fleet.client);
console.log('Running sample traffic for 65 s...');
await sleep(65_000);

await using browser = await launchChromium();
const tab = await ConsoleTab.open(browser, fleet.url, {
  viewport: { width: 1440, height: 790 },
  deviceScaleFactor: 1.5,
});
await tab.go('overview?range=1m');
await tab.sees('The cluster is healthy');
await tab.page.locator('canvas').nth(1).waitFor();
await tab.page.screenshot({ path: `${directory}console.png` });
await tab.go('queues/receipts');
await tab.click('Dead', 'link');
await tab.sees('does not exist');
await tab.page.screenshot({ path: `${directory}console-queue.png` });
console.log(`Wrote two pictures to ${directory}`);
