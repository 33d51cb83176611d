import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Conditions, silentLogger } from '@fleetmq/shared';
import { MetricsRegistry } from '../ops/metrics.ts';
import { nodeClock } from '../ports/node-clock.ts';
import { waitFor } from '../testing/wait.ts';
import { observeProcess } from './process-conditions.ts';

test('a measurement that fails is a condition', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-measured-'));
  const conditions = new Conditions('broker 1', { clock: nodeClock, logger: silentLogger });
  const dataPath = join(directory.path, 'absent');
  using _ = observeProcess(conditions, { metrics: new MetricsRegistry(), logger: silentLogger, dataPath });
  const { message } = await waitFor('the failure', () => conditions.list().find(({ code }) => code === 'TASK_FAILING'));
  assert.match(message, /^measuring disk usage is failing on broker 1: ENOENT/);
});
