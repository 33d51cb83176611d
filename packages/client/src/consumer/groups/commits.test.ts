import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PartitionProgress } from '../progress.ts';
import type { PartitionOffset } from './calls.ts';
import { GroupCommits, type HeldPartition } from './commits.ts';

/** Creates a partition that is read from `start` and processed up to `settled`. */
function holdAt(start: number, settled: number, topicId: string): HeldPartition {
  const progress = new PartitionProgress('t', 0, start, undefined, topicId);
  progress.skipTo(settled);
  progress.deliver(settled);
  progress.settle();
  const ref = { topic: 't', partition: 0 };
  const state = { begin: -1, committed: start, named: -1, isLeaving: false, isRefused: false };
  return { ref, progress, placed: Promise.resolve(), ...state };
}

function commitsOf(held: Map<string, HeldPartition>): { readonly commits: GroupCommits; readonly sent: string[] } {
  const sent: string[] = [];
  const calls = {
    commit: async (_: unknown, offsets: readonly PartitionOffset[]) => {
      sent.push(...offsets.map(({ offset, topicId }) => `${topicId}:${offset}`));
      return offsets.map((each) => ({ ...each, topicId: '', offset: undefined, error: undefined }));
    },
  };
  const member = { ref: { memberId: 'm', memberEpoch: 1 }, beat: () => undefined };
  return { commits: new GroupCommits(calls, member, held, { resolve: () => Promise.reject(new Error('no')) }), sent };
}

test('does not commit progress from an earlier assignment of a partition under the next one', async () => {
  const held = new Map<string, HeldPartition>();
  const { commits, sent } = commitsOf(held);
  const before = holdAt(0, 50, 'old');
  held.set('t-0', before);
  await commits.settled({}, [before]);
  assert.deepEqual(sent, ['old:50']);

  before.progress?.skipTo(60);
  before.progress?.deliver(60);
  before.progress?.settle();
  held.set('t-0', holdAt(500, 500, 'new'));
  await commits.settled({}, [before]);
  held.clear();
  await commits.settled({}, [before]);
  assert.deepEqual(sent, ['old:50']);
});

test('in manual mode, auto-commits only the offsets without records that follow the last commit', async () => {
  const entry = holdAt(20, 20, 'id');
  const { commits, sent } = commitsOf(new Map([['t-0', entry]]));
  const progress = entry.progress as PartitionProgress;
  const pass = (offset: number, handed: number): void => {
    progress.skipTo(offset);
    progress.deliver(offset, handed);
  };
  await commits.withoutRecords({});
  pass(22, 0);
  await commits.withoutRecords({});
  assert.deepEqual(sent, ['id:22']);
  pass(30, 25);
  await commits.withoutRecords({});
  progress.moveTo(40);
  await commits.withoutRecords({});
  assert.deepEqual(sent, ['id:22'], 'neither records that were handed over nor those that a seek leaves out');
});
