/** Clients and nodes refuse a release that is older than the previous one. The old side is the real code of 0.8.0. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { mainOf } from '@fleetmq/testkit';
import { checkOut, hasCommit } from './testing/checkout.ts';

const commit = 'bdd0ea92dfa8bca55feaec70d6eb19bdbe5fe35f';
const skip = !hasCommit(commit) && 'needs the git history';

function refusalOf(peer) {
  return new RegExp(`${peer} is older than [\\d.]+, the oldest release that FleetMQ [\\d.]+ works with: upgrade`);
}

test('a cluster of an older release is refused until all its nodes are upgraded together', { skip }, async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-older-'));
  const release = join(directory.path, 'release');
  checkOut(commit, release);
  const released = (role) => join(release, 'services', role, 'src/main.ts');
  let build = released;
  await using fleet = await startFleetProcesses({
    brokers: 1,
    dataFolder: join(directory.path, 'data'),
    entryPoint: (role) => build(role),
  });
  const { url } = fleet;
  async function untilLogged(role, id, text) {
    const log = () => readFile(fleet.member(role, id).logFile, 'utf8');
    await waitFor(`the refusal in the log of ${role} ${id}`, async () => text.test(await log()));
  }

  for (const open of [connect, connectWeb])
    await assert.rejects(open({ url }), { code: 'UNSUPPORTED_VERSION', message: refusalOf('the server \\(0.8.0\\)') });
  const command = join(import.meta.dirname, '../../apps/cli/src/main.ts');
  const { stderr } = spawnSync(process.execPath, [command, 'topic', 'list', '--url', url], { encoding: 'utf8' });
  assert.match(stderr, refusalOf('the server \\(0.8.0\\)'));

  // A rolling upgrade stops at its first node, and the cluster continues.
  build = mainOf;
  await assert.rejects(fleet.restart('controller', 1));
  await untilLogged('controller', 1, refusalOf('controller [23]'));
  // The client of 0.8.0 has no `admin.topics`.
  const old = await import(join(release, 'packages/client/src/node.ts'));
  {
    await using client = await old.connect({ url });
    await waitFor('the topic', () => client.admin.createTopic('kept', { ifNotExists: true }), { retryErrors: true });
    await client.producer().send('kept', 'before');
  }

  // Nodes that were left running are refused by the new controllers.
  for (const id of [2, 3]) await fleet.kill('controller', id);
  for (const id of [1, 2, 3]) await fleet.restart('controller', id);
  await untilLogged('broker', 1, refusalOf('broker.1'));
  await untilLogged('gateway', 1, refusalOf('gateway.*'));
  const logOf = (id) => readFile(fleet.member('controller', id).logFile, 'utf8');
  const isAwaited = async () => /waits for broker 1: start it/.test((await Promise.all([1, 2, 3].map(logOf))).join());
  await waitFor('the migration to name the broker', isAwaited, { intervalMs: 200 });
  build = released;
  await assert.rejects(fleet.restart('broker', 1));

  build = mainOf;
  await fleet.restart('broker', 1);
  await fleet.restart('gateway', 1);
  await using client = await connect({ url });
  await client.admin.features.update();
  await using consumer = client.consumer({ topic: 'kept', until: 'end' });
  const records = await Array.fromAsync(consumer);
  assert.deepEqual(
    records.map(({ value }) => Buffer.from(value).toString()),
    ['before'],
  );
});
