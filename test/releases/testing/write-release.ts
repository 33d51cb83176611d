/**
 * `npm run freeze -- CHECKOUT VERSION`, in `test/`: writes `test/releases/VERSION.json.gz` with the code of a release.
 * CHECKOUT is a clone at the release's commit, with its dependencies installed. The file holds the release's exported
 * names and a data directory with the contents of `contents.ts`. Write it once for each release, and never change it
 * afterwards.
 */
import { globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import {
  acl,
  codecs,
  committedOffset,
  firstSurvivor,
  load,
  quota,
  records,
  settings,
  topics,
  updates,
  user,
} from './contents.ts';
import { exportedNames } from './release.ts';

const checkout = resolve(process.argv[2]);
const version = process.argv[3] ?? JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')).version;
const { startFleet } = await import(join(checkout, 'packages/testkit/src/index.ts'));
const { connect } = await import(join(checkout, 'packages/client/src/node.ts'));

const folder = mkdtempSync(join(tmpdir(), 'fleetmq-release-'));
const fleet = await startFleet({
  controllers: 1,
  brokers: 1,
  storage: { folder },
  topics,
  settings: { broker: { ...settings.broker, 'broker.compaction-check-ms': 100 } },
});
const { client } = fleet;

for (const compression of codecs) {
  await using producer = client.producer({ compression });
  for (let from = 0; from < records.length; from += 20) {
    await producer.send(records.slice(from, from + 20).map((record) => ({ topic: `codec-${compression}`, ...record })));
  }
}

const producer = client.producer({ compression: 'none' });
for (const { key, value } of updates) await producer.send('compacted', value, { key });
for (;;) {
  const kept = await Array.fromAsync(client.consumer({ topic: 'compacted', from: 'earliest', until: 'end' }));
  if (kept.length === updates.length - firstSurvivor - 1) break;
  await setTimeout(100);
}

const reader = client.consumer({ group: 'readers', topic: 'codec-none', from: 'earliest', commit: 'manual' });
for await (const _ of reader) {
  await reader.commit([{ topic: 'codec-none', partition: 0, offset: committedOffset }]);
  break;
}

await client.admin.createTopic('loaded', topics.transactions);
await client.load('loaded', Buffer.from(load.text), load.options);
await client.admin.users.set(user.name, user.password);
await client.admin.acls.create([acl]);
await client.admin.quotas.set([quota]);

// This client is never closed, so its last transaction stays open.
const writer = (await connect({ url: fleet.url })).transactionalProducer({ transactionalId: 'writer' });
await writer.transaction((tx) => tx.send('transactions', 'committed'));
const rollBack = new Error('roll back');
await writer
  .transaction(async (tx) => {
    await tx.send('transactions', 'aborted');
    throw rollBack;
  })
  .catch((error) => {
    if (error !== rollBack) throw error;
  });
await new Promise((sent) => {
  writer.transaction((tx) => new Promise(() => tx.send('transactions', 'open').then(sent)));
});
await fleet[Symbol.asyncDispose]();

const paths = globSync('**', { cwd: folder, exclude: ['*/lock*'] }).filter((path) =>
  statSync(join(folder, path)).isFile(),
);
const files = Object.fromEntries(paths.sort().map((path) => [path, readFileSync(join(folder, path), 'base64')]));
const target = new URL(`../${version}.json.gz`, import.meta.url);
writeFileSync(target, gzipSync(JSON.stringify({ exports: await exportedNames(checkout), files })));
rmSync(folder, { recursive: true });
console.log(`wrote ${paths.length} files of release ${version} to ${target.pathname}`);
process.exit(0);
