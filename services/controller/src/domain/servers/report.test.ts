import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ServerModel } from '../../testing/servers.ts';
import { planServers } from './planner.ts';
import { reportServers } from './report.ts';

test('the recovery from a failure is an activity, so that a wait for the cluster includes it', () => {
  const model = new ServerModel().create('t');
  model.invite('first');
  model.join(2, 3).settle();
  const activity = () => reportServers(model.situation, planServers(model.situation), {}, undefined).activity;
  assert.equal(activity(), '');
  model.machine.fence(3);
  assert.match(activity(), /^server 3 is down/);
  model.start(3);
  assert.equal(activity(), 'replicas are catching up');
});
