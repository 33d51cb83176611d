/**
 * A full disk on a broker: appends fail with DISK_FULL and leave no trace, what was acknowledged can be read, and once there is
 * room again the partition takes writes. Needs a small file system of its own: a tmpfs, which only root may mount.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { isDomainError } from '@fleetmq/shared';
import { openDataFolder } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { producerGivingUpOn } from '../../packages/client/src/testing/deadlines.ts';
import { fleetmq } from '../deploy/testing/command.ts';

const topic = 'full';
const recordBytes = 64 * 1024;
const sizeMb = 24;

function mountSmallDisk(mode = 'rw'): { folder: string; unmount: () => void } | undefined {
  const folder = mkdtempSync(join(tmpdir(), 'fleetmq-full-'));
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${sizeMb}m,${mode}`, 'tmpfs', folder], { stdio: 'ignore' });
  } catch {
    // Not root, or no mount here: the suite says that it was skipped.
    rmSync(folder, { recursive: true });
    return undefined;
  }
  const unmount = (): void => {
    execFileSync('umount', ['-l', folder]);
    rmSync(folder, { recursive: true });
  };
  return { folder, unmount };
}

const disk = mountSmallDisk();
const needsMount = { skip: disk === undefined && 'a tmpfs cannot be mounted here' };

test('a data directory on a read-only disk is refused with that cause', needsMount, async (t) => {
  const { folder, unmount } = mountSmallDisk('ro');
  t.after(unmount);
  const opening = openDataFolder({ path: join(folder, 'server', 'broker-1'), role: 'broker', nodeId: 1 });
  await assert.rejects(opening, { code: 'INVALID_CONFIG', message: /read-only file system/ });
});

describe('a full disk', needsMount, () => {
  const root = disk?.folder ?? '';
  const ballast = join(root, 'ballast');
  let fleet: TestFleet;

  before(async () => {
    mkdirSync(join(root, 'broker'));
    writeFileSync(ballast, new Uint8Array(12 * 2 ** 20));
    fleet = await startTestFleet({
      controllers: 1,
      brokers: 1,
      flags: { broker: [`--data.folder=${join(root, 'broker')}`] },
    });
    await fleet.client.admin.topics.create(topic, { partitions: 1, replicationFactor: 1 });
  });

  after(async () => {
    await fleet?.[Symbol.asyncDispose]();
    disk?.unmount();
  });

  const readAll = async (): Promise<number[]> => {
    const numbers: number[] = [];
    for await (const record of fleet.client.consumer({ topic, from: 'earliest', until: 'end' })) {
      const value = record.valueBytes;
      assert.equal(value?.length, recordBytes);
      numbers.push(new DataView(value.buffer, value.byteOffset).getUint32(0));
    }
    return numbers;
  };

  test('fails appends, keeps what was acknowledged, and recovers', async () => {
    const acknowledged: number[] = [];
    let next = 0;
    const send = async (): Promise<void> => {
      await using stack = new AsyncDisposableStack();
      const producer = await producerGivingUpOn(stack, fleet.url, 'DISK_FULL');
      const number = next++;
      const value = new Uint8Array(recordBytes);
      new DataView(value.buffer).setUint32(0, number);
      await producer.send(topic, value);
      acknowledged.push(number);
    };
    let failure: unknown;
    while (failure === undefined && next < 1000) {
      await send().catch((error: unknown) => {
        failure = error;
      });
    }
    assert.ok(isDomainError(failure), `${failure}`);
    assert.equal(failure.code, 'DISK_FULL', failure.message);
    assert.ok(acknowledged.length > 50, `${acknowledged.length} records fitted`);
    const read = await readAll();
    assert.deepEqual(read, acknowledged, 'exactly what was acknowledged can be read while the disk is full');
    rmSync(ballast);
    await waitFor('writes after there is room again', () => send().then(() => true), { retryErrors: true });
    const after = await readAll();
    assert.deepEqual(after.slice(0, read.length), read);
    assert.equal(after.at(-1), acknowledged.at(-1));
  });

  test('a single server reports it, starts again, and accepts the commands that free space', async () => {
    const shared = mountSmallDisk() ?? assert.fail('cannot mount a second tmpfs');
    using _mounted = { [Symbol.dispose]: shared.unmount };
    const flags = [`--data.folder=${shared.folder}/data`, '--listen.client.port=0', '--broker.retention-check-ms=100'];
    const start = () => fleetmq(['server', ...flags, '--limits.disk-reserve-bytes=12MiB']);
    const value = new Uint8Array(500_000);
    {
      await using server = start();
      const { url } = await server.ready();
      await using client = await connect({ url });
      for (const name of ['orders', 'debug']) await client.admin.topics.create(name, { partitions: 1 });
      await using stack = new AsyncDisposableStack();
      const producer = await producerGivingUpOn(stack, url, 'DISK_FULL');
      const fill = async (): Promise<void> => {
        for (;;) await producer.send('debug', value);
      };
      await assert.rejects(fill(), { code: 'DISK_FULL' });
      // The controller measures its disk on a timer.
      const { code, stdout } = await waitFor("the controller's report", async () => {
        const health = await fleetmq(['cluster', 'health', '--url', url]).ended;
        return health.stdout.includes('the disk of controller 1') && health;
      });
      assert.notEqual(code, 0);
      assert.match(stdout, /the disk of controller 1 is nearly full .*\n.*the disk of broker 1 is full/);
      await assert.rejects(client.admin.topics.create('more', { timeoutMs: 500 }), { code: 'DISK_FULL' });
    }
    // Another program takes what is left while the server is down.
    assert.throws(() => writeFileSync(join(shared.folder, 'other'), new Uint8Array(sizeMb * 2 ** 20)), /ENOSPC/);
    await using server = start();
    const { url } = await server.ready();
    await using client = await connect({ url });
    const consumed = await fleetmq(['consume', 'debug', '-g', 'g', '--from=earliest', '-n1', '-f%o', `--url=${url}`])
      .ended;
    assert.equal(consumed.code, 0, consumed.stderr);
    assert.match((await fleetmq(['group', 'list', `--url=${url}`]).ended).stdout, /^g +empty/m);
    await client.admin.topics.configure('debug', { config: { 'retention.ms': '1000' } });
    await using producer = client.producer();
    await producer.send('orders', value);
    await client.admin.topics.delete('debug');
    await waitFor('the report to end', async () => (await client.admin.describeCluster()).fullDisks.length === 0);
  });
});

test("after a crash on a full disk, the journal leaves the controller's reserve, so reads work", async (t) => {
  const shared = mountSmallDisk();
  if (shared === undefined) return t.skip('a tmpfs cannot be mounted here');
  using _ = { [Symbol.dispose]: shared.unmount };
  const folderOf = (role: string) => `--data.folder=${join(shared.folder, role)}`;
  const flags = {
    controller: [folderOf('controller'), '--limits.disk-reserve-bytes=12MiB'],
    broker: [folderOf('broker'), '--journal.checkpoint-ms=10min'],
  };
  await using fleet = await startTestFleet({ controllers: 1, brokers: 1, flags });
  await fleet.client.admin.topics.create(topic, { partitions: 20 });
  await using producer = fleet.client.producer();
  for (let i = 0; i < 100; i++) await producer.send({ topic, partition: i % 20, value: new Uint8Array(20_000) });
  for (const role of ['broker', 'controller'] as const) await fleet.processes.kill(role, 1);
  assert.throws(() => writeFileSync(join(shared.folder, 'ballast'), new Uint8Array(sizeMb * 2 ** 20)), /ENOSPC/);

  for (const role of ['controller', 'broker'] as const) await fleet.processes.restart(role, 1);
  const records = await Array.fromAsync(fleet.client.consumer({ topic, from: 'earliest', until: 'end' }));
  assert.equal(records.length, 100);
});
