/** Runs the workers' tests on the newest Node 26, because how a worker treats `job.signal` depends on Node's `AbortSignal`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../scripts/programs.ts';
import { root } from '../../scripts/tools.ts';
import { newestNode26 } from './testing/newest-node.ts';

const files = [
  'packages/client/src/queues/job-signal.test.ts',
  'packages/client/src/queues/prefix/queue-pool.test.ts',
  'packages/client/src/queues/worker-loop.test.ts',
  'test/queues/outages.test.ts',
  'test/queues/refused-writes.test.ts',
  'test/queues/workers.test.ts',
];

const node = newestNode26();
const version = (await run(node, ['--version'])).trim();

for (const file of files) {
  test(`${file} passes on Node ${version}`, async () => {
    const output = await run(node, ['--import=./scripts/test-preload.mjs', '--test-reporter=tap', file], { cwd: root });
    assert.match(output, /^# pass [1-9]/m);
  });
}
