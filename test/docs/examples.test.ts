/**
 * Every `ts` block in the README and in docs/using is a complete program that exits on its own. It is either a passing test
 * file, or it is followed by a `text` block with its output. Fragments are marked `js` and are not run.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { startupCaches } from '../deploy/testing/startup-caches.ts';
import { blocksToRun, needsBash } from './testing/guide.ts';
import { pages, readPage, root } from './testing/markdown.ts';

const directory = mkdtempSync(join(tmpdir(), 'fleetmq-docs-'));
symlinkSync(join(root, 'test', 'node_modules'), join(directory, 'node_modules'));

// Stands in for `fleetmq dev`. The examples share it, so each must use its own topics.
let fleet: Fleet;
before(async () => {
  fleet = await startFleet({ controllers: 1, brokers: 1 });
});
after(async () => {
  await fleet[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

function examplesOf(page) {
  const blocks = readPage(page).matchAll(/```ts\n(.*?)```\n(?:\n```text\n(.*?)```)?/gs);
  return [...blocks].map(([, source, output]) => ({ source, output }));
}

async function run(source) {
  const file = join(directory, 'example.mts');
  writeFileSync(file, source.replaceAll('http://127.0.0.1:7600', fleet.url));
  const env = { PATH: process.env.PATH, ...startupCaches };
  const { stdout } = await promisify(execFile)(process.execPath, [file], { env, timeout: 120_000 });
  return stdout;
}

test('the README example runs to its end, and its group resumes on a second run', async () => {
  const [{ source, output }] = examplesOf('README.md');
  assert.equal(await run(source), output);
  assert.equal(await run(source), 'receipt for one coffee, order 1\n');
});

test("the README's calls over gRPC and gRPC-Web write and read a message", needsBash, async () => {
  await fleet.client.admin.topics.create('orders', { ifNotExists: true });
  const calls = blocksToRun('README.md').filter(({ text }) => text.includes('buf curl'));
  const script = calls.map(({ text }) => text.replace('http://127.0.0.1:7600', fleet.url)).join('');
  const { stdout } = await promisify(execFile)('bash', ['-e', '-c', script], { cwd: root });
  assert.match(stdout, /"receipts".*"text": "two teas"/s);
});

for (const page of pages.filter((path) => path.startsWith('docs/using/'))) {
  for (const [index, { source, output }] of examplesOf(page).entries()) {
    test(`${page}, example ${index + 1}`, async () => {
      const stdout = await run(source);
      if (output === undefined) assert.match(stdout, /pass 1\n/);
      else assert.equal(stdout, output);
    });
  }
}
