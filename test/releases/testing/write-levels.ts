/**
 * Freezes what the migration treats specially, as `levels/12.json.gz` and `levels/16.json.gz`: `compact,delete` topics, ACLs that
 * were ignored, and a backup. Release 0.3.0 writes the first, and 0.9.0 raises that cluster's level for the second.
 */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { checkOut } from './checkout.ts';
import { expiringConfig, ignoredAcls, storeSettings } from './contents.ts';
import { pack } from './release.ts';

using code = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-code-'));
using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-release-'));

async function freeze(level, commit, write) {
  checkOut(commit, join(code.path, commit));
  const { startFleet } = await import(join(code.path, commit, 'packages/testkit/src/index.ts'));
  {
    const storage = { folder: join(directory.path, 'data') };
    await using fleet = await startFleet({
      controllers: 1,
      brokers: 1,
      storage,
      settings: storeSettings(directory.path),
    });
    await write(fleet.client);
    await fleet.client.admin.backup.sync();
  }
  const frozen = { files: pack(directory.path), writtenAtMs: Date.now() };
  writeFileSync(new URL(`../levels/${level}.json.gz`, import.meta.url), gzipSync(JSON.stringify(frozen)));
}

await freeze(12, 'ec5c6f04', async (client) => {
  const { admin } = client;
  await admin.createTopic('profiles', { config: expiringConfig });
  await admin.createTopic('events', { config: { 'cleanup.policy': 'delete' } });
  await admin.clusterConfig.alter({ set: expiringConfig });
  await admin.createTopic('inheriting');
  await client.producer().send('profiles', 'old', { key: 'old' });
  await admin.acls.create(ignoredAcls);
});
await freeze(16, '6f9300a9', ({ admin }) => admin.features.update({ levels: { 'metadata.version': 16 } }));
