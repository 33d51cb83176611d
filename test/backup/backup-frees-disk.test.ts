/** While the backup works, no way of freeing a disk waits for `backup.chunk-ms`. */
import assert from 'node:assert/strict';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { temporaryFolder } from '../../packages/testkit/src/temporary-folder.ts';

const remedies = {
  deleted: 'delete-records deleted --before latest --yes',
  large: 'alter large -c retention.bytes=1',
  old: 'alter old -c retention.ms=1',
};

test('deleted, excess and expired records leave every replica', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  const url = pathToFileURL(temporaryFolder(stack)).href;
  const broker = {
    'backup.url': url,
    'backup.interval-ms': 1_000,
    'broker.retention-check-ms': 200,
    'journal.write-bytes': 0,
  };
  const topics = Object.fromEntries(
    Object.keys(remedies).map((name) => [
      name,
      { partitions: 1, replicationFactor: 2, config: { 'segment.bytes': '65536' } },
    ]),
  );
  await using fleet = await startFleet({
    controllers: 1,
    brokers: 2,
    topics,
    storage: { folder },
    settings: { broker },
  });
  const { client } = fleet;
  await using producer = client.producer({ compression: 'none' });
  const bytesOf = async (topic: string): Promise<number> => {
    const { topicId } = (await client.admin.topics.describe(topic)).topic;
    let bytes = 0;
    for (const log of [1, 2].map((id) => join(folder, `broker-${id}`, 'partitions', `${topicId}-0`))) {
      for (const name of await readdir(log)) if (name.endsWith('.log')) bytes += (await stat(join(log, name))).size;
    }
    return bytes;
  };
  for (const [topic, remedy] of Object.entries(remedies)) {
    // The second record completes a chunk, so the end of the second segment is only in a tail.
    for (const size of [40_000, 40_000, 10_000, 20_000]) {
      await producer.send([{ topic, value: 'x'.repeat(size) }]);
      await client.admin.backup.sync();
    }
    // With retention.bytes, each replica keeps its newest segment.
    const bytesMax = topic === 'large' ? 2 * 21_000 : 0;
    assert.ok((await bytesOf(topic)) > bytesMax);
    const { code, err } = await commandsFor(fleet.url).execute(['topic', ...remedy.split(' ')]);
    assert.equal(code, 0, err);
    await waitFor(`${topic} to shrink`, async () => (await bytesOf(topic)) <= bytesMax, { retryErrors: true });
  }
});
