import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from '../run.ts';
import { unchanged } from '../seed.ts';
import { tiering } from './seed.ts';

test('a tiering seed offloads, reads, expires and restores, and is deterministic', async () => {
  const drawn = tiering(1);
  const fixed = {
    ...drawn,
    ...unchanged,
    backup: {
      ...drawn.backup,
      intervalMs: 500,
      latencyMs: 30,
      errorRate: 0,
      hasOutages: false,
      damageRate: 0,
      damagesFirst: true,
    },
    tiering: { enableAfterMs: 2_000, localRetention: { bytes: 1 } },
    faultsMs: 20_000,
    fleetFaults: ['transfer'],
    cleanup: 'bytes',
    partitions: 1,
    sendEveryMs: 300,
    transactionalIds: 1,
  };
  const { failure, counts, traceHash } = await runFleet({ seed: 1, fixed });
  assert.equal(failure, undefined, JSON.stringify(failure));
  for (const name of [
    'store: writes dropped or damaged',
    'tiering: records read from the store',
    'tiering: deletions by retention',
    'backup: expired remote',
    'restores: in a second cluster',
  ]) {
    assert.ok(counts.get(name) > 0, `the seed has not shown "${name}"`);
  }
  assert.equal((await runFleet({ seed: 1, fixed })).traceHash, traceHash);
});
