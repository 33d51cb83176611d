/** Writes the second cluster of a release fixture, which `with-store.test.ts` reads. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tiered, untilOffloaded } from '../../tiering/cluster.ts';
import { partitionAcl, rateLimit, storeSettings, tieredValues, timing } from './contents.ts';
import { pack } from './release.ts';

export async function writeWithStore(startFleet) {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-release-'));
  const topics = {
    tiered: { config: { ...tiered, 'retention.ms': '-1', 'message.timestamp.type': 'LogAppendTime' } },
    sessions: { config: { 'cleanup.policy': 'compact,delete' } },
  };
  const storage = { folder: join(directory.path, 'data') };
  const fleet = await startFleet({
    controllers: 1,
    brokers: 1,
    storage,
    topics,
    settings: storeSettings(directory.path),
  });
  const { client } = fleet;
  const producer = client.producer({ compression: 'none' });
  for (const value of tieredValues) await producer.send('tiered', value, { timestamp: 1 });
  await producer.send('sessions', 'old', { key: 'old' });
  await client.admin.acls.create(partitionAcl);

  await client.admin.queues.create('reports', { keepResultsMs: 86_400_000, rateLimit });
  const queue = client.queue('reports');
  await queue.schedule('yearly', timing, 'scheduled');
  const worker = queue.work(() => ({ pages: 3 }));
  await queue.result(await queue.add('finished', { jobId: 'finished' }));
  await worker.close();
  await queue.add('delayed', { delayMs: 86_400_000 });
  await queue.cancel(await queue.add('cancelled'));

  await untilOffloaded(client, 'tiered');
  await fleet[Symbol.asyncDispose]();
  return { files: pack(directory.path), writtenAtMs: Date.now() };
}
