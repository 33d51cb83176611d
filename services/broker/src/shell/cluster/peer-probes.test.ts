import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PeerProbes } from './peer-probes.ts';

for (const [state, expectedMs] of [
  ['active', 500],
  ['fenced', undefined],
]) {
  test(`slow responses are blamed on this broker only if two peers give them: the second is ${state}`, () => {
    const brokers = [1, 2, 3].map((id) => ({ brokerId: id, brokerEpoch: id, state: id === 1 ? state : 'active' }));
    let nowMs = 0;
    const probes = new PeerProbes({
      localId: 3,
      image: { version: 0, brokers: () => brokers },
      clock: { monotonicMs: () => nowMs },
      ping: () => Promise.withResolvers().promise,
    });
    probes.pingAll();
    nowMs = 500;
    assert.equal(probes.roundTripMs, expectedMs);
  });
}
