/** Whatever a record leaves in the server's old generation brings the next full garbage collection closer. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fleetmq } from '../deploy/testing/command.ts';

const partitions = 100;
const probe = new URL('./testing/old-generation-probe.mjs', import.meta.url).href;
const skip = process.platform === 'win32' && 'needs SIGUSR2';

test("a record that is written and read leaves under 150 bytes in the server's old generation", { skip }, async () => {
  using data = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-old-generation-'));
  const variables = { NODE_OPTIONS: `--import=${probe} --max-semi-space-size=16` };
  await using server = fleetmq(['server', `--data.folder=${data.path}`, '--listen.client.port=0'], variables);
  const { url, pid } = await server.ready();
  await using client = await connect({ url });
  await client.admin.topics.create('t', { partitions });
  const producer = client.producer();
  const consumer = client.consumer({ topic: 't', group: 'g', from: 'earliest' });
  const records = consumer[Symbol.asyncIterator]();
  const value = new Uint8Array(1024);

  /** Each batch has one record, and nothing queues up, however slow the machine is. */
  const exchange = async (rounds) => {
    for (let round = 0; round < rounds; round++) {
      await Promise.all(Array.from({ length: partitions }, (_, partition) => producer.send('t', value, { partition })));
      for (let count = 0; count < partitions; count++) await records.next();
    }
  };
  const reports = () => [...server.stderr().matchAll(/^old generation: (\d+) in (\d+)$/gm)];
  const report = async () => {
    const { length } = reports();
    process.kill(pid, 'SIGUSR2');
    const [, bytes, collections] = await waitFor('the report', () => reports()[length]);
    return { bytes: Number(bytes), collections: Number(collections) };
  };

  // The tail cache fills, and the code is compiled.
  await exchange(200);
  await report();
  await exchange(300);
  const { bytes, collections } = await report();
  const perRecord = Math.round(bytes / (300 * partitions));
  assert.ok(collections >= 5, `${collections} collections`);
  assert.ok(perRecord < 150, `${perRecord} bytes per record`);
  await records.return();
});
