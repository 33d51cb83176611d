/** The migration in real processes: a server that is killed during it, and a cluster that 0.9.0 still runs at an old level. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { mainOf } from '@fleetmq/testkit';
import { storeDirectory, valuesOf, write } from '../backup/cluster.ts';
import { fleetmq } from '../deploy/testing/command.ts';
import { checkOut, hasCommit, lastRelease } from './testing/checkout.ts';
import { frozenAtLevel, unpack } from './testing/release.ts';

const levelOf = async ({ admin }) => (await admin.features.list())[0].level;
const patiently = { intervalMs: 50, retryErrors: true };

test('a server asks for consent with exit code 2, and finishes its migration after a kill', async () => {
  using directory = storeDirectory();
  unpack(frozenAtLevel(12), directory.path);
  const data = ['--data.folder', join(directory.path, 'data'), '--listen.client.port=0'];
  const server = (...flags) => fleetmq(['server', ...data, '--broker.retention-check-ms=1h', ...flags]);
  const { code, stderr } = await server().ended;
  assert.match(stderr, /That would activate ACLs.*profiles.*data\.confirm-migration/);
  assert.equal(code, 2);
  {
    await using killed = server('--data.confirm-migration');
    await waitFor('the migration', () => killed.stderr().includes('migrating the metadata'), { intervalMs: 1 });
  }
  await using running = server('--data.confirm-migration');
  await using client = await connect({ url: (await running.ready()).url });
  assert.deepEqual([await levelOf(client), await valuesOf(client, 'profiles')], [24, ['old']]);
});

const skip = !hasCommit(lastRelease) && 'needs the git history';

test('a new broker waits in a cluster that is at an old level, until a new controller has migrated it', {
  skip,
}, async () => {
  using directory = storeDirectory();
  unpack(frozenAtLevel(16), directory.path);
  checkOut(lastRelease, join(directory.path, 'release'));
  let build = (role) => join(directory.path, 'release/services', role, 'src/main.ts');
  const controllerFlags = [];
  await using fleet = await startFleetProcesses({
    controllers: 1,
    brokers: 1,
    dataFolder: join(directory.path, 'data'),
    entryPoint: (role) => build(role),
    flags: { controller: controllerFlags, broker: ['--broker.retention-check-ms=1h'] },
  });
  await using client = await connect({ url: fleet.url });
  await write(client, 'events', ['before']);

  build = mainOf;
  const restarted = fleet.restart('broker', 1);
  const log = () => readFile(fleet.member('broker', 1).logFile, 'utf8');
  await waitFor('the reason', async () => /needs metadata\.version 24, and the cluster is at 16/.test(await log()));
  // It may open its listeners before it has replayed its log.
  await fleet.restart('controller', 1).catch(() => undefined);
  assert.equal((await fleet.member('controller', 1).ended).code, 2);
  controllerFlags.push('--data.confirm-migration=true');
  await fleet.restart('controller', 1);
  await restarted;

  // The gateway is still that of the last release.
  await write(client, 'events', ['after']);
  assert.equal(await waitFor('the level', () => levelOf(client), patiently), 24);
  assert.deepEqual(await valuesOf(client, 'events'), ['before', 'after']);
});
