import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newWorld } from '../../run-world.ts';
import { runFleet } from '../run.ts';
import { backup, fleetSeed, unchanged } from '../seed.ts';
import { playHistoryTrial } from './histories.ts';
import { removalTopics } from './removal-model.ts';

test('a backup seed uploads, expires and restores, and is deterministic', async () => {
  const drawn = backup(1);
  const fixed = {
    ...drawn,
    ...unchanged,
    backup: {
      ...drawn.backup,
      intervalMs: 500,
      chunkBytes: 4_096,
      retentionMs: 4_000,
      latencyMs: 30,
      errorRate: 0.05,
      hasOutages: false,
    },
    faultsMs: 30_000,
    fleetFaults: ['kill'],
    cleanup: 'compact',
    keys: 3,
    partitions: 1,
    sendEveryMs: 150,
    transactionalIds: 1,
    groupMembers: 2,
    burstMax: 4,
  };
  const { failure, counts, traceHash } = await runFleet({ seed: 1, fixed });
  assert.equal(failure, undefined, JSON.stringify(failure));
  for (const name of [
    'backup: chunks',
    'backup: tails',
    'backup: bases',
    'backup: expired chunks',
    'store: failures with effect',
    'restores: to a time',
    'restores: in a second cluster',
    'restores: records',
    'restores: group offsets',
    'history trial: older-records',
  ]) {
    assert.ok(counts.get(name) > 0, `the seed has not shown "${name}"`);
  }
  assert.equal((await runFleet({ seed: 1, fixed })).traceHash, traceHash);
});

test('the removal trial rewrites the chunks of every kind of topic, during restarts and restores', async () => {
  const drawn = backup(10);
  const world = newWorld({ ...fleetSeed(10), ...drawn, backup: { ...drawn.backup, trial: 'removal' } }, {});
  await playHistoryTrial(world, undefined);
  assert.equal(world.failure, undefined, JSON.stringify(world.failure));
  const rewritten = removalTopics.map((topic) => `rewritten chunks of ${topic}`);
  for (const name of [...rewritten, 'restarts during a pass', 'concurrent restores', 'rehearsed restores'])
    assert.ok(world.counts.get(`removal: ${name}`) > 0, `the trial has not shown "${name}"`);
});

test('the erasure trial gets its verdicts after every kind of removal', async () => {
  let missing = [
    'erasures',
    'prunings',
    'deleted topics',
    'erased jobs',
    'reassignments',
    'restores',
    'verdicts of gone',
  ];
  // A run takes only a few random steps, so it can leave out a kind.
  for (let seed = 6; seed < 12 && missing.length > 0; seed++) {
    const drawn = backup(seed);
    const world = newWorld({ ...fleetSeed(seed), ...drawn, backup: { ...drawn.backup, trial: 'erasure' } }, {});
    await playHistoryTrial(world, undefined);
    assert.equal(world.failure, undefined, JSON.stringify(world.failure));
    missing = missing.filter((name) => !(world.counts.get(`removal: ${name}`) > 0));
  }
  assert.deepEqual(missing, []);
});
