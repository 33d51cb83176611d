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

test("a pause of this broker does not count as a peer's silence", () => {
  const brokers = [1, 2].map((id) => ({ brokerId: id, brokerEpoch: id, state: 'active' }));
  const time = { monotonicMs: 0, runningMs: 0 };
  const probes = new PeerProbes({
    localId: 2,
    image: { version: 0, brokers: () => brokers },
    clock: { monotonicMs: () => time.monotonicMs, runningMs: () => time.runningMs },
    stopping: new AbortController().signal,
    ping: () => Promise.withResolvers().promise,
  });
  probes.pingAll();
  time.monotonicMs = 60_000;
  assert.deepEqual(probes.lost(), []);
  time.runningMs = 2_000;
  assert.partialDeepStrictEqual(probes.lost(), [{ brokerId: 1, ageMs: 2_000 }]);
});
