/** The small functions for messages, sizes, members and quorums. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMessage, isMember, memberIds, payloadSize } from '../index.ts';
import { jointCommitted, jointVote, majorityCommitted } from '../membership/quorum.ts';
import { entriesSize, entrySize, lastIndexOf } from '../values/entry.ts';
import { higherIndex, lowerIndex, shift } from '../values/ids.ts';
import { emptyHardState, isEqualHardState } from '../values/state.ts';
import { entry, members } from './testing/values.ts';

test('a message has every field', () => {
  assert.deepEqual(createMessage('MsgApp'), {
    type: 'MsgApp',
    to: 0,
    from: 0,
    term: 0,
    logTerm: 0,
    index: 0,
    entries: [],
    commit: 0,
    vote: 0,
    snapshot: undefined,
    reject: false,
    rejectHint: 0,
    committedEntry: undefined,
    transfer: false,
    readSequence: 0,
    responses: [],
  });
});

test('hard states are compared by all three fields', () => {
  for (const field of ['term', 'vote', 'commit']) {
    const state = { ...emptyHardState, [field]: 1 };
    assert.equal(isEqualHardState(state, emptyHardState), false);
    assert.equal(isEqualHardState(state, { ...state }), true);
  }
});

test('indexes are shifted and compared', () => {
  assert.deepEqual([shift(5, 2), shift(5, -2), lowerIndex(5, 3), higherIndex(3, 5)], [7, 3, 3, 5]);
  assert.equal(lastIndexOf([entry(1, 4), entry(1, 5)]), 5);
});

test('the encoded size grows with the term, the index and the data, and the payload only with the data', () => {
  const entries = [entry(1, 1), entry(128, 16_384), entry(1, 1, 'x'), entry(1, 1, 'x'.repeat(128))];
  assert.deepEqual(entries.map(entrySize), [6, 9, 9, 137]);
  assert.equal(entriesSize(entries), 161);
  assert.equal(payloadSize(entries), 129);
});

test('the members are the voters of both halves and the learners', () => {
  const state = members({ voters: [10, 2], votersOutgoing: [2, 3], learnersNext: [3], learners: [1] });
  assert.deepEqual(memberIds(state), [1, 2, 3, 10]);
  assert.deepEqual(
    [1, 3, 4, 10].map((id) => isMember(state, id)),
    [true, true, false, true],
  );
});

test('a majority has acknowledged the middle number, or the lower of two middle numbers', () => {
  const committed = (...numbers: (number | undefined)[]): number =>
    majorityCommitted(new Set(numbers.keys()), (id) => numbers[id]);
  assert.equal(committed(9, 100, 20), 20);
  assert.equal(committed(40, 10, 30, 20), 20);
  assert.equal(committed(8, undefined, undefined), 0);
  assert.equal(committed(8, undefined, 6), 6);
  assert.equal(
    jointCommitted({ incoming: new Set([7]), outgoing: new Set([4]) }, (id) => id),
    4,
  );
});

test('a tie loses a vote, and votes from outside do not count', () => {
  const votes = new Map([
    [1, true],
    [2, false],
    [3, true],
    [9, true],
  ]);
  assert.equal(jointVote({ incoming: new Set([1, 2]), outgoing: new Set() }, votes), 'VoteLost');
  assert.equal(jointVote({ incoming: new Set([1, 2, 3]), outgoing: new Set() }, votes), 'VoteWon');
  assert.equal(jointVote({ incoming: new Set([1, 2, 3, 4]), outgoing: new Set() }, votes), 'VotePending');
  assert.equal(jointVote({ incoming: new Set([1]), outgoing: new Set([4]) }, votes), 'VotePending');
  assert.equal(jointVote({ incoming: new Set([4]), outgoing: new Set([2]) }, votes), 'VoteLost');
});
