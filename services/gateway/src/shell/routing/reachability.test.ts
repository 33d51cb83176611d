import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { Reachability } from './reachability.ts';

/** Each broker is given as its response to a probe, or as 'fenced'. */
function reachabilityOf(...responses) {
  const brokers = responses.map((response, brokerId) => ({
    brokerId,
    state: response === 'fenced' ? 'fenced' : 'active',
    endpoints: [{ listener: 'internal', host: 'broker', port: 1 }],
  }));
  const state = { nowMs: 0, probes: 0 };
  const upstreams = {
    clock: { monotonicMs: () => state.nowMs },
    image: { brokers: () => brokers, broker: (id) => brokers[id] },
    transportTo: ({ brokerId }) => ({
      unary() {
        state.probes++;
        return responses[brokerId]();
      },
    }),
  };
  return { state, reachability: new Reachability(upstreams, undefined) };
}

const alive = async () => ({});
const dead = () => Promise.reject(new DomainError('NOT_AVAILABLE', 'connection refused'));
const frozen = () => new Promise(() => undefined);

test('one response is enough, and a frozen broker does not delay it', async () => {
  assert.equal(await reachabilityOf(frozen, dead, alive).reachability.reachesAnyBroker(), true);
  assert.equal(await reachabilityOf(dead, 'fenced').reachability.reachesAnyBroker(), false);
  assert.equal(await reachabilityOf().reachability.reachesAnyBroker(), false);
});

test('any number of callers cause one probe of each broker in half a second', async () => {
  const { reachability, state } = reachabilityOf(alive, alive);
  await Promise.all(Array.from({ length: 100 }, () => reachability.reachesAnyBroker()));
  state.nowMs = 499;
  await reachability.reachesAnyBroker();
  assert.equal(state.probes, 2);
  state.nowMs = 500;
  await reachability.reachesAnyBroker();
  assert.equal(state.probes, 4);
});
