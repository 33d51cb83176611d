import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { cpuSeconds } from './processes.ts';

const needsLinux = { skip: process.platform !== 'linux' && 'needs Linux' };

test("a process's CPU time includes that of a child, before and after the child has exited", needsLinux, async (t) => {
  const work =
    "while (process.cpuUsage().user < 300_000); console.log('worked'); process.stdin.once('data', () => process.exit())";
  const shell = spawn('sh', ['-c', '"$0" -e "$1"; echo exited; read -r line', process.execPath, work]);
  t.after(() => shell.stdin.end());

  await once(shell.stdout, 'data');
  const whileRunning = cpuSeconds(shell);
  assert.ok(whileRunning >= 0.28, `${whileRunning} s`);

  shell.stdin.write('stop\n');
  await once(shell.stdout, 'data');
  const afterwards = cpuSeconds(shell);
  assert.ok(afterwards >= whileRunning && afterwards < 2 * whileRunning, `${whileRunning} s, then ${afterwards} s`);
});
