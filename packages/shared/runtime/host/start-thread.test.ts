import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { startThread } from './start-thread.ts';

const skip = process.platform === 'win32' && 'Windows does not remove a working directory';

test('a thread starts after the working directory was removed', { skip }, async (t) => {
  const original = process.cwd();
  t.after(() => process.chdir(original));
  process.chdir(mkdtempSync(join(tmpdir(), 'fleetmq-thread-')));
  rmdirSync(process.cwd());
  const thread = startThread(new URL('data:text/javascript,process.cwd()'), { execArgv: [] });
  assert.deepEqual(await once(thread, 'exit'), [0]);
});
