/** Slips that leave a server working, and that its conditions must therefore point out. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import type { Admin } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { Machines } from '../servers/testing/machines.ts';
import { needsLoopbackNetwork } from '../servers/testing/network.ts';

describe('two open servers with a backup', needsLoopbackNetwork, () => {
  const machines = new Machines({ flags: ['--security.mode=open', '--broker.compaction-check-ms=200'] });
  after(() => machines[Symbol.asyncDispose]());
  const store = join(machines.directory, 'store');
  const { succeed } = commandsFor(`${machines.addressOf(1)}:7600`);
  const fleetmq = (line) => succeed(line.split(' '));
  let admin: Admin;
  const blocked = async () => (await admin.conditions()).filter(({ code }) => code === 'ERASURE_BLOCKED');

  test("an erasure has a date, because each server's own directories are known", async () => {
    mkdirSync(store);
    await machines.found(1, [`--backup.url=file://${store}`]);
    ({ admin } = await machines.connect(1));
    await machines.join(2, await admin.servers.invite());
    await fleetmq('topic create messages -p 1 -c erasable=true');
    await succeed(['produce', 'messages', '--key', 'ann'], 'hello\n');
    await fleetmq('backup sync');
    assert.match(await fleetmq('erase messages --key ann --yes'), /will be gone everywhere by/);
    assert.deepEqual(await blocked(), []);
  });

  test('a file that appears while the erasure is pending raises a condition until it is removed', async () => {
    const stray = join(machines.folderOf(2), 'controller-2', 'copy.tar');
    writeFileSync(stray, '');
    const { message } = await waitFor('the warning', async () => (await blocked())[0]);
    assert.match(message, /broker 2 has "\.\.\/controller-2\/copy\.tar", which/);
    rmSync(stray);
    await waitFor('its end', async () => (await blocked()).length === 0);
  });

  test('a broker without an erasable topic still warns after its restart', async () => {
    const stray = join(machines.folderOf(2), 'broker-2', 'copy.tar');
    await machines.stop(2);
    writeFileSync(stray, '');
    await machines.found(2);
    assert.match((await waitFor('the warning', async () => (await blocked())[0])).message, /broker 2 has "copy\.tar"/);
    rmSync(stray);
  });

  test('an erasure names an unknown object while the backup still has the data', async () => {
    const cluster = readdirSync(store).find((name) => !['.tmp', 'claims'].includes(name));
    writeFileSync(join(store, cluster, 'points', 'notes.txt'), '');
    assert.match(await fleetmq('erase messages --key ann --yes'), /no date: .*"points\/notes\.txt"/);
  });

  test('users in open mode raise a warning, and the server still starts', async () => {
    assert.doesNotMatch(await fleetmq('cluster health --exit-when-healthy'), /has users/);
    await fleetmq('user create operator --generate-password');
    await machines.stop(2);
    await machines.found(2);
    assert.match(await fleetmq('cluster health --exit-when-healthy'), /has users, but gateway \S+ runs with/);
    await machines.stop(2);
    assert.match((await machines.ended(2)).stderr, /"level":"error".*OPEN_WITH_USERS/);
    await fleetmq('user delete operator --yes');
    await waitFor('its end', async () => !(await admin.conditions()).some(({ code }) => code === 'OPEN_WITH_USERS'));
  });
});
