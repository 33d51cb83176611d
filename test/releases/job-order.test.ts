/** The order of jobs beside the real code of earlier releases. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { storeDirectory } from '../backup/cluster.ts';
import { checkOut, hasCommit } from './testing/checkout.ts';

const commits = {
  '0.5.0': 'c5763d55f65d32aee8537c483209c4719f13d606',
  '0.6.0': '571d92d855c6aa98b358255bd6919b7fbb873111',
};
const skip = !Object.values(commits).every(hasCommit) && 'needs the git history';
const hourMs = 3_600_000;

test("a 0.5.0 client's jobs for one time keep their order, also after a rollback to 0.6.0", { skip }, async () => {
  using directory = storeDirectory();
  for (const [version, commit] of Object.entries(commits)) checkOut(commit, join(directory.path, version));
  const { connect } = await import(join(directory.path, '0.5.0/packages/client/src/node.ts'));
  const released = await import(join(directory.path, '0.6.0/packages/testkit/src/index.ts'));
  const options = { controllers: 1, brokers: 1, storage: { folder: join(directory.path, 'data') } };
  {
    await using fleet = await released.startFleet(options);
    await fleet.client.admin.queues.create('steps');
  }
  {
    await using fleet = await startFleet(options);
    const { queues } = fleet.client.admin;
    const needsLevel = { code: 'UNSUPPORTED_VERSION', message: /metadata.version 22/ };
    await assert.rejects(queues.configure('steps', { order: 'added' }), needsLevel);

    // The client computes each delay at `sentMs`, so its request seems to take `latencyMs`.
    let sentMs = Date.now();
    const clock = { monotonicMs: () => performance.now(), wallMs: () => sentMs };
    await using client = await connect({ url: fleet.url, clock });
    const at = new Date(sentMs + hourMs);
    for (const [step, latencyMs] of [3_000, 2_000, 1_000, 0].entries()) {
      sentMs = Date.now() - latencyMs;
      await client.queue('steps').add(String(step), { key: 'order-7', at });
    }
    await waitFor('the jobs to be read', async () => (await queues.describe('steps')).delayed === 4);
  }
  await using fleet = await released.startFleet(options);
  fleet.clock.advance(2 * hourMs);
  const ran = [];
  await using _ = fleet.client.queue('steps', { value: codec.string }).work(({ value }) => void ran.push(value));
  await waitFor('four jobs', () => ran.length === 4);
  assert.deepEqual(ran, ['0', '1', '2', '3']);
});
