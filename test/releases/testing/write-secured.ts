/** Writes the fifth cluster of a release fixture, which `secured.test.ts` reads. */
import assert from 'node:assert/strict';
import { globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { storeDirectory } from '../../backup/cluster.ts';
import {
  chat,
  dayMs,
  erasedMessage,
  importedEnd,
  importedRecords,
  passwords,
  storeSettings,
  user,
} from './contents.ts';
import { appendImport, callImport, createImportTopic } from './import-calls.ts';
import { pack } from './release.ts';
import { segmentSearch } from './segments.ts';

const keep = { 'retention.ms': '-1' };
const topics = {
  chat: { config: { ...keep, erasable: true } },
  erased: { config: { ...keep, erasable: true, 'max.compaction.lag.ms': 200 } },
  members: { config: { 'cleanup.policy': 'compact' } },
};

export async function writeSecured(startFleet) {
  using directory = storeDirectory();
  const folder = join(directory.path, 'data');
  const settings = storeSettings(directory.path, { 'broker.compaction-check-ms': 100 });
  const fleet = await startFleet({ controllers: 1, brokers: 1, secure: true, storage: { folder }, topics, settings });
  const { client } = fleet;
  const { admin } = client;
  await writeRooms(client, folder);
  const tokens = await writeTokens(client);

  await admin.users.set(user.name, passwords.former);
  await admin.users.set(user.name, passwords.previous, { keepPreviousMs: dayMs });
  await admin.users.set(user.name, passwords.current, { keepPreviousMs: dayMs });

  await callImport(admin, 'finishImport', { ref: await startImport(admin, 'imported'), topics: ['imported'] });
  const { importId } = await startImport(admin, 'importing');
  await admin.backup.sync();
  const isInChat = await segmentSearch(client, folder, 'chat');
  await fleet[Symbol.asyncDispose]();
  assert.ok(chat.map(({ value }) => value).every(isInChat), 'the markers have not been applied');

  // Certificates expire, and the test kit issues new ones.
  for (const path of globSync(join(folder, 'security/*.{crt,key}'))) rmSync(path);
  return { files: pack(directory.path), writtenAtMs: Date.now(), tokens, importId };
}

async function writeRooms(client, folder) {
  await using producer = client.producer({ compression: 'none' });
  await producer.send(chat.map((message) => ({ topic: 'chat', ...message })));
  await client.admin.erase('chat', erasedMessage);
  await client.admin.erase('chat', { key: 'room-2' });
  await client.history({ topic: 'chat', onlyKeys: ['room-0'] });

  await producer.send(['first', 'secret', 'last'].map((value) => ({ topic: 'erased', key: 'room', value })));
  await client.admin.erase('erased', { key: 'room', offset: 1 });
  const isStored = await segmentSearch(client, folder, 'erased');
  await waitFor('the erasure', () => isStored('last') && !isStored('secret'), { retryErrors: true });
  for (const pattern of ['**/keys/*.keys', '**/erasure'])
    await waitFor(pattern, () => globSync(pattern, { cwd: folder }).length > 0);
}

async function writeTokens(client) {
  await client.producer().send('members', 'member', { key: 'ann/room-0' });
  const scope = [{ operation: 'READ', resourceType: 'key', resourceName: 'chat', keysFrom: 'members' }];
  const newToken = async () => (await client.createToken({ subject: 'ann', scope, lifetimeMs: dayMs })).token;
  const revoked = await newToken();
  await client.revokeTokens({ subject: 'ann' });
  return { revoked, valid: await newToken() };
}

/** Fills a closed topic, and gives the group of the same name an offset in it. */
async function startImport(admin, topic) {
  const ref = await createImportTopic(admin, topic, keep);
  await appendImport(admin, ref, topic, importedRecords, { toOffset: BigInt(importedEnd) });
  const offsets = [{ topic, partition: 0, offset: BigInt(importedRecords[1].offset) }];
  await callImport(admin, 'importOffsets', { ref, groupId: topic, offsets });
  return ref;
}
