import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { test } from 'node:test';
import { scratchDirectory } from './test-scratch.ts';

const writer = `
for (let count = 0; ; count++) {
  fs.writeFileSync(path.join(process.argv[1], String(count)), '');
  if (count === 500) console.log('writing');
}`;

test('a scratch directory is removed while another process keeps creating files in it', async (t) => {
  const scratch = scratchDirectory('fleetmq-scratch-');
  const child = spawn(process.execPath, ['-e', writer, scratch.path], { stdio: ['ignore', 'pipe', 'ignore'] });
  t.after(() => child.kill('SIGKILL'));
  await once(child.stdout, 'data');

  scratch[Symbol.dispose]();

  assert.deepEqual(globSync(`${scratch.path}*`), []);
});
