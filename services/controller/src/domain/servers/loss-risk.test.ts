import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lossRiskOf } from './loss-risk.ts';

const up = { isVoter: true, isActive: true };
const down = { ...up, isActive: false };
const learner = { ...up, isVoter: false };
const needs = (count) => new Map([['min.insync.replicas', String(count)]]);

for (const [name, facts, expected] of [
  ['three of everything', {}, /can lose any one server$/],
  ['learners', { controllers: [up, learner, learner] }, /only 1 running server can vote$/],
  ['a voter that is down', { controllers: [up, up, down] }, /only 2 running servers/],
  ['one of five that is down', { controllers: [up, up, up, up, down] }, /can lose any/],
  ['a joint change', { isJoint: true }, /voters are changing/],
  ['a lagging replica', { inSyncReplicas: [1, 2] }, /topic t would stop \(0 of 1 partitions are safe\)/],
  ['a topic that needs all three', { config: needs(3) }, /topic t would stop/],
  ['a chosen single replica', { replicas: [1], chosenReplicas: 1 }, /topic t would stop/],
  ['a single replica that will be raised', { replicas: [1], config: needs(1) }, /topic t would stop/],
  ['an accepted single replica', { replicas: [1], chosenReplicas: 1, config: needs(1) }, /except for topic t/],
]) {
  test(`the risk with ${name}`, () => {
    const { controllers = [up, up, up], isJoint, replicas = [1, 2, 3], inSyncReplicas = replicas } = facts;
    const topic = { topicId: 't', name: 't', config: new Map(), ...facts };
    const view = {
      cluster: { config: new Map(), features: new Map() },
      partitionCount: 1,
      topics: () => [topic],
      topicById: () => topic,
      partitions: () => [{ topicId: 't', replicas, inSyncReplicas }],
    };
    const { canLoseServer, summary } = lossRiskOf({ view, controllers, isJoint });
    assert.match(summary, expected);
    assert.equal(canLoseServer, !summary.includes('cannot'));
  });
}
