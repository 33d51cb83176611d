import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { StoreProof } from './store-proof.ts';

test('a broker looks for each new point at most once a minute, and a copy of the store fails', async () => {
  let nowMs = 0;
  let requests = 0;
  let list = () => [{ term: 1, round: 5 }];
  const archive = () => ({ list: async () => ++requests && list() });
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs };
  const proof = new StoreProof({ localId: 2, storeName: 'file:///b', archive, clock, logger: silentLogger });
  const round = async (atMs, pointRound) => {
    nowMs = atMs;
    proof.onRound({ brokerId: 1, term: 1, pointRound });
    await setImmediate();
    return `${requests} ${proof.problem}`;
  };
  assert.equal(await round(0, 5), '1 undefined');
  assert.equal(await round(10_000, 6), '1 undefined');
  assert.match(await round(60_000, 6), /^2 on broker 2, file:...b is not the store that broker 1 writes to/);
  list = () => Promise.reject(new DomainError('BACKUP_STORE_FAILED', 'denied'));
  assert.equal(await round(70_000, 6), '3 broker 2 cannot read the backup: denied');
  list = () => [{ term: 1, round: 6 }];
  assert.equal(await round(80_000, 6), '4 undefined');
  assert.equal(await round(86_400_000, 6), '4 undefined');
});
