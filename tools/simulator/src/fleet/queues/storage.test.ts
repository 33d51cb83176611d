import assert from 'node:assert/strict';
import { test } from 'node:test';
import { light } from '../../mutants/queue-options.ts';
import { killQueueCoordinatorAfter } from '../../mutants/scripts/coordinators.ts';
import { type FleetRunOptions, runFleet } from '../run.ts';
import { smallFleet } from '../seed.ts';
import type { FleetScript } from '../stage.ts';
import { retryUnderWrongClock, wrongClockSeed } from './wrong-clock.ts';

const failOver: FleetScript = (stage) => killQueueCoordinatorAfter(stage, 10_000);

/** Runs seeds until each of these counters has been above 0. */
async function assertCovers(fixed: FleetRunOptions['fixed'], script: FleetScript, names: string[]): Promise<void> {
  let missing = names;
  for (let seed = 1; seed <= 3 && missing.length > 0; seed++) {
    const { failure, counts } = await runFleet({ seed, fixed: { ...smallFleet, ...fixed }, script });
    assert.equal(failure, undefined, JSON.stringify(failure));
    missing = missing.filter((name) => counts.get(`jobs: ${name}`) === 0);
  }
  assert.deepEqual(missing, []);
}

test('queues store changes, and fold and evict pages, while jobs run', async () => {
  const fixed = light({ isSteady: true, trials: ['urgent'], loadedBytes: 0, loadMaxMs: 30 });
  await assertCovers(fixed, failOver, [
    'change records',
    'pages folded',
    'pages evicted in part',
    'pages read again after a replay',
    'leases while a higher priority is evicted',
  ]);
});

test('queues evict for each other, and keep their results through torn commits', async () => {
  const fixed = light({ isSteady: true, trials: ['results', 'parked', 'urgent'], keepsResults: true, tearRate: 0.01 });
  await assertCovers({ ...fixed, hasSmallCaches: true }, failOver, [
    'evictions for another queue',
    'results merged',
    'result blocks evicted',
    'result blocks evicted in a replay',
    'result blocks loaded',
    'commits torn',
  ]);
});

test('prefix workers share polls and run suspects, and spilled IDs drop duplicates after a failover', async () => {
  const fixed = light({ isSteady: true, siblings: 2, hasPoisonJobs: true, spilledIdsMin: 8 });
  await assertCovers(fixed, failOver, [
    'joint polls of several queues',
    'suspects leased',
    'spilled IDs found',
    'spilled IDs found after a replay',
  ]);
});

test('an unread duplicate stays one when its original is removed', async () => {
  const names = ['drained', 'discarded', 'expired'].map((removal) => `${removal} before a duplicate was read`);
  await assertCovers(light({ isSteady: true, trials: ['removed'], lookAhead: 3 }), failOver, names);
});

test('a retry that a wrong clock has dated runs within its backoff', async () => {
  await assertCovers(wrongClockSeed, retryUnderWrongClock, ['evicted', 'pages loaded']);
});
