/** The rarer things that operators do to a cluster of servers. Each ends in a working cluster, or in exit code 2 with advice that is followed. */
import assert from 'node:assert/strict';
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { untilCanLoseServer } from './testing/machines.ts';
import { needsLoopbackNetwork } from './testing/network.ts';
import { ThreeServers } from './testing/three.ts';

const [faketime] = globSync('/usr/lib/*/faketime/libfaketime.so.1');
const needsFaketime = { skip: needsLoopbackNetwork.skip || (faketime === undefined && 'needs faketime') };
const idsOf = async ({ admin }) => (await admin.servers.list()).servers.map(({ id }) => id).join();

test('the survivor of three recovers with every record, and grows again', needsLoopbackNetwork, async () => {
  await using three = new ThreeServers('secured');
  const { machines } = three;
  await three.found();
  await three.grow(2, 3);
  await three.client.admin.queues.create('mail');
  await three.client.queue('mail').add('hello');
  await untilCanLoseServer(three.client);
  await three.write();
  const recover = () => three.restart(3, ['--quorum.recover=true']);
  for (const machine of [3, 1]) await machines.stop(machine, 'SIGKILL');
  assert.match(await three.refusal(3, recover()), /server 2 is still running/);
  await machines.stop(2, 'SIGKILL');

  // It is safe to repeat.
  for (let count = 0; count < 2; count++) await assert.rejects(recover(), /exit 0\n.*is lost.*the only member/s);
  await three.restart(3);
  await three.assertComplete();
  await waitFor('the lost servers to be removed', async () => (await idsOf(three.client)) === '3');
  const job = Promise.withResolvers();
  await using _worker = three.client.queue('mail').work(job.resolve);
  await job.promise;

  assert.match(await three.refusal(2, three.restart(2)), /removed/);
  for (const machine of [1, 2]) three.wipe(machine);
  await three.grow(1, 2);
  await machines.stop(3, 'SIGKILL');
  await three.assertComplete();
});

for (const [last, removed] of [
  [1, [3, 2]],
  [3, [1, 2]],
]) {
  test(`three servers shrink to server ${last}, which restarts alone`, needsLoopbackNetwork, async () => {
    await using three = new ThreeServers('open');
    await three.found();
    await three.grow(2, 3);
    for (const id of removed) {
      await three.client.admin.servers.remove(id);
      // A retry succeeds, both while the server is leaving and once it is gone.
      await three.client.admin.servers.remove(id);
      assert.match(await three.refusal(id, Promise.resolve()), /has been removed/);
      await waitFor('the removal', async () => !(await idsOf(three.client)).includes(id));
      await three.client.admin.servers.remove(id);
    }
    await three.write();
    await three.machines.stop(last, 'SIGKILL');
    await three.restart(last);
    await three.client.admin.topics.create('later');
    await three.assertComplete();
  });
}

test('a server whose clock is ahead stops until that is corrected', needsFaketime, async () => {
  const ahead = (offset) => ({ LD_PRELOAD: faketime, FAKETIME: offset, FAKETIME_DONT_FAKE_MONOTONIC: '1' });
  await using three = new ThreeServers('secured');
  await three.found();
  assert.match(await three.refusal(2, three.join(2, [], ahead('+2y'))), /correct both machines' clocks/);
  assert.match(await three.refusal(2, three.join(2, [], ahead('+2d'))), /over an hour ahead/);
  await three.restart(2);
  await three.grow(3);
  await three.machines.stop(1);
  assert.match(await three.refusal(1, three.restart(1, [], ahead('+2d'))), /over an hour ahead/);
  await three.restart(1);
  await untilCanLoseServer(three.client);
  await three.assertComplete();
});

test('a lost password is reset from any one server, whether it leads or not', needsLoopbackNetwork, async () => {
  await using three = new ThreeServers('secured');
  const { machines } = three;
  const reset = '--security.bootstrap.reset=true';
  const logIn = (password) =>
    waitFor('the new password', () => three.connect({ auth: { username: 'admin', password } }), {
      retryErrors: true,
      intervalMs: 2_000,
    });
  await three.found();
  await three.grow(2, 3);

  const generated = join(machines.folderOf(1), 'security/admin.password');
  await machines.stop(1);
  rmSync(generated);
  await three.restart(1, [reset]);
  await logIn(readFileSync(generated, 'utf8').trim());

  await machines.stop(2);
  assert.match(await three.refusal(2, three.restart(2, [reset])), /needs security.bootstrap.password-file/);
  const given = join(machines.directory, 'password');
  writeFileSync(given, 'a new password for everyone');
  await three.restart(2, [reset, `--security.bootstrap.password-file=${given}`]);
  await three.assertComplete(await logIn('a new password for everyone'));
});

test(
  'a joiner inherits the backup and the Kafka setting, also if it listens on every address',
  needsLoopbackNetwork,
  async () => {
    await using three = new ThreeServers('secured');
    const { machines } = three;
    const url = pathToFileURL(join(machines.directory, 'backup')).href;
    await three.found([`--backup.url=${url}`, '--backup.interval-ms=200', '--kafka.advertise.all-gateways=true']);
    assert.equal((await three.join(2)).backup, url);
    const port = 20_000 + 32 * (process.pid % 300);
    await three.join(3, ['--listen.client.host=0.0.0.0', `--listen.client.port=${port}`]);
    await untilCanLoseServer(three.client);
    await machines.stop(2);
    assert.equal((await machines.start(2)).backup, url);
    await three.write();
    await three.client.admin.backup.sync();
  },
);
