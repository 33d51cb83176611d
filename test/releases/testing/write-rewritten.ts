/** Writes the seventh cluster of a release fixture, which `rewritten.test.ts` reads. */
import assert from 'node:assert/strict';
import { globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { objectsOf, storeDirectory } from '../../backup/cluster.ts';
import {
  compactableOffset,
  dayMs,
  importedEnd,
  importedRecords,
  importedRows,
  lateEnd,
  lateRecord,
  messagesOf,
  passwords,
  storeSettings,
  user,
} from './contents.ts';
import { appendImport, callImport, createImportTopic } from './import-calls.ts';
import { pack } from './release.ts';
import { segmentSearch } from './segments.ts';

const keep = { 'retention.ms': '-1' };
const topics = {
  rewritten: { config: { ...keep, erasable: true, 'max.compaction.lag.ms': 200 } },
  marked: { config: { ...keep, erasable: true } },
};

export async function writeRewritten(startFleet, checkout) {
  using directory = storeDirectory();
  const folder = join(directory.path, 'data');
  const settings = storeSettings(directory.path, { 'broker.compaction-check-ms': 100, 'backup.chunk-ms': '1s' });
  const fleet = await startFleet({ controllers: 1, brokers: 1, secure: true, storage: { folder }, topics, settings });
  const { client, clock } = fleet;
  const { admin } = client;
  const unerasedAtMs = await writeRewrittenChunk(fleet, directory.path);
  await writeMarkers(client);

  await admin.users.set(user.name, passwords.previous);
  await admin.users.set(user.name, passwords.current, { keepPreviousMs: dayMs });

  const importIds = {
    late: await writeLateRecord(admin, 'late'),
    interrupted: await withoutFinalPosition(checkout, () => writeLateRecord(admin, 'interrupted')),
    compacting: await startCompactingImport(admin),
  };
  await admin.backup.sync();
  const isInMarked = await segmentSearch(client, folder, 'marked');
  await fleet[Symbol.asyncDispose]();
  for (const { value } of messagesOf('marked')) assert.ok(isInMarked(value), 'the markers have not been applied');

  // Certificates expire, and the test kit issues new ones.
  for (const path of globSync(join(folder, 'security/*.{crt,key}'))) rmSync(path);
  return { files: pack(directory.path), writtenAtMs: clock.wallMs(), unerasedAtMs, importIds };
}

/** Returns a time whose restore still reads the original chunk. */
async function writeRewrittenChunk({ client, clock }, directory) {
  const { backup } = client.admin;
  await client.producer({ compression: 'none' }).send(messagesOf('rewritten'));
  await waitFor('the chunk', () => objectsOf(directory, 'chunks').length > 0);
  const unerasedAtMs = clock.wallMs();
  await backup.sync();
  await client.admin.erase('rewritten', { subject: 'ann' });
  const isStored = await segmentSearch(client, join(directory, 'data'), 'rewritten');
  await waitFor('the erasure', () => isStored('last') && !isStored('secret'), { retryErrors: true });
  // A pass that began before the log had recorded the erasure would find nothing, and the next one is a day later.
  await waitFor('the record of the erasure', () => globSync('data/**/erasure', { cwd: directory }).length > 0);
  await backup.sync();
  clock.advance(dayMs);
  await waitFor('the rewrite', () => objectsOf(directory, 'chunks').some((path) => path.endsWith('-r')));
  for (let round = 0; round < 3; round++) await backup.sync();
  return unerasedAtMs;
}

async function writeMarkers(client) {
  await client.producer({ compression: 'none' }).send(messagesOf('marked'));
  await client.admin.erase('marked', { subject: 'ann' });
}

/** Returns the import's ID. */
async function writeLateRecord(admin, topic) {
  const ref = await createImportTopic(admin, topic, keep);
  const offset = BigInt(importedEnd);
  await appendImport(admin, ref, topic, importedRecords, { toOffset: offset });
  const ends = [{ topic, offsets: [offset] }];
  const { metadataVersion } = await callImport(admin, 'finishImport', { ref, topics: [topic], ends });
  const range = { fromOffset: offset, toOffset: BigInt(lateEnd), late: true };
  await appendImport(admin, { ...ref, metadataVersion }, topic, [lateRecord], range);
  return ref.importId;
}

/** Leaves out the last step of a late append, as a crash of the leader would. */
async function withoutFinalPosition(checkout, write) {
  const { ImportedTopics } = await import(join(checkout, 'services/broker/src/shell/import/imported-topics.ts'));
  const { advance } = ImportedTopics.prototype;
  const { mock: patched } = mock.method(ImportedTopics.prototype, 'advance', async function (partition, position) {
    if (position.pendingFrom !== undefined) await advance.call(this, partition, position);
  });
  const result = await write();
  assert.equal(patched.callCount(), 2);
  patched.restore();
  return result;
}

/** Returns the import's ID. */
async function startCompactingImport(admin) {
  const topic = 'compacting';
  const ref = await createImportTopic(admin, topic, { 'cleanup.policy': 'compact', 'segment.bytes': '4096' });
  for (const row of importedRows)
    await appendImport(admin, ref, topic, [row], { fromOffset: BigInt(row.offset), toOffset: BigInt(row.offset + 1) });
  const request = { ref, topicPartition: { topic, partition: 0 }, compactableOffset: BigInt(compactableOffset) };
  assert.equal((await callImport(admin, 'syncImport', request)).compactableOffset, request.compactableOffset);
  return ref.importId;
}
