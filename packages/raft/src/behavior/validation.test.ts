/** The messages that `step` rejects, and that a rejected message changes nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Entry, MessageType } from '../index.ts';
import { assertHas } from './testing/expect.ts';
import { settledFollower, settledLeader, TestNode } from './testing/test-node.ts';
import { entry, type Fields, message, snapshot } from './testing/values.ts';

const append = (...entries: Entry[]): Fields => ({ index: 11, logTerm: 2, entries });

const invalid: [string, MessageType, Fields][] = [
  ['no sender', 'MsgHeartbeat', { from: 0 }],
  ['a negative sender', 'MsgHeartbeat', { from: -2 }],
  ['a fractional sender', 'MsgHeartbeat', { from: 2.5 }],
  ['no term', 'MsgHeartbeat', { term: 0 }],
  ['no term', 'MsgVote', { term: 0 }],
  ['a negative term', 'MsgHeartbeat', { term: -1 }],
  ['a term that is not a number', 'MsgHeartbeat', { term: Number.NaN }],
  ['an unsafe term', 'MsgHeartbeat', { term: 2 ** 53 }],
  ['a committed entry', 'MsgHeartbeat', { committedEntry: { index: 11, term: 2 } }],
  ['a gap before its entries', 'MsgApp', append(entry(2, 13))],
  ['a repeated index', 'MsgApp', append(entry(2, 12), entry(2, 12))],
  ['a term below `logTerm`', 'MsgApp', append(entry(1, 12))],
  ['decreasing terms', 'MsgApp', append(entry(4, 12), entry(3, 13))],
  ['an entry from a later term', 'MsgApp', append(entry(6, 12))],
  ['no snapshot', 'MsgSnap', {}],
  ['a snapshot at index 0', 'MsgSnap', { snapshot: snapshot(0, 0) }],
  ['only learners', 'MsgSnap', { snapshot: snapshot(2, 20, { learners: [1] }) }],
  ['a sole voter that is also a learner', 'MsgSnap', { snapshot: snapshot(2, 20, { voters: [1], learners: [1] }) }],
  ['a voter that is listed twice', 'MsgSnap', { snapshot: snapshot(2, 20, { voters: [1, 2, 2] }) }],
];

const localTypes: MessageType[] = [
  'MsgStorageAppend',
  'MsgStorageAppendResp',
  'MsgStorageApply',
  'MsgStorageApplyResp',
];
const peerResponses: MessageType[] = ['MsgAppResp', 'MsgHeartbeatResp', 'MsgVoteResp', 'MsgPreVoteResp'];
for (const type of localTypes) invalid.push(['another node as its sender', type, {}]);
for (const type of peerResponses) invalid.push(['a sender that is not a member', type, { from: 9 }]);

for (const [what, type, fields] of invalid) {
  test(`a ${type} with ${what} is rejected`, () => {
    for (const node of [settledFollower(), settledLeader()]) {
      const before = node.raft.summary();
      assertHas(node.step(type, { term: 5, ...fields }), { code: 'INVALID_REQUEST' });
      assert.deepEqual(node.raft.summary(), before);
      assert.equal(node.raft.hasReady(), false);
    }
  });
}

test('a node follows a leader that its configuration does not include yet', () => {
  const node = new TestNode();
  assert.deepEqual(node.receive('MsgHeartbeat', { from: 9, term: 2 }), [message('MsgHeartbeatResp', { to: 9 })]);
});
