/** `fleetmq server` on Windows, or on Linux under the restrictions of Windows and without native addons. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { root } from '../../scripts/tools.ts';
import { connectWire } from '../kafka/testing/wire-client.ts';

const preload = { win32: [], linux: [`--import=${new URL('./testing/like-windows.mjs', import.meta.url)}`] }[
  process.platform
];
const options = { skip: preload === undefined && 'reads /proc' };
const slow = { timeoutMs: 60_000 };

function server(...flags) {
  const command = [join(root, 'apps/cli/bin/fleetmq.mjs'), 'server', '--stop-with-stdin', ...flags];
  const child = spawn(process.execPath, [...preload, ...command]);
  const ended = Promise.all([once(child, 'close'), text(child.stderr)]).then(([[code], log]) => ({ code, log }));
  const stop = () => {
    child.stdin.destroy();
    return ended;
  };
  const ready = async () => {
    for await (const line of createInterface({ input: child.stdout })) return JSON.parse(line);
    assert.fail((await ended).log);
  };
  return { ready, stop, [Symbol.asyncDispose]: stop };
}

test('the server serves Kafka clients, compacts, expires and deletes logs, and stops cleanly', options, async () => {
  using data = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-windows-'));
  const checks = ['--broker.retention-check-ms=100', '--broker.compaction-check-ms=100'];
  await using running = server('--data.folder', data.path, '--listen.client.port=0', ...checks);
  const { url } = await running.ready();
  await using client = await connect({ url });
  using kafka = await connectWire(url);
  const segments = () => globSync('broker*/**/*.log', { cwd: data.path });

  for (const [topic, config] of [
    ['compacted', { 'cleanup.policy': 'compact' }],
    ['expired', { 'retention.bytes': '4 KiB' }],
  ]) {
    await client.admin.topics.create(topic, { partitions: 1, config: { ...config, 'segment.bytes': '4 KiB' } });
    for (let offset = 0; offset < 8; offset++) {
      assert.equal(await kafka.produce(topic, [{ key: 'k', value: String(offset).repeat(3_000) }]), offset);
    }
    const read = () => Array.fromAsync(client.consumer({ topic, from: 'earliest', until: 'end' }));
    await waitFor(`old records are ${topic}`, async () => (await read()).length < 6, slow);
    assert.deepEqual((await kafka.fetch(topic, 7)).values, ['7'.repeat(3_000)]);
    await client.admin.topics.delete(topic);
    await waitFor('the log is removed', () => segments().length === 0, slow);
  }

  await client.close();
  const { code, log } = await running.stop();
  assert.equal(code, 0, log);
  assert.doesNotMatch(log, /EPERM|"level":"error"/);
  assert.match(log, /not safe against power loss/);
});

test("the command exits with the service's code", options, async () => {
  const { code, log } = await server('--role=controller', '--unknown=1').stop();
  assert.equal(code, 2, log);
});
