import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestTime } from '../../testing/test-time.ts';
import { PartitionProgress } from '../progress.ts';
import type { PartitionOffset } from './calls.ts';
import type { CommitResult } from './commit-result.ts';
import { GroupCommits, type HeldPartition } from './commits.ts';
import { Rewinds } from './rewinds.ts';

test('a commit that is in flight during a rewind does not block later commits', async () => {
  const ref = { topic: 't', partition: 0 };
  const progress = new PartitionProgress('t', 0, 3);
  const place = { placed: Promise.resolve(), begin: -1, committed: 3, named: -1, isLeaving: false, isRefused: false };
  const held = new Map<string, HeldPartition>([['t-0', { ref, progress, ...place }]]);
  const log: string[] = [];
  const answers: (() => void)[] = [];
  const calls = {
    commit: (_: unknown, offsets: readonly PartitionOffset[]): Promise<CommitResult[]> => {
      log.push(`commit ${offsets[0]?.offset}`);
      const results = offsets.map((entry) => ({ ...entry, topicId: '', error: undefined })) as CommitResult[];
      return new Promise((resolve) => answers.push(() => resolve(results)));
    },
  };
  const member = { ref: { memberId: 'm', memberEpoch: 1 }, beat: () => undefined };
  const reader = {
    resolve: () => Promise.resolve([]),
    holdBack: () => void log.push('held back'),
    letOn: () => void log.push('let on'),
  };
  const renew = (): Promise<void> => Promise.resolve(void log.push('renewed'));
  const transacted = { ended: () => Promise.resolve() };
  const commits = new GroupCommits(calls, member, held, reader);
  const rewinds = new Rewinds({ member: { renew }, held, reader, transacted, ports: new TestTime() });

  progress.skipTo(20);
  progress.hold();
  progress.deliver(20);
  progress.settle();
  const first = commits.settled({});
  progress.moveTo(5);
  rewinds.note(progress);
  await assert.rejects(rewinds.settled({}), { code: 'INVALID_REQUEST' });
  assert.deepEqual(log, ['commit 20', 'held back']);
  progress.letGo();
  await rewinds.settled({});
  answers[0]?.();
  await first;
  void commits.settled({});
  assert.deepEqual(log.slice(2), ['renewed', 'let on', 'commit 5']);
});
