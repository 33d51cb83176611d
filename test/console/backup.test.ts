/** What the console shows of the backup, and of a topic that is being restored. */
import assert from 'node:assert/strict';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { numbered, objectsOf, restore, startBackedUp, storeDirectory } from '../backup/cluster.ts';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab } from './testing/console-tab.ts';

test('the console follows a backup through a restore and a failure', needsChromium, async () => {
  using directory = storeDirectory();
  const store = join(directory.path, 'store');
  await using fleet = await startBackedUp(store, { topics: { orders: {} }, broker: { 'backup.chunk-bytes': '4 KiB' } });
  const { client } = fleet;
  await using producer = client.producer({ compression: 'none' });
  for (const value of numbered(0, 2, 5_000)) await producer.send('orders', value);
  await client.admin.backup.sync();
  await using browser = await launchChromium();
  const tab = await ConsoleTab.open(browser, fleet.url);
  await tab.go('overview');
  await tab.sees(/The backup is up to date\. Its lag is \d/);

  // A corrupt record keeps the restore unfinished.
  const chunk = objectsOf(store, 'chunks').find((path) => readFileSync(path).includes('1.....'));
  const bytes = readFileSync(chunk);
  bytes[bytes.indexOf('1.....') + 100] ^= 1;
  writeFileSync(chunk, bytes);
  assert.equal((await restore(client, { topic: 'orders', as: 'copy' })).state, 'blocked');
  await tab.sees('1 restore is in progress');
  await tab.audit();
  await tab.go('topics');
  await tab.click('copy', 'link');
  await tab.sees('topic copy is being restored from a backup');
  await tab.click('Settings', 'link');
  await tab.submit('Delete topic', 'The backup can restore it for 7 d');
  await tab.fill({ 'Type the name to confirm': 'copy' });
  await tab.submit('Delete topic', 'Deleted topic copy.');

  await tab.go('overview');
  renameSync(store, `${store}.moved`);
  writeFileSync(store, '');
  await tab.sees('The backup is failing: ');
  await tab.sees('The cluster needs attention: it has 1 error');
  await tab.sees('BACKUP_FAILING');
  await tab.audit();
});
