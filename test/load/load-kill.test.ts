/** Kills real gateways and loaders in the middle of a load. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { connect } from '@fleetmq/client/node';
import { ServiceProcess } from '@fleetmq/shared/runtime/fleet';
import { mainOf, startTestFleet } from '@fleetmq/testkit';
import { assertLoaded, bytesOf, jsonLines } from './testing/load.ts';

const cli = fileURLToPath(new URL('../../apps/cli/src/main.ts', import.meta.url));

test('each record is stored once although gateways and the loader are killed', async (t) => {
  await using fleet = await startTestFleet({ controllers: 1, brokers: 1 });
  const { processes } = fleet;
  const spare = new ServiceProcess({
    role: 'gateway',
    id: 2,
    entryPoint: mainOf('gateway'),
    flags: [
      `--controllers=${processes.controllerAddresses}`,
      '--security.mode=open',
      '--listen.client.port=0',
      '--listen.ops.port=0',
    ],
    logFile: join(processes.dataFolder, 'spare.log'),
  });
  t.after(() => spare.signal('SIGKILL'));
  await spare.ready(60_000);
  const urls = `${fleet.url},http://127.0.0.1:${spare.listeners.client.port}`;
  await using direct = await connect({ brokers: fleet.brokers });
  // With small batches a chunk takes many writes, so a kill at the sight of new records lands between two of them.
  await fleet.client.admin.topics.create('orders', { partitions: 3, config: { 'max.message.bytes': '16384' } });
  const lines = jsonLines(150_000);
  const file = join(processes.dataFolder, 'orders.ndjson');
  writeFileSync(file, bytesOf(lines));

  function startLoader() {
    const args = [cli, 'load', 'orders', file, '--url', urls, '-o', 'json', '-q'];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    t.after(() => child.kill('SIGKILL'));
    return { child, output: child.stdout.toArray(), exit: once(child, 'exit') };
  }
  async function whenStored(records: number) {
    for (let stored = 0; stored < records;) {
      const ends = await direct.admin.listOffsets('orders', 'latest');
      stored = ends.reduce((sum, { offset }) => sum + Number(offset), 0);
    }
  }

  const first = startLoader();
  await whenStored(10_000);
  await processes.kill('gateway', 1);
  await whenStored(50_000);
  first.child.kill('SIGKILL');
  spare.signal('SIGKILL');
  assert.deepEqual(await first.exit, [null, 'SIGKILL']);

  await processes.restart('gateway', 1);
  await fleet.client.admin.topics.addPartitions('orders', 4);
  const second = startLoader();
  await whenStored(90_000);
  second.child.kill('SIGKILL');
  await second.exit;

  const third = startLoader();
  assert.deepEqual(await third.exit, [0, null]);
  const { records, earlierRecords } = JSON.parse((await third.output).join(''));
  assert.ok(records === lines.length && earlierRecords > 50_000 && earlierRecords < records, `${earlierRecords}`);
  await assertLoaded(direct, 'orders', lines);
});
