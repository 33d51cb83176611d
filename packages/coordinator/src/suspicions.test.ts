import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GroupCoordinator } from './groups/coordinator.ts';
import { defaultGroupLimits } from './groups/limits.ts';

/** In a script, `a` and `b` are heartbeats, `?` suspects a with a grace period of 3 s, and `.` is one second. */
function isRemoved(script) {
  const coordinator = new GroupCoordinator(defaultGroupLimits);
  const moment = { nowMs: 0, wallMs: 0, topics: () => undefined, matching: () => [], rackOf: () => '' };
  const apply = ({ records }) => records.map((record) => coordinator.apply(record));
  const request = {
    groupId: 'g',
    instanceId: '',
    clientId: '',
    rackId: '',
    topics: ['t'],
    topicPattern: '',
    assignor: '',
    owned: [],
  };
  const member = (id) => coordinator.groups.get('g').members.get(id);
  for (const memberId of 'ab') apply(coordinator.join({ ...request, memberId }, moment));
  for (const step of script) {
    if (step === '?') coordinator.suspect('g', 'a', 3_000, moment.nowMs);
    else if (step === '.') moment.nowMs += 1_000;
    else apply(coordinator.heartbeat({ ...request, memberId: step, memberEpoch: member(step).epoch }, moment));
    for (const decision of coordinator.expire(moment)) apply(decision);
  }
  return member('a') === undefined;
}

for (const [name, expected, script] of [
  ['is removed after its grace period', true, 'a?b.b.b.b'],
  ['stays until then', false, 'a?b.b.b'],
  ['gains no time from a second report', true, 'a?b.b.?b.b'],
  ['is cleared by a heartbeat', false, 'a?b.ab.b.b.b.b'],
  ['stays while no peer is heard, and when the first returns', false, 'a?b..........b.b'],
  ['stays if it has never called this coordinator', false, '?b.b.b.b.b'],
]) {
  test(`a suspect ${name}`, () => assert.equal(isRemoved(script), expected));
}
