import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { waitFor } from '@fleetmq/shared/testing/wait';

test('an interrupted demo leaves neither processes nor data', async (t) => {
  const place = mkdtempSync(join(tmpdir(), 'fleetmq-place-'));
  t.after(() => rmSync(place, { recursive: true, force: true }));
  const main = fileURLToPath(new URL('./main.ts', import.meta.url));
  const demo = spawn(process.execPath, [main], { env: { ...process.env, TMPDIR: place }, stdio: 'ignore' });
  const ended = once(demo, 'exit');
  // Each node writes its process id into its data directory.
  const owners = await waitFor('all nodes have started', () => {
    assert.equal(demo.exitCode, null);
    const found = globSync('*/*/lock-owner.json', { cwd: place });
    return found.length >= 6 && found;
  });
  const pids = owners.map((path) => JSON.parse(readFileSync(join(place, path), 'utf8')).pid as number);
  demo.kill('SIGINT');
  assert.deepEqual(await ended, [130, null]);
  await waitFor('all nodes have exited', () => !pids.some(isRunning));
  assert.deepEqual(readdirSync(place), []);
});

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
