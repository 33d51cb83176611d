/** The output of the `describe` functions, which is part of the released API. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  appendThread,
  applyThread,
  createMessage,
  decodeConfChange,
  describeChanges,
  describeConfChange,
  describeConfig,
  describeConfState,
  describeEntries,
  describeEntry,
  describeHardState,
  describeMajority,
  describeMessage,
  describeProgress,
  describeProgressMap,
  describeReady,
  describeSnapshot,
  describeSoftState,
  describeVoters,
  type Entry,
  emptyBytes,
  emptyHardState,
  leaveJointChange,
  type Message,
  type Ready,
} from '../index.ts';
import { TestNode } from './testing/test-node.ts';
import {
  addLearner,
  addVoter,
  bytes,
  changeEntry,
  entry,
  explicit,
  members,
  message,
  oneStep,
  remove,
  snapshot,
  update,
} from './testing/values.ts';

const oneVoter = snapshot(1, 5, { voters: [1] });
const oneVoterText =
  'Index:5 Term:1 ConfState:Voters:[1] VotersOutgoing:[] Learners:[] LearnersNext:[] AutoLeave:false';

test('states', () => {
  assert.equal(describeHardState({ term: 4, vote: 26, commit: 9 }), 'Term:4 Vote:26 Commit:9');
  assert.equal(describeHardState(emptyHardState), 'Term:0 Commit:0');
  assert.equal(describeSoftState({ lead: 26, role: 'StateFollower' }), 'Lead:26 State:StateFollower');
  assert.equal(describeSnapshot(oneVoter), oneVoterText);
});

test('configurations', () => {
  const state = members({ voters: [10, 2], votersOutgoing: [2, 4], learners: [3], learnersNext: [4], autoLeave: true });
  const { config } = new TestNode(state).status;
  assert.equal(
    describeConfState(state),
    'Voters:[10 2] VotersOutgoing:[2 4] Learners:[3] LearnersNext:[4] AutoLeave:true',
  );
  assert.equal(describeMajority(new Set([10, 2])), '(2 10)');
  assert.equal(describeVoters(config.voters), '(2 10)&&(2 4)');
  assert.equal(describeConfig(config), 'voters=(2 10)&&(2 4) learners=(3) learners_next=(4) autoleave');
  assert.equal(describeConfig(new TestNode({ isJoining: true }).status.config), 'voters=()');
});

test('changes', () => {
  const context = Uint8Array.of(7, 200);
  assert.equal(describeChanges([addVoter(1), addLearner(2), remove(3), update(26)]), 'v1 l2 r3 u26');
  assert.equal(describeConfChange({ ...oneStep(addVoter(26)), context }), '{ConfChangeAddNode 26 [7 200] 0}');
  assert.equal(describeConfChange(leaveJointChange), '{ConfChangeTransitionAuto [] []}');
  assert.equal(
    describeConfChange({ ...explicit(addVoter(2), remove(3)), context }),
    '{ConfChangeTransitionJointExplicit [{ConfChangeAddNode 2} {ConfChangeRemoveNode 3}] [7 200]}',
  );
});

test('progress', () => {
  const leader = new TestNode({ learners: [4, 10], maxInflightMsgs: 2 });
  leader.win();
  leader.receive('MsgAppResp', { from: 2, index: 11 });
  leader.raft.propose(bytes('a'));
  leader.receive('MsgAppResp', { from: 4, index: 10, reject: true });
  assert.equal(describeProgress(leader.progress(2)), 'StateReplicate match=11 next=13 inflight=1');
  leader.raft.propose(bytes('b'));
  assert.deepEqual(describeProgressMap(leader.status.progress).split('\n'), [
    '1: StateReplicate match=12 next=13',
    '2: StateReplicate match=11 next=14 paused inflight=2[full]',
    '3: StateProbe match=0 next=11 paused inactive',
    '4: StateSnapshot match=0 next=11 learner paused pendingSnap=10',
    '10: StateProbe match=0 next=11 learner paused inactive',
    '',
  ]);
  assert.equal(describeProgressMap(new Map()), '');
});

test('entries', () => {
  const entries = [
    entry(2, 11),
    changeEntry(2, 12, oneStep(addLearner(4))),
    changeEntry(2, 13, explicit(addVoter(4), remove(3))),
    changeEntry(3, 14, leaveJointChange),
  ];
  assert.equal(
    describeEntries(entries),
    '2/11 EntryNormal ""\n2/12 EntryConfChange l4\n2/13 EntryConfChangeV2 v4 r3\n3/14 EntryConfChangeV2\n',
  );
});

test('an entry with an undecodable change shows the error of the decoder', () => {
  const broken: Entry = { ...entry(2, 11), type: 'EntryConfChange', data: Uint8Array.of(0x10, 9) };
  assert.throws(
    () => decodeConfChange(broken.type, broken.data),
    (error: Error) => describeEntry(broken) === `2/11 EntryConfChange ${error.message}`,
  );
});

const quoted: [Uint8Array, string][] = [
  [bytes('größe 😀'), '"größe 😀"'],
  [bytes('"\\'), String.raw`"\"\\"`],
  [Uint8Array.of(0, 7, 8, 9, 10, 11, 12, 13, 27, 127), String.raw`"\x00\a\b\t\n\v\f\r\x1b\x7f"`],
  [Uint8Array.of(0x61, 0xc3, 0xb6, 0x0a, 0xff), String.raw`"a\xc3\xb6\n\xff"`],
];
for (const [data, text] of quoted) {
  test(`the data ${text}`, () => {
    assert.equal(describeEntry({ ...entry(1, 2), data }), `1/2 EntryNormal ${text}`);
  });
}

test('messages on one line', () => {
  const lines: [Message, string][] = [
    [createMessage('MsgHup'), 'None->None MsgHup Term:0 Log:0/0'],
    [message('MsgVote', { to: 26, index: 7, logTerm: 1, transfer: true }), '1->1a MsgVote Term:2 Log:1/7'],
    [
      message('MsgAppResp', { to: 2, reject: true, rejectHint: 4 }),
      '1->2 MsgAppResp Term:2 Log:0/0 Rejected (Hint: 4)',
    ],
    [message('MsgSnap', { to: 2, snapshot: snapshot(0, 0) }), '1->2 MsgSnap Term:2 Log:0/0'],
    [
      message('MsgStorageApply', { to: applyThread, entries: [entry(2, 6, 'a')] }),
      '1->ApplyThread MsgStorageApply Term:2 Log:0/0 Entries:[2/6 EntryNormal "a"]',
    ],
  ];
  for (const [described, line] of lines) assert.equal(describeMessage(described), line);
});

test('a message with nested parts', () => {
  const parts = { entries: [entry(2, 6), entry(2, 7, 'a')], snapshot: oneVoter };
  const responses = [message('MsgApp', { to: 2, ...parts })];
  const write = message('MsgStorageAppend', { to: appendThread, commit: 5, vote: 26, ...parts, responses });
  assert.deepEqual(describeMessage(write).split('\n'), [
    '1->AppendThread MsgStorageAppend Term:2 Log:0/0 Commit:5 Vote:26 Entries:[',
    '  2/6 EntryNormal ""',
    '  2/7 EntryNormal "a"',
    ']',
    `  Snapshot: ${oneVoterText} Responses:[`,
    '  1->2 MsgApp Term:2 Log:0/0 Entries:[',
    '    2/6 EntryNormal ""',
    '    2/7 EntryNormal "a"',
    '  ]',
    `    Snapshot: ${oneVoterText}`,
    ']',
  ]);
});

test('Readies', () => {
  assert.equal(describeReady(new TestNode().raft.ready()), '<empty Ready>');
  const ready: Ready = {
    softState: { lead: 1, role: 'StateLeader' },
    hardState: { term: 2, vote: 1, commit: 5 },
    readStates: [
      { index: 5, context: bytes('ab') },
      { index: 6, context: emptyBytes },
    ],
    entries: [entry(2, 6)],
    snapshot: oneVoter,
    committedEntries: [entry(1, 5, 'x')],
    messages: [message('MsgHeartbeat', { to: 2 })],
    mustSync: true,
  };
  assert.deepEqual(describeReady(ready).split('\n'), [
    'Ready MustSync=true:',
    'Lead:1 State:StateLeader',
    'HardState Term:2 Vote:1 Commit:5',
    'ReadStates [{5 [97 98]} {6 []}]',
    'Entries:',
    '2/6 EntryNormal ""',
    `Snapshot ${oneVoterText}`,
    'CommittedEntries:',
    '1/5 EntryNormal "x"',
    'Messages:',
    '1->2 MsgHeartbeat Term:2 Log:0/0',
    '',
  ]);
});
