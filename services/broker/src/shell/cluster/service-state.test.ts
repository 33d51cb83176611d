import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createHealthState } from '@fleetmq/rpc';
import { Readiness } from '@fleetmq/shared/node';
import { condition, ServiceState } from './service-state.ts';

test('a broker becomes ready once it has rejoined the ISRs, and stays ready if it lags later', () => {
  const readiness = new Readiness([condition.inSync]);
  const lagging = { leaderId: 2, replicas: [1, 2], inSyncReplicas: [2] };
  const ignored = [
    { ...lagging, leaderId: 0 },
    { ...lagging, move: { sourceReplicas: [2] } },
  ];
  let partitions = [lagging, ...ignored];
  const listeners = new Set<() => void>();
  const watch = {
    image: { partitionsOfBroker: () => partitions },
    onChange: (listener: () => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  new ServiceState(readiness, createHealthState()).awaitReplicas(watch as never, 1 as never);
  assert.deepEqual(readiness.report().conditions, { 'replicas in sync': 'catching up' });
  for (const next of [{ ...lagging, inSyncReplicas: [2, 1] }, lagging]) {
    partitions = [next, ...ignored];
    for (const listener of listeners) listener();
    assert.equal(readiness.ready, true);
  }
});
