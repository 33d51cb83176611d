/** These tests have their own file because the other fleet tests are already slow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runFleet } from './run.ts';
import type { FleetSeedPart } from './seed.ts';

async function assertShown(fixed: FleetSeedPart, names: readonly string[]): Promise<void> {
  const { failure, counts } = await runFleet({ seed: 1, fixed: { faultsMs: 30_000, ...fixed } });
  assert.equal(failure, undefined, JSON.stringify(failure));
  for (const name of names) assert.ok(counts.get(name) > 0, `the seed has not shown "${name}"`);
}

test('the controller quorum changes while brokers, the gateway and clients are running', async () => {
  const fixed = { operators: 'change', spares: 2, memberChangeEveryMs: 1_000 } as const;
  await assertShown(fixed, ['configurations agreed on']);
});

test('a throttled reassignment takes as long as its throttle implies, and blocks no client', async () => {
  const producers = [{ acks: 'all', viaGateway: false, compression: 'none' }] as const;
  await assertShown({ throttlesMoves: true, cleanup: 'none', producers }, ['move trial: held up by its bound']);
});

test('a long-stalled reassignment does not raise the majority that an acknowledgment needs', async () => {
  assert.equal((await runFleet({ seed: 29001192 })).failure, undefined);
});

test('a broker whose controlled stop ends after healing has begun is restarted in time', async () => {
  assert.equal((await runFleet({ seed: 892067089 })).failure, undefined);
});

test('a broker restart by the operator does not count against the deadline of a throttled reassignment', async () => {
  const fleetFaults = ['bit-rot', 'misdirected-write', 'isolate'] as const;
  const fixed = { throttlesMoves: true, fleetFaults, faultsMs: 12_000, faultEveryMs: 2_000 };
  assert.equal((await runFleet({ seed: 2000262, fixed })).failure, undefined);
});
