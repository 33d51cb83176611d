import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heapFlags } from './server.ts';

test('the heap grows only under a small memory limit, and only if the operator has not sized it', () => {
  const flagsAt = (limitMiB, nodeOptions) => heapFlags(nodeOptions, limitMiB * 2 ** 20).join();
  assert.deepEqual(
    [flagsAt(256), flagsAt(512), flagsAt(1_024), flagsAt(4_096), flagsAt(512, '--max_old_space_size=300')],
    ['', '--max-old-space-size=384', '--max-old-space-size=704', '', ''],
  );
});
