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
