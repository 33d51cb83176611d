import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { nodeTimers } from '@fleetmq/shared/node';
import { noMembership } from '../../domain/membership.ts';
import { ConfProposals } from './conf-proposals.ts';
import { LeadershipState } from './leadership.ts';

test('a change whose caller has already gone is not proposed, and does not block the next', async (t) => {
  const leadership = new LeadershipState(new Map(), { role: 'StateFollower', leaderId: 0, term: 4 });
  leadership.update({ role: 'StateLeader', leaderId: 1, term: 5 });
  leadership.applied(5);
  const proposeConfChange = t.mock.fn(() => ({ index: 10, term: 5 }));
  const driver = { proposeConfChange, unappliedConfChanges: () => [], confState: { votersOutgoing: [] } };
  using proposals = new ConfProposals({ driver, leadership, timers: nodeTimers, logger: silentLogger });
  const propose = (signal) => proposals.propose({ kind: 'leave-joint' }, noMembership, { what: 'a change', signal });

  assert.throws(() => propose(AbortSignal.abort(new DomainError('CANCELLED', 'gone'))), { code: 'CANCELLED' });
  assert.equal(proposeConfChange.mock.callCount(), 0);

  const applied = propose(new AbortController().signal);
  proposals.applied({ index: 10, term: 5, type: 'EntryConfChangeV2' });
  await applied;
  assert.equal(proposeConfChange.mock.callCount(), 1);
});
