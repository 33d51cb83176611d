/** Mutants of Raft log replication and reads: commitment, conflicts and read confirmation. */

import { Configuration, Follower, Leader, LeaderReads, Log, noIndex } from '@fleetmq/raft';
import type { LogIndex } from '@fleetmq/shared';
import { type Mutant, method, patch, together } from './mutant.ts';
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
      method(Leader.prototype, 'quorumIndex').withAnswer((_, { replicator }) => {
        const voters = [...replicator.report().values()].filter(({ isLearner }) => !isLearner);
        const highestFirst = voters.map(({ match }) => match).sort((left, right) => right - left);
        return highestFirst[Math.max(0, Math.floor(voters.length / 2) - 1)] as LogIndex;
      }),
  },
  {
    name: 'old-terms-committed',
    about: 'a leader commits entries of earlier terms by counting',
    caughtBy: 'a leader commits by counting entries of its own term alone',
    script: inheritUncommittedEntry,
    apply: () => patch(Leader.prototype, 'isOfOwnTerm', () => () => true),
  },
  {
    name: 'follower-commits-all',
    about: 'a follower applies what it has, committed or not',
    caughtBy: 'committed is durable on a majority',
    apply: () => method(Log.prototype, 'raiseCommit').withArguments((_, log) => [log.lastIndex]),
  },
  {
    name: 'conflict-kept',
    about: 'entries that conflict with the leader stay in the log',
    caughtBy: 'the same command at the same index',
    script: returnWithShorterConflict,
    apply: () =>
      method(Log.prototype, 'merge').withArguments(([entries], log) => [
        entries.filter(({ index }) => index > log.lastIndex),
      ]),
  },
  {
    name: 'read-without-quorum',
    about: 'reads are served without a round of heartbeats',
    caughtBy: 'a read is confirmed by a majority of its term',
    fixed: { faults: ['pause-leader', 'isolate-leader'] },
    apply: () => patch(Configuration.prototype, 'isSoleVoter', () => () => true),
  },
  {
    name: 'read-confirmed-by-one',
    about: 'reads are served when any one node has confirmed them',
    caughtBy: 'a read is confirmed by a majority of its term',
    fixed: { controllers: 5 },
    script: readFromDeposedLeader,
    apply: () => patch(LeaderReads.prototype, 'confirmedSequence', () => () => Number.POSITIVE_INFINITY),
  },
  {
    name: 'previous-not-compared',
    about: 'a follower accepts entries without checking the term of the preceding one',
    caughtBy: 'the same command at the same index',
    fixed: { electionMs: 2_000 },
    script: returnAfterTwoElections,
    apply: skipPreviousTerm,
  },
  {
    name: 'asks-from-the-beginning',
    about: 'a follower requests entries that it has already compacted',
    caughtBy: 'a follower never requests compacted entries',
    apply: () => patch(Log.prototype, 'lastPossibleMatch', () => () => noIndex),
  },
];

/** The first entry that a follower looks for in its log, when it gets an append, is the preceding one. */
function skipPreviousTerm(): () => void {
  let isPrevious = false;
  return together(
    patch(Follower.prototype, 'follow', (real) => {
      return function follow(this: Follower, message) {
        isPrevious = message.type === 'MsgApp';
        Reflect.apply(real, this, [message]);
        isPrevious = false;
      };
    }),
    method(Log.prototype, 'has').withArguments(([{ index, term }], log) => {
      const expected = isPrevious ? (log.termAt(index) ?? term) : term;
      isPrevious = false;
      return [{ index, term: expected }];
    }),
  );
}
