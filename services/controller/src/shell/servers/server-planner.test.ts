import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { topicOn } from '../../testing/machine.ts';
import { ServerModel } from '../../testing/servers.ts';
import { ServerPlanner } from './server-planner.ts';

test('a plan is reused until something changes, such as a replica becoming fit to lead', async () => {
  const model = new ServerModel().join(2, 3);
  model.settle();
  for (const number of [1, 2]) model.machine.do(topicOn([1, 2, 3], number));
  const { clock, timers } = new HandClock();
  const leadership = { addListener: () => undefined };
  await using planner = new ServerPlanner({ clock, timers, logger: silentLogger, leadership });
  const plan = (isFit) => planner.plan({ ...model.situation, mayLead: () => isFit });
  const first = plan(false);
  assert.deepEqual(first.steps, []);
  assert.equal(plan(false), first);
  assert.equal(plan(true).steps[0]?.description, 'balancing leaders');
});
