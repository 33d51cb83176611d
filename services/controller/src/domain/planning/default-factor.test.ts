import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Machine, topicId } from '../../testing/machine.ts';
import { defaultPlanLimits, planCreateTopic } from './plan.ts';

for (const [name, down, clusterMinimum, expected] of [
  ['one broker is down', [2], undefined, 3],
  ['two are down, so that three replicas could not take a write', [2, 3], undefined, 1],
  ['one is down, and the cluster wants three in sync', [2], '3', 2],
]) {
  test(`with separate services, a topic gets ${expected} replicas by default if ${name}`, () => {
    const machine = Machine.at(23, 1, 2, 3);
    if (clusterMinimum !== undefined)
      machine.do({ kind: 'alter-config', set: new Map([['min.insync.replicas', clusterMinimum]]), remove: [] });
    for (const broker of down) machine.fence(broker);
    const plan = { name: 'new', topicId: topicId(2), config: new Map(), assignments: [] };
    assert.equal(planCreateTopic(machine.image, plan, defaultPlanLimits).assignments[0].length, expected);
  });
}
