import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { conditionToProto } from '@fleetmq/rpc';
import { conditionOf, DomainError } from '@fleetmq/shared';
import { ConditionCollector } from './collect.ts';

const leaderless = (subject, startTimeMs) =>
  conditionOf({ code: 'NO_CONTROLLER_LEADER', message: 'the controllers are not responding' }, subject, startTimeMs);

/** `responses` are those of the controller and the broker. The time is 60 s. */
async function codesOf(own, responses) {
  let nowMs = 0;
  const endpoints = [{ listener: 'internal', host: 'broker', port: 1 }];
  const broker = { brokerId: 1, state: 'active', endpoints };
  const collector = new ConditionCollector({
    incarnationId: 'own',
    conditions: { node: 'gateway own', list: () => own },
    watch: {
      isLoaded: true,
      controllers: [{ controllerId: 1, host: 'controller', port: 1 }],
      foreignError: () => undefined,
      image: { brokers: () => [broker], broker: () => broker },
    },
    transportAt: (url) => ({
      async rawUnary({ output }) {
        const response = responses[new URL(url).hostname];
        if (response === undefined) throw new DomainError('NOT_AVAILABLE', 'it is cut off');
        return toBinary(output, create(output, response));
      },
    }),
    clock: { monotonicMs: () => (nowMs += 1_000), wallMs: () => 60_000 },
    timers: { after: (_, run) => ({ cancel: clearImmediate.bind(null, setImmediate(run)) }) },
  });
  const errors = (await collector.collect()).filter(({ unhealthy }) => unhealthy);
  return errors.map(({ code, subject }) => `${code} ${subject}`);
}

test('a gateway without a leader blames the controllers only if no other node hears from them', async () => {
  const [lasting, recent] = [0, 55_000].map((sinceMs) => [leaderless('gateway own', sinceMs)]);
  const stale = { conditions: [{ code: 'METADATA_STALE' }] };
  assert.deepEqual(await codesOf(lasting, { broker: {} }), ['GATEWAY_CUT_OFF gateway own']);
  assert.deepEqual(await codesOf(lasting, { broker: stale }), ['NO_CONTROLLER_LEADER gateway own']);
  assert.deepEqual(await codesOf(lasting, {}), ['NO_CONTROLLER_LEADER gateway own']);
  assert.deepEqual(await codesOf(recent, { broker: {} }), ['NO_CONTROLLER_LEADER gateway own']);
});

test('another gateway that misses the leader is reported as cut off', async () => {
  const conditions = [conditionToProto(leaderless('gateway other', 0))];
  const reports = [{ incarnationId: 'other', subject: 'gateway other', conditions }];
  assert.deepEqual(await codesOf([], { controller: { controllerIds: [1] }, broker: { reports } }), [
    'GATEWAY_CUT_OFF gateway other',
  ]);
});
