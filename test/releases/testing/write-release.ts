/**
 * `npm run freeze -- CHECKOUT VERSION`, in `test/`: writes `test/releases/VERSION.json.gz` with the code of a release.
 * CHECKOUT is a clone at the release's commit, with its dependencies installed. The file holds data directories with the
 * contents of `contents.ts`. Write it once for each release, and never change it afterwards.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { extname, join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { buildOrder } from '@fleetmq/schema/testing';
import {
  acl,
  codecs,
  committedOffset,
  firstSurvivor,
  jobs,
  journaled,
  jsonSchemas,
  load,
  protobuf,
  quota,
  records,
  settings,
  topics,
  updates,
  user,
} from './contents.ts';
import { pack } from './release.ts';
import { writeChanged } from './write-changed.ts';
import { writeInvited } from './write-invited.ts';
import { writeLarge } from './write-large.ts';
import { writeParked } from './write-parked.ts';
import { writePruned } from './write-pruned.ts';
import { writeRestored } from './write-restored.ts';
import { writeRewritten } from './write-rewritten.ts';
import { writeSecured } from './write-secured.ts';
import { writeServers } from './write-servers.ts';
import { writeSpilled } from './write-spilled.ts';
import { writeWithStore } from './write-with-store.ts';

// Failed jobs store their stack traces, which must not name the directories of this machine.
Error.prepareStackTrace = (error, frames) => [error, ...frames].join('\n    at ').replaceAll(/file:\S*\//g, '');

const checkout = resolve(process.argv[2]);
const version = process.argv[3] ?? JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')).version;
const { startFleet } = await import(join(checkout, 'packages/testkit/src/index.ts'));
const library = await import(join(checkout, 'packages/client/src/node.ts'));
const { codec, connect, NonRetriableError } = library;

const folder = mkdtempSync(join(tmpdir(), 'fleetmq-release-'));
const start = (broker) =>
  startFleet({
    controllers: 1,
    brokers: 1,
    storage: { folder },
    topics,
    settings: { broker: { ...settings.broker, ...broker } },
  });
const fleet = await start({ 'broker.compaction-check-ms': 100 });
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

await client.admin.topics.create('loaded', topics.transactions);
await client.load('loaded', Buffer.from(load.text), load.options);
await client.admin.users.set(user.name, user.password);
await client.admin.acls.create([acl]);
await client.admin.quotas.set([quota]);

await client.admin.queues.create('jobs', { attempts: 7 });
const queue = client.queue('jobs', { value: codec.string });
await queue.addMany(jobs.map((value) => ({ value, jobId: value })));
const worker = queue.work(async ({ value }) => {
  if (value === 'dead') throw new NonRetriableError('no such address');
  if (value === 'completed') return;
  await client.admin.queues.pause('jobs');
  void worker.close();
  throw new Error('busy');
});
await worker.done;

const enforcing = { partitions: 1, config: { ...topics.transactions.config, 'schema.enforce': 'true' } };
for (const topic of ['json', 'protobuf']) await client.admin.topics.create(topic, enforcing);
for (const jsonSchema of jsonSchemas) await client.admin.schemas.set('json', { jsonSchema });
await client.admin.schemas.set('protobuf', buildOrder(protobuf.fields));
await producer.send('protobuf', protobuf.record);

await client.admin.topics.create('stock', { ...topics.compacted, partitions: 3 });
const stock = await client.table('stock', { key: codec.string, value: codec.json() });
for (const key of ['coffee', 'tea', 'milk']) await stock.set(key, 10);
await stock.update('coffee', (count) => count - 1);
await stock.delete('milk');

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

// A shutdown empties the journal, so the files are read from a running cluster, as a crash would leave them.
const running = await start({ 'journal.checkpoint-ms': '10min' });
await running.client.admin.topics.create('journaled', topics.transactions);
for (const value of journaled) await running.client.producer({ compression: 'none' }).send('journaled', value);

const files = pack(folder);
const paths = Object.keys(files);
const holders = paths.filter((path) => Buffer.from(files[path], 'base64').includes(journaled.at(-1)));
assert.deepEqual(holders.map(extname), ['.journal']);
const withStore = await writeWithStore(startFleet);
const restored = await writeRestored(startFleet);
const parked = await writeParked(startFleet, library);
const secured = await writeSecured(startFleet);
const changed = await writeChanged(startFleet, library);
const rewritten = await writeRewritten(startFleet, checkout);
const servers = await writeServers(checkout);
const spilled = await writeSpilled(startFleet);
const pruned = await writePruned(startFleet);
const invited = await writeInvited(checkout);
const large = await writeLarge(startFleet);
const clusters = { withStore, restored, parked, secured, changed, rewritten, servers, spilled, pruned, invited, large };
const target = new URL(`../${version}.json.gz`, import.meta.url);
writeFileSync(target, gzipSync(JSON.stringify({ files, ...clusters })));
rmSync(folder, { recursive: true });
console.log(`wrote ${paths.length} files of release ${version} to ${target.pathname}`);
process.exit(0);
