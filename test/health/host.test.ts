/** The conditions of a real server whose host is at fault. Only the server's own limits and clock are changed. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fleetmq } from '../deploy/testing/command.ts';
import { conditionsOf, raised } from './conditions.ts';

const hourMs = 3_600_000;
const lacksPrlimit = spawnSync('prlimit', ['--version']).status !== 0 && 'needs prlimit';

async function startServer(directory: string, clockErrorMs = 0) {
  const preload = join(directory, 'clock.mjs');
  writeFileSync(preload, `const now = Date.now; Date.now = () => now() + ${clockErrorMs};`);
  const flags = [`--data.folder=${join(directory, 'data')}`, '--listen.client.port=0'];
  const server = fleetmq(['server', ...flags], { NODE_OPTIONS: `--import=${pathToFileURL(preload)}` });
  const { url, pid } = await server.ready();
  const client = await connect({ url });
  await waitFor('every partition to have a leader', async () =>
    (await conditionsOf(client)).every(({ unhealthy }) => !unhealthy),
  );
  const kill = async (): Promise<void> => {
    await client.close({ timeoutMs: 1 }).catch(() => undefined);
    process.kill(pid, 'SIGKILL');
    await server.ended;
  };
  return { client, pid, [Symbol.asyncDispose]: kill };
}

test('a server names its wrong clock and its crashes, and is quiet about the clocks of clients', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-host-'));
  const send = ({ client }, errorMs: number) =>
    client.producer().send([{ topic: 'a', value: 'a', timestamp: Date.now() + errorMs }]);
  const messages = async ({ client }) => (await conditionsOf(client)).map(({ message }) => message).join('\n');
  {
    await using server = await startServer(directory.path);
    await server.client.admin.topics.create('a');
    await assert.rejects(send(server, 2 * hourMs), { code: 'INVALID_REQUEST' });
    assert.equal(await messages(server), '');
    await send(server, -24 * hourMs);
    assert.equal(await messages(server), '');
  }
  {
    await using server = await startServer(directory.path, 2 * hourMs);
    assert.match(await messages(server), /^the clock of gateway \S+ is about 2 h ahead of yours.*$/);
  }
  {
    await using server = await startServer(directory.path, -2 * hourMs);
    await assert.rejects(send(server, 0), { code: 'INVALID_REQUEST' });
    assert.match(await messages(server), /is about 2 h behind yours/);
    assert.match(await messages(server), /broker 1 went back to 4 h behind/);
  }
  await using server = await startServer(directory.path, 2 * hourMs);
  const conditions = await conditionsOf(server.client);
  assert.deepEqual(
    conditions
      .filter(({ code }) => code !== 'CLOCK_SKEW')
      .map(({ code, subject, unhealthy }) => `${code} ${subject} ${unhealthy}`),
    ['NODE_CRASHING controller 1 false', 'NODE_CRASHING broker 1 false'],
  );
});

test('a server names the limits of its process that it reaches, and does not blame the disk', {
  skip: lacksPrlimit,
}, async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-host-'));
  await using server = await startServer(directory.path);
  const { client, pid } = server;
  await client.admin.topics.create('a');
  const producer = client.producer();
  await producer.send('a', 'a');
  execFileSync('prlimit', [`--pid=${pid}`, '--fsize=200000']);
  producer.send('a', 'a'.repeat(300_000)).catch(() => undefined);
  assert.match((await raised(client, 'LOG_FAILED')).remedy, /LimitFSIZE/);
  assert.equal((await raised(client, 'LIMIT_REACHED')).setting, 'LimitFSIZE');

  execFileSync('prlimit', [`--pid=${pid}`, '--nofile=3']);
  await waitFor(
    'the open-file limit',
    async () => (await conditionsOf(client)).some(({ setting }) => setting === 'LimitNOFILE'),
    { intervalMs: 300 },
  );
  assert.doesNotMatch(JSON.stringify(await conditionsOf(client)), /check the disk|DISK_FULL|measuring/);
});
