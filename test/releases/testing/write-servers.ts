/** Writes the eighth cluster of a release fixture, which `servers.test.ts` reads. It is open, so that the fixture has no CA. */
import { write } from '../../backup/cluster.ts';
import { untilCanLoseServer } from '../../servers/testing/machines.ts';
import { dayMs, inheritedSettings, serverValues } from './contents.ts';
import { frozenMachines } from './frozen-machines.ts';
import { pack } from './release.ts';

export async function writeServers(checkout) {
  await using opened = new AsyncDisposableStack();
  const machines = await frozenMachines(opened, { checkout, flags: ['--security.mode=open'] });
  const flags = Object.entries(inheritedSettings).map(([name, value]) => `--${name}=${value}`);
  await machines.found(1, flags);
  const client = await machines.connect(1);
  const { admin } = client;
  const config = { 'retention.ms': '-1' };
  await admin.topics.create('orders', { partitions: 1, config });
  await write(client, 'orders', serverValues);
  await admin.topics.create('single', { partitions: 1, replicationFactor: 1, config: { 'min.insync.replicas': '1' } });

  const invite = () => admin.servers.invite({ lifetimeMs: dayMs });
  const invitations = { used: await invite(), unused: await invite() };
  await machines.join(2, invitations.used);
  await machines.join(3, await invite());
  await untilCanLoseServer(client);
  await admin.topics.create('placed', {
    assignments: [
      [3, 2, 1],
      [3, 2, 1],
      [3, 2, 1],
    ],
  });
  await client.producer().send([0, 1, 2].map((partition) => ({ topic: 'placed', partition, value: 'placed' })));
  await untilCanLoseServer(client);
  await client.close();
  await Promise.all([1, 2, 3].map((machine) => machines.stop(machine, 'SIGKILL')));

  const files = pack(machines.directory);
  for (const machine of [2, 3]) delete files[`invitation-${machine}`];
  return { files, writtenAtMs: Date.now(), invitations };
}
