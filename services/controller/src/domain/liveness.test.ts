import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { BrokerImage, BrokerState } from '@fleetmq/metadata';
import type { BrokerEpoch, BrokerId } from '@fleetmq/shared';
import { Liveness } from './liveness.ts';

function broker(brokerId: number, brokerEpoch: number, state: BrokerState = 'active'): BrokerImage {
  return {
    brokerId: brokerId as BrokerId,
    brokerEpoch: brokerEpoch as BrokerEpoch,
    state,
    incarnationId: '',
    rackId: '',
    endpoints: [],
    diskId: '',
    features: new Map(),
  };
}

const overdue = (liveness: Liveness, brokers: readonly BrokerImage[], nowMs: number): readonly number[] =>
  liveness.overdue(brokers, nowMs).map(({ brokerId }) => brokerId);

describe('broker liveness', () => {
  test('a silent broker is overdue only after the session timeout, and fenced brokers are not reported', () => {
    const liveness = new Liveness({ sessionTimeoutMs: 3_000 });
    const brokers = [broker(1, 10), broker(2, 11), broker(3, 12, 'fenced'), broker(4, 13, 'draining')];
    liveness.restart(1_000);
    assert.deepEqual(overdue(liveness, brokers, 3_999), []);
    liveness.heard(broker(2, 11), 3_000);
    assert.deepEqual(overdue(liveness, brokers, 4_000), [1, 4]);
    assert.deepEqual(overdue(liveness, brokers, 5_999), [1, 4]);
    assert.deepEqual(overdue(liveness, brokers, 6_000), [1, 2, 4]);
  });

  test('a new leader gives every broker a full session timeout', () => {
    const liveness = new Liveness({ sessionTimeoutMs: 3_000 });
    liveness.restart(0);
    liveness.heard(broker(1, 10), 100);
    liveness.restart(10_000);
    assert.deepEqual(overdue(liveness, [broker(1, 10)], 12_999), []);
    assert.deepEqual(overdue(liveness, [broker(1, 10)], 13_000), [1]);
  });

  test('a leader suspects that it is isolated when several active brokers go silent together, but not if they stopped', () => {
    const liveness = new Liveness({ sessionTimeoutMs: 3_000 });
    liveness.restart(0);
    const [one, two, three] = [broker(1, 10), broker(2, 11), broker(3, 12, 'fenced')] as const;
    assert.equal(liveness.isDeaf([one, two, three], 1_499), false);
    assert.equal(liveness.isDeaf([one, two, three], 1_500), true);
    assert.equal(liveness.isDeaf([one, three], 1_500), false);
    assert.equal(liveness.isDeaf([one, { ...two, state: 'draining', stopping: true }], 1_500), false);
    liveness.heard(three, 1_000);
    assert.equal(liveness.isDeaf([one, two, three], 1_500), false);
  });

  test('a heartbeat from an earlier incarnation is ignored', () => {
    const liveness = new Liveness({ sessionTimeoutMs: 3_000 });
    liveness.restart(0);
    liveness.heard(broker(1, 20), 1_000);
    liveness.heard(broker(1, 10), 3_900);
    assert.deepEqual(overdue(liveness, [broker(1, 20)], 4_000), [1]);
    assert.deepEqual(overdue(liveness, [broker(1, 30)], 2_999), []);
  });
});

for (const [name, heardAtMs, report, fencedAtMs] of [
  ['a closed connection and one missed heartbeat fence a broker', [1_000], {}, 1_650],
  ['a heartbeat that was already in flight does not refute that', [1_150], {}, 1_800],
  ['a later heartbeat clears the suspicion', [1_000, 1_500], {}, 4_500],
  ['a broker that was heard long after the connection closed is not suspected', [1_000], { ageMs: 900 }, 4_000],
  ['silence alone takes the whole session', [], { closed: false, ageMs: 2_999 }, 3_000],
  ['a new leader counts a session of silence that a peer has seen', [], { closed: false, ageMs: 3_000 }, 1_200],
  ['a report about another incarnation does not count', [1_000], { brokerEpoch: 4 }, 4_000],
]) {
  test(name, () => {
    const liveness = new Liveness({ sessionTimeoutMs: 3_000, heartbeatMs: 500 });
    const suspect = broker(1, 5);
    let nowMs = 0;
    do {
      nowMs += 50;
      if (heardAtMs.includes(nowMs)) liveness.heard(suspect, nowMs);
      if (nowMs === 1_200) liveness.suspect({ ...suspect, ageMs: 100, closed: true, ...report }, nowMs);
    } while (liveness.overdue([suspect], nowMs).length === 0);
    assert.equal(nowMs, fencedAtMs);
  });
}

// This leader is elected at time 0, and gets the report at once.
for (const [name, controllerHeardAtMs, report, fencedAtMs] of [
  ['a killed server only gets the time to respond to the new leader', -400, { closed: true, ageMs: 400 }, 325],
  ['the session of a frozen server began before the election', -1_800, { closed: false, ageMs: 1_500 }, 1_200],
  ['silence counts only as far as a peer confirms it', -60_000, { closed: false, ageMs: 1_500 }, 1_000],
  ['a silent controller alone shortens no session', -60_000, undefined, 3_000],
  ['a broker whose controller responds has time to find the leader', 10, { closed: true, ageMs: 400 }, 975],
  ['a server that has thawed gets a whole session', 10, { closed: false, ageMs: 1_500 }, 3_000],
]) {
  test(name, () => {
    let nowMs = 0;
    const processSilenceMs = () => nowMs - controllerHeardAtMs;
    const liveness = new Liveness({ sessionTimeoutMs: 3_000, heartbeatMs: 500, processSilenceMs });
    const suspect = broker(1, 5);
    if (report !== undefined) assert.equal(liveness.suspect({ ...suspect, ...report }, nowMs), fencedAtMs);
    while (liveness.overdue([suspect], nowMs).length === 0) nowMs += 25;
    assert.equal(nowMs, fencedAtMs);
  });
}
