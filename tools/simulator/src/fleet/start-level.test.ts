import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Proposals } from '@fleetmq/controller/sim';
import { runFleet } from './run.ts';
import { smallFleet } from './seed.ts';

test('a cluster that starts at an old level migrates before it serves, and is then upgraded under load', async (t) => {
  const { mock } = t.mock.method(Proposals.prototype, 'submit');
  const fixed = {
    ...smallFleet,
    fleetFaults: ['transfer'] as const,
    faultsMs: 6_000,
    upgrade: { fromLevel: 5, afterMs: 2_000 },
  };
  const { failure } = await runFleet({ seed: 1, fixed });
  assert.equal(failure, undefined, JSON.stringify(failure));
  const raises = mock.calls.map((call) => call.arguments[0]).filter(({ kind }) => kind === 'set-features');
  assert.deepEqual([...new Set(raises.map(({ levels }) => levels.get('metadata.version')))], [16, 20, 24, 25]);
});
