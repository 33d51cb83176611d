import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyConfState } from '@fleetmq/raft';
import { DomainError, type LogIndex, silentLogger } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { noMembership } from '../../domain/membership.ts';
import { MemberStatus, type QuorumNews } from './member-status.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Returns the state of learner 4 after it queries voters 1 to 3. It is at index 26 and has heard nothing lately. */
async function statusAfter(news: Readonly<Record<number, QuorumNews>>): Promise<string> {
  const hand = new HandClock();
  await using memberStatus = new MemberStatus({
    controllerId: 4,
    diskId: 'disk',
    confState: () => ({ ...emptyConfState, voters: [1, 2, 3], learners: [4] }),
    membership: () => noMembership,
    appliedIndex: () => 26 as LogIndex,
    addresses: () => [1, 2, 3, 4].map((controllerId) => ({ controllerId, host: 'c', port: controllerId })),
    ask: async ({ port }) => {
      const answer = news[port];
      if (answer === undefined) throw new DomainError('NOT_AVAILABLE', 'nobody is there');
      return answer;
    },
    silenceMs: () => 10_000,
    onRemoved: () => undefined,
    clock: hand.clock,
    timers: hand.timers,
    logger: silentLogger,
    askAfterMs: 3_000,
  });
  hand.moveTo(3_000);
  await turn();
  return memberStatus.state;
}

test('an idle learner trusts a member that reports its removal, even if others still list it', async () => {
  const removedBefore = { appliedIndex: 34, memberIds: [2, 3, 4] };
  const member = { appliedIndex: 80, memberIds: [2, 3] };
  assert.equal(await statusAfter({ 1: removedBefore, 2: member }), 'removed');
  assert.equal(await statusAfter({ 3: member }), 'removed');
  assert.equal(await statusAfter({ 1: removedBefore }), 'member');
  assert.equal(await statusAfter({}), 'member');
});

test('a member that has older state, or has not been added yet, is not trusted', async () => {
  const lagging = { appliedIndex: 25, memberIds: [1, 2, 3] };
  const joining = { appliedIndex: 26, memberIds: [] };
  assert.equal(await statusAfter({ 1: lagging, 2: joining }), 'member');
});
