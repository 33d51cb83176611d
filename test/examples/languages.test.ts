/** Runs the Go and Python programs in examples/, which write protobuf to a topic that enforces its schema. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { valueCodecOf } from '@fleetmq/client/formats';
import { startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab } from '../console/testing/console-tab.ts';
import { readPage } from '../docs/testing/markdown.ts';
import { buf, needsGo, needsPython, pythonClient } from '../foreign/toolchains.ts';

const examples = join(import.meta.dirname, '../../examples');
const topics = { postcards: { partitions: 3, config: { 'schema.enforce': 'true' } } };
const fleet = await startFleet({ controllers: 1, brokers: 1, topics });
after(() => fleet[Symbol.asyncDispose]());
const { schemas } = fleet.client.admin;
await schemas.set('postcards', {
  protobuf: execFileSync(buf, ['build', join(examples, 'proto'), '-o', '-']),
  message: 'example.Postcard',
});
const postcard = valueCodecOf(await schemas.get('postcards')).encode('{"id": 1, "text": "hello from Node"}');
await fleet.client.producer().send('postcards', postcard, { partition: 2 });

async function run(directory, command, ...args) {
  const env = { ...process.env, FLEETMQ_URL: fleet.url, GOFLAGS: '-buildvcs=false' };
  return (await promisify(execFile)(command, args, { cwd: join(examples, directory), env, timeout: 240_000 })).stdout;
}

/** The program reads every partition, and the console shows its record with the exact ID. */
async function assertGreets(language, output) {
  assert.match(output, /^wrote offset \d+$/m);
  const { decode } = valueCodecOf(await schemas.get('postcards'));
  const records = fleet.client.consumer({ topic: 'postcards', from: 'earliest', until: 'end' });
  const stored = await Array.fromAsync(records, ({ valueBytes }) => JSON.parse(decode(valueBytes).json));
  assert.deepEqual(output.match(/^read .*/gm).sort(), stored.map(({ id, text }) => `read ${id} ${text}`).sort());
  const [, id] = new RegExp(`^read (\\d+) hello from ${language}$`, 'm').exec(output);
  if (needsChromium.skip) return;
  await using browser = await launchChromium();
  const tab = await ConsoleTab.open(browser, fleet.url);
  await tab.go('topics/postcards');
  await tab.sees(`{"id":"${id}","text":"hello from ${language}","sent_at":"`);
}

test('Python', needsPython, async () => {
  await assertGreets('Python', await run('python', pythonClient().command, 'main.py'));
});

test("the README's Python program", needsPython, async () => {
  await fleet.client.admin.createTopic('orders');
  const source = /```python\n(.*?)```/s
    .exec(readPage('README.md'))[1]
    .replace('127.0.0.1:7600', new URL(fleet.url).host);
  assert.equal(await run('../proto', pythonClient().command, '-c', source), 'stored at offset 0\n');
});

test('Go', needsGo, async () => {
  await run('go', buf, 'generate');
  await assertGreets('Go', await run('go', 'go', 'run', '.'));
});
