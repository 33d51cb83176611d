/** The shortest way from one server to three. docs/guides/servers.test.ts and shop/growth.test.ts add refusals, faults and removals. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { numbered, readAll } from '../backup/cluster.ts';
import { Machines, untilCanLoseServer } from './testing/machines.ts';
import { needsLoopbackNetwork } from './testing/network.ts';

const partitions = 3;

test('a secured server grows to three, which keep every record without the first', needsLoopbackNetwork, async () => {
  await using machines = new Machines();
  await machines.found(1, ['--security.mode=secured']);
  const secret = (name) => readFileSync(join(machines.folderOf(1), 'security', name), 'utf8');
  const auth = { username: 'admin', password: secret('admin.password').trim() };
  const login = { tls: { ca: secret('ca.crt') }, auth };
  const client = await machines.connect(1, login);
  const { admin } = client;
  const recordOf = (value) => ({ topic: 'orders', partition: value % partitions, value });
  const write = (writer, from, to) => writer.producer().send(numbered(from, to).map(recordOf));
  await admin.topics.create('orders', { partitions });
  await write(client, 0, 30);

  for (const machine of [2, 3]) await machines.join(machine, await admin.servers.invite());
  await write(client, 30, 60);
  const { servers, summary } = await untilCanLoseServer(client);
  assert.match(summary, /can lose any one server/);
  assert.partialDeepStrictEqual(
    servers,
    [1, 2, 3].map((id) => ({ id, host: machines.addressOf(id), state: 'member', isUp: true, isVoter: true })),
  );

  // The first client looks for new servers only every 10 s, and growing can take less than that.
  const later = await machines.connect(1, login);
  await machines.stop(1, 'SIGKILL');
  await write(later, 60, 90);
  const byPartition = numbered(0, 90).sort((left, right) => (left % partitions) - (right % partitions));
  assert.deepEqual(
    (await readAll(later, 'orders')).map(({ value }) => value),
    byPartition,
  );
  assert.equal((await later.admin.servers.list()).canLoseServer, false);
});
