import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCodes, RequestBudget } from '@fleetmq/kafka';
import { partitionOfId } from '@fleetmq/metadata';
import { Rights } from '@fleetmq/security';
import { DomainError } from '@fleetmq/shared';
import { callGroups } from './group-calls.ts';

const image = {
  topicByName: () => ({ partitionCount: 2 }),
};
const session = { image, rights: () => Rights.unrestricted, pace: () => undefined, warn: () => undefined };
const groupIds = Array.from({ length: 20 }, (_, index) => `g${index}`);

test('an unavailable coordinator is called once, and the groups of the others are served once each', async () => {
  const isDown = (groupId) => partitionOfId(groupId, 2) === 0;
  let calls = 0;
  const serve = async (groupId) => {
    calls++;
    if (isDown(groupId)) throw new DomainError('TIMEOUT', 'no response');
    return {};
  };
  const results = await callGroups({ session, budget: new RequestBudget() }, [...groupIds, ...groupIds], { serve });
  assert.deepEqual(
    results.map(({ errorCode }) => errorCode === errorCodes.NOT_COORDINATOR),
    groupIds.map(isDown),
  );
  assert.equal(calls, groupIds.length - groupIds.filter(isDown).length + 1);
});

test("the results of all groups share the request's budget", async () => {
  const serve = async () => ({ bytes: new Uint8Array(1_000) });
  await assert.rejects(callGroups({ session, budget: new RequestBudget(10_000) }, groupIds, { serve }), {
    name: 'BudgetExceeded',
  });
});
