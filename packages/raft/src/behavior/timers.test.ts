/** When a node draws its election timeout, and what its timers cause. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import type { MessageType } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { bytes, type Fields, routes, snapshot } from './testing/values.ts';

function ticksUntilCampaign(node: TestNode): number {
  for (let ticks = 1; ticks <= 100; ticks++) {
    if (node.tick().length > 0) return ticks;
  }
  return Infinity;
}

test('the timeout is at least `electionTicks`, and less than twice that', () => {
  const timeouts = [0, 0.3, 0.5, 0.9999].map((value) => {
    return ticksUntilCampaign(new TestNode({ electionTicks: 6, random: () => value }));
  });
  assert.deepEqual(timeouts, [6, 7, 9, 11]);
});

test('the timeout is drawn once for each reset, and at no other time', () => {
  const random = mock.fn(() => 0);
  const node = new TestNode({ random });
  const drawsOf = (action: () => unknown): number => {
    random.mock.resetCalls();
    action();
    node.drain();
    return random.mock.callCount();
  };
  assert.equal(random.mock.callCount(), 1);
  assert.equal(
    drawsOf(() => node.step('MsgHeartbeat')),
    0,
    'a follower finds its leader',
  );
  assert.equal(
    drawsOf(() => node.step('MsgHeartbeat', { term: 2 })),
    1,
    'a follower enters a term',
  );
  assert.equal(
    drawsOf(() => node.tick(10)),
    0,
    'a pre-vote begins',
  );
  assert.equal(
    drawsOf(() => node.step('MsgHeartbeat')),
    1,
    'a pre-candidate finds a leader',
  );
  assert.equal(
    drawsOf(() => node.win()),
    2,
    'the node becomes a candidate and then the leader',
  );
  assert.equal(
    drawsOf(() => node.tick(10)),
    1,
    'the leader fails its quorum check',
  );
  assert.equal(
    drawsOf(() => node.step('MsgTimeoutNow', { term: 4 })),
    2,
    'it enters a term and campaigns',
  );
  assert.equal(
    drawsOf(() => node.step('MsgHeartbeat', { term: 6 })),
    1,
    'a candidate finds a newer leader',
  );
});

const upToDate = { index: 10, logTerm: 1 };
const contacts: [string, MessageType, Fields, number][] = [
  ['a heartbeat', 'MsgHeartbeat', {}, 10],
  ['an append that it rejects', 'MsgApp', { index: 30, logTerm: 1 }, 10],
  ['a snapshot that it ignores', 'MsgSnap', { snapshot: snapshot(1, 4) }, 10],
  ['a vote request that it grants', 'MsgVote', upToDate, 10],
  ['a vote request that it rejects', 'MsgVote', { index: 9, logTerm: 1 }, 3],
  ['a pre-vote request that it grants', 'MsgPreVote', { ...upToDate, term: 2 }, 3],
];
for (const [what, type, fields, ticks] of contacts) {
  test(`a follower that gets ${what} after 7 ticks campaigns ${ticks} ticks later`, () => {
    const node = new TestNode();
    node.tick(7);
    node.receive(type, fields);
    assert.equal(ticksUntilCampaign(node), ticks);
  });
}

test('neither a requested pre-vote nor forgetting the leader restarts the timer', () => {
  const node = settledFollower();
  node.tick(6);
  node.raft.forgetLeader();
  node.raft.campaign();
  node.drain();
  assert.equal(ticksUntilCampaign(node), 4);
});

for (const [what, setup] of [
  ['learner', { voters: [2, 3], learners: [1] }],
  ['non-member', { voters: [2, 3] }],
] as const) {
  test(`a ${what} forgets a silent leader instead of campaigning`, () => {
    const node = settledFollower(setup);
    node.tick(9);
    assert.equal(node.status.lead, 2);
    assert.deepEqual(node.tick(), []);
    assertHas(node.status, { role: 'StateFollower', lead: 0, term: 2 });
  });
}

test('a leader sends heartbeats on every tick, whatever reads it serves in between', () => {
  const leader = settledLeader();
  for (const context of ['first', 'second']) {
    assert.deepEqual(routes(leader.tick()), ['MsgHeartbeat to 2', 'MsgHeartbeat to 3']);
    leader.raft.readIndex(bytes(context));
    leader.drain();
  }
});
