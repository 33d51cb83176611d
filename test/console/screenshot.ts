/** `npm run screenshot` writes the README's picture of the console. It takes a minute, which fills the charts. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { startFleet } from '@fleetmq/testkit';
import { launchChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab } from './testing/console-tab.ts';
import { startSampleTraffic } from './testing/sample-traffic.ts';

const path = fileURLToPath(new URL('../../docs/img/console.png', import.meta.url));

await using fleet = await startFleet();
await using _traffic = await startSampleTraffic(fleet.client);
console.log('Running sample traffic for 65 s...');
await sleep(65_000);

await using browser = await launchChromium();
const tab = await ConsoleTab.open(browser, fleet.url, {
  viewport: { width: 1280, height: 790 },
  deviceScaleFactor: 1.5,
});
await tab.go('overview?range=1m');
await tab.sees('The cluster is healthy');
await tab.page.locator('canvas').nth(1).waitFor();
await tab.page.screenshot({ path });
console.log(`Wrote ${path}`);
