import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { stateMemoryLimit } from './host-memory.ts';
import { tightLimitFlags } from './service-options.ts';

const mebibyte = 2 ** 20;

test('only a limit below 512 MiB trades speed for memory', () => {
  assert.deepEqual(tightLimitFlags(256 * mebibyte), ['--no-sparkplug', '--no-incremental-marking']);
  assert.deepEqual(tightLimitFlags(512 * mebibyte), []);
  assert.deepEqual(tightLimitFlags(undefined), []);
});

test('this Node starts with the flags for a tight limit', () => {
  const flags = tightLimitFlags(256 * mebibyte);
  const { status, stderr } = spawnSync(process.execPath, [...flags, '--eval', ''], { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
});

test('a local cluster gets them too', async () => {
  stateMemoryLimit(256 * mebibyte);
  const { serviceNodeFlags } = await import('../local-cluster/service-process.ts');
  assert.deepEqual(
    serviceNodeFlags.filter((flag) => flag.startsWith('--no-')),
    tightLimitFlags(256 * mebibyte),
  );
});
