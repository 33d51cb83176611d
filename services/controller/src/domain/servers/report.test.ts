import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ServerModel } from '../../testing/servers.ts';
import { planServers } from './planner.ts';
import { reportServers } from './report.ts';

test('the recovery from a failure is an activity, so that a wait for the cluster includes it', () => {
  const model = new ServerModel().create('t');
  model.invite('first');
  model.join(2, 3).settle();
  const activity = (verdict = {}) => reportServers(model.situation, planServers(model.situation), verdict, {}).activity;
  assert.equal(activity({ canLoseServer: true }), '');
  assert.equal(activity(), '', 'a link that stays cut ends the wait');
  assert.match(activity({ isInDoubt: true }), /^checking/);
  model.fullDisks = [2];
  assert.match(activity(), /^the disk of server 2 is full/);
  model.fullDisks = [];
  const { situation } = model;
  const controllers = situation.controllers.map((each) => ({ ...each, isActive: each.controllerId !== 3 }));
  const blocked = reportServers({ ...situation, controllers }, planServers(situation), {}, {});
  assert.match(blocked.activity, /^server 3 is running, but .* open port 7621/);
  model.machine.fence(3);
  assert.match(activity(), /^server 3 is down/);
  model.start(3);
  assert.equal(activity(), 'replicas are catching up');
  model.machine.do({ kind: 'demote-broker', ...model.machine.life(3), slow: 'disk' });
  assert.match(activity(), /^server 3 is demoted until its disk is fast again/);
});
