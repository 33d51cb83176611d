import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { stateMemoryLimit } from './host-memory.ts';
import { tightLimitFlags } from './service-options.ts';

const mebibyte = 2 ** 20;

test('only a limit below 512 MiB trades speed for memory, with the flags that its version of Node has', () => {
  assert.deepEqual(tightLimitFlags(256 * mebibyte, '24.24.0'), ['--no-sparkplug', '--no-separate-gc-phases']);
  assert.deepEqual(tightLimitFlags(256 * mebibyte, '26.8.0'), ['--no-sparkplug', '--no-incremental-marking']);
  assert.deepEqual(tightLimitFlags(512 * mebibyte, '24.24.0'), []);
  assert.deepEqual(tightLimitFlags(undefined, '24.24.0'), []);
});

test('this Node starts with the flags for a tight limit', () => {
  const flags = tightLimitFlags(256 * mebibyte, process.versions.node);
  const { status, stderr } = spawnSync(process.execPath, [...flags, '--eval', ''], { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
});

test("a local cluster, which may run another Node, gets no flag that only this Node's version has", async () => {
  stateMemoryLimit(256 * mebibyte);
  const { serviceNodeFlags } = await import('../local-cluster/service-process.ts');
  assert.deepEqual(
    serviceNodeFlags.filter((flag) => flag.startsWith('--no-')),
    ['--no-sparkplug'],
  );
});
