import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, silentLogger, tableChecksum } from '@fleetmq/shared';
import { nodeRandom } from '@fleetmq/shared/node';
import { Archive } from '../../store/archive.ts';
import { Lease } from './lease.ts';

test('a lease ends while the store fails, returns with it, and stops being renewed once it is replaced', async () => {
  const keys = [];
  let nowMs = 0;
  let isOffline = false;
  const store = {
    put: async (key) => void keys.push(key),
    async list() {
      if (isOffline) throw new DomainError('BACKUP_STORE_FAILED', 'offline');
      return keys.toSorted().map((key) => ({ key, size: 0 }));
    },
  };
  const after = (ms, run) => {
    const immediate = setImmediate(() => {
      nowMs += ms;
      run();
    });
    return { cancel: () => clearImmediate(immediate) };
  };
  const { signal } = new AbortController();
  const leaseOf = (clusterId) =>
    new Lease({
      archive: () => new Archive(store, clusterId, tableChecksum),
      name: 'shop',
      leaseMs: 3_000,
      shutdownMs: 0,
      coordinator: {},
      clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
      timers: { after },
      random: nodeRandom,
      logger: silentLogger,
      signal,
    });
  const lease = leaseOf('first');
  await using renewal = lease.renewal;
  await lease.acquire(signal);
  await renewal.nextRound();
  isOffline = true;
  const attemptsMs = [];
  while (lease.problem === undefined && (await renewal.nextRound())) attemptsMs.push(nowMs);
  assert.deepEqual(attemptsMs, [2_000, 2_500, 3_000, 3_500, 4_000]);
  assert.match(lease.problem, /writes are refused.*offline/);
  isOffline = false;
  await renewal.nextRound();
  assert.equal(lease.problem, undefined);

  const successor = leaseOf('second');
  await successor.acquire(signal);
  await successor.renewal.stop();
  await renewal.nextRound();
  assert.match(lease.problem, /a newer server \(cluster second\)/);
  assert.equal(renewal.isStopped, true);
});
