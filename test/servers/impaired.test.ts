/** A server whose disk takes no more writes is not counted on, but stays in service. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fillDisk, freeDisk } from '../../tools/faults/src/chaos/small-disk.ts';
import { readAll } from '../backup/cluster.ts';
import { untilCanLoseServer } from './testing/machines.ts';
import { needsLoopbackNetwork } from './testing/network.ts';
import { ThreeServers } from './testing/three.ts';

const needsRoot = { skip: needsLoopbackNetwork.skip || (process.getuid() !== 0 && 'only root can mount a tmpfs') };
const opsPorts = { gateway: 7609, broker: 7619, controller: 7629 };

/** Starts three servers. These machines get small disks. */
async function startWithSmallDisks(three, mounts, numbers) {
  for (const machine of numbers) {
    const disk = three.machines.folderOf(machine);
    mkdirSync(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=160m,nr_inodes=3000', 'tmpfs', disk]);
    mounts.defer(() => execFileSync('umount', ['-l', disk]));
  }
  const flagsOf = (machine) => [`--listen.ops.host=${three.machines.addressOf(machine)}`];
  await three.found(flagsOf(1));
  for (const machine of [2, 3]) await three.join(machine, flagsOf(machine));
  await untilCanLoseServer(three.client);
}

async function statusOf({ machines }, machine, role, path) {
  return (await fetch(`http://${machines.addressOf(machine)}:${opsPorts[role]}${path}`)).status;
}

function useUpInodes(disk) {
  mkdirSync(join(disk, 'sessions'));
  for (let count = statfsSync(disk).ffree; count > 0; count--) writeFileSync(join(disk, 'sessions', `${count}`), '');
}

const faults = {
  // The controller releases its reserve, so it can still write.
  'a full disk': {
    begin: (disk) => fillDisk(disk, 0),
    end: freeDisk,
    summary: /disk of server 3 is full/,
    unready: ['broker'],
  },
  'no inodes': {
    begin: useUpInodes,
    end: (disk) => rmSync(join(disk, 'sessions'), { recursive: true }),
    summary: /3 cannot create files/,
    unready: ['broker', 'controller'],
  },
};

for (const [name, { begin, end, summary, unready }] of Object.entries(faults)) {
  test(`a server with ${name} is not ready, and has no partitions to lead until it recovers`, needsRoot, async () => {
    await using three = new ThreeServers('open');
    using mounts = new DisposableStack();
    await startWithSmallDisks(three, mounts, [3]);
    const disk = three.machines.folderOf(3);
    const { admin } = three.client;
    const leads = async () =>
      (await admin.topics.describe('orders')).topic.partitions.some(({ leaderId }) => leaderId === 3);
    assert.ok(await leads());

    begin(disk);
    await waitFor('the verdict', async () => summary.test((await admin.servers.list()).summary));
    assert.equal((await admin.servers.list()).canLoseServer, false);
    for (const role of unready) {
      await waitFor(`the ${role} to be unready`, async () => (await statusOf(three, 3, role, '/readyz')) === 503);
      assert.equal(await statusOf(three, 2, role, '/readyz'), 200);
    }
    assert.equal(await statusOf(three, 3, 'broker', '/healthz'), 200);
    await waitFor('its partition to move', async () => !(await leads()));
    await three.write();

    end(disk);
    await untilCanLoseServer(three.client);
    await waitFor('its partition to return', leads);
    assert.equal(await statusOf(three, 3, 'broker', '/readyz'), 200);
    await three.machines.stop(1, 'SIGKILL');
    await three.assertComplete();
  });
}

test('when all disks are full, no broker is ready, and reads and deletions get through', needsRoot, async () => {
  await using three = new ThreeServers('open');
  using mounts = new DisposableStack();
  const all = [1, 2, 3];
  await startWithSmallDisks(three, mounts, all);
  const { client } = three;
  await client.admin.topics.create('large', { partitions: 1 });
  const producer = client.producer({ compression: 'none' });
  for (let count = 0; count < 12; count++) await producer.send('large', new Uint8Array(1_000_000));
  const untilBrokersReport = async (status) => {
    for (const machine of all)
      await waitFor(
        `${status} at ${machine}`,
        async () => (await statusOf(three, machine, 'broker', '/readyz')) === status,
      );
  };

  for (const machine of all) fillDisk(three.machines.folderOf(machine), 4 * 2 ** 20);
  await untilBrokersReport(503);
  // A load balancer checks the gateways.
  for (const machine of all) assert.equal(await statusOf(three, machine, 'gateway', '/readyz'), 200);
  assert.equal((await readAll(client, 'orders')).flat().length, 3);
  await client.admin.topics.delete('large');

  await untilBrokersReport(200);
  await three.assertComplete();
});
