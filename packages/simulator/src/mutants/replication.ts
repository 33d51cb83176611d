/** Mutants of Raft log replication and reads: commitment, conflicts and read confirmation. */

import { noIndex, noTerm } from '@fleetmq/raft';
import { RaftLog, ReadQueue, Tracker, Unstable } from '@fleetmq/raft/sim';
import type { LogIndex } from '@fleetmq/shared';
import { type Mutant, method, patch, twist } from './mutant.ts';
import {
  inheritUncommittedEntry,
  readFromDeposedLeader,
  returnAfterTwoElections,
  returnWithShorterConflict,
} from './scripts/raft.ts';

export const replicationMutants: readonly Mutant[] = [
  {
    name: 'commit-by-one-less',
    about: 'an entry counts as committed with one acknowledgment less than a majority',
    caughtBy: 'committed is durable on a majority',
    apply: () =>
      patch(
        Tracker.prototype,
        'committed',
        () =>
          function committed(this: Tracker) {
            const matches = [...this.config.voters.incoming].map((id) => this.progress.get(id)?.match ?? 0);
            matches.sort((left, right) => right - left);
            return matches[Math.max(0, Math.floor(matches.length / 2) - 1)] as LogIndex;
          },
      ),
  },
  {
    name: 'old-terms-committed',
    about: 'a leader commits entries of earlier terms by counting',
    caughtBy: 'a leader commits by counting entries of its own term alone',
    script: inheritUncommittedEntry,
    apply: () =>
      method(RaftLog.prototype, 'maybeCommit').withArguments(([{ index, term }], log) => [
        { index, term: log.term(index) ?? term },
      ]),
  },
  {
    name: 'follower-commits-all',
    about: 'a follower applies what it has, committed or not',
    caughtBy: 'committed is durable on a majority',
    apply: () => method(RaftLog.prototype, 'commitTo').withArguments((_, log) => [log.lastIndex()]),
  },
  {
    name: 'conflict-kept',
    about: 'entries that conflict with the leader stay in the log',
    caughtBy: 'the same command at the same index',
    script: returnWithShorterConflict,
    apply: () =>
      patch(
        Unstable.prototype,
        'truncateAndAppend',
        (real) =>
          function truncateAndAppend(this: Unstable, entries) {
            const end = this.offset + this.length;
            const fresh = entries.filter(({ index }) => index >= end);
            const kept = fresh.length === 0 && entries.length > 0 && this.length > 0 ? [] : fresh;
            const first = kept[0] ?? (this.length === 0 ? entries[0] : undefined);
            if (first !== undefined) real.call(this as never, (kept.length > 0 ? kept : entries) as never);
          },
      ),
  },
  {
    name: 'read-without-quorum',
    about: 'reads are served without a round of heartbeats',
    caughtBy: 'a read is confirmed by a majority of its term',
    fixed: { faults: ['pause-leader', 'isolate-leader'] },
    twists: twist(() => ({ raftOptions: { readOnlyOption: 'lease-based' } })),
  },
  {
    name: 'read-confirmed-by-one',
    about: 'reads are served when any one node has confirmed them',
    caughtBy: 'a read is confirmed by a majority of its term',
    fixed: { controllers: 5 },
    script: readFromDeposedLeader,
    apply: () =>
      patch(
        ReadQueue.prototype,
        'takeConfirmed',
        (real) =>
          function takeConfirmed(this: ReadQueue, voters) {
            for (const id of voters.incoming) {
              const alone = { incoming: new Set([id]), outgoing: new Set<number>() };
              const taken = real.call(this as never, alone as never) as ReturnType<ReadQueue['takeConfirmed']>;
              if (taken.length > 0) return taken;
            }
            return [];
          },
      ),
  },
  {
    name: 'previous-not-compared',
    about: 'a follower accepts entries without checking the term of the preceding one',
    caughtBy: 'the same command at the same index',
    fixed: { electionMs: 2_000 },
    script: returnAfterTwoElections,
    apply: () =>
      method(RaftLog.prototype, 'maybeAppend').withArguments(([{ previous, entries }, commit], log) => {
        const term = log.term(previous.index) ?? previous.term;
        return [{ previous: { ...previous, term }, entries }, commit];
      }),
  },
  {
    name: 'asks-from-the-beginning',
    about: 'a follower requests entries that it has already compacted',
    caughtBy: 'a follower never requests compacted entries',
    apply: () => patch(RaftLog.prototype, 'findConflictByTerm', () => () => ({ index: noIndex, term: noTerm })),
  },
];
