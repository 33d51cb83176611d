/** A backup of every format can be verified and restored. testing/write-backup.ts wrote them. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { numbered, offsetsOf, readAll, restore, startBackedUp, storeDirectory, valuesOf } from '../backup/cluster.ts';

for (const format of [1]) {
  test(`a backup of format ${format} is restored`, async () => {
    using store = storeDirectory();
    const files = JSON.parse(
      gunzipSync(readFileSync(new URL(`backups/${format}.json.gz`, import.meta.url))).toString(),
    );
    for (const [path, content] of Object.entries<string>(files)) {
      mkdirSync(dirname(join(store.path, path)), { recursive: true });
      writeFileSync(join(store.path, path), content, 'base64');
    }
    await using fleet = await startBackedUp(store.path);
    const { client } = fleet;
    assert.deepEqual((await client.admin.backup.verify()).problems, []);
    const config = { 'retention.ms': '-1' };
    const { plan } = await restore(client, { config });
    await restore(client, { topic: 'gone', config });

    assert.deepEqual([plan.userCount, plan.aclCount, plan.quotaCount], [1, 1, 1]);
    const orders = (await readAll(client, 'orders')).map(({ offset, value }) => [offset, value]);
    assert.deepEqual(orders, [...numbered(0, 12, 800).entries()].slice(2));
    const prices = await readAll(client, 'prices');
    assert.deepEqual([prices.length < 60, prices.at(-1).offset], [true, 59]);
    assert.deepEqual(
      [await valuesOf(client, 'invoices'), await valuesOf(client, 'gone')],
      [['invoice 3'], ['deleted']],
    );
    assert.deepEqual(await offsetsOf(client, 'billing'), { 'orders-0': 3 });
  });
}
