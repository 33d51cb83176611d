/**
 * A node's roles, the transitions between them, and the state that each transition resets.
 *
 * A follower responds to a leader and votes. A pre-candidate asks whether it could win, without changing its term or
 * vote. A candidate has incremented its term and voted for itself. A leader replicates. The transitions are follower ->
 * (pre-candidate ->) candidate -> leader, and from any role back to follower. A vote is cleared when the term changes,
 * and only then.
 *
 * This file logs each transition, and callers log the reason for it.
 */
import { assert, type LogIndex, type Term } from '@fleetmq/shared';
import type { RaftCore } from './core.ts';
import { hex } from './logger.ts';
import { emptyBytes, type NodeId, noIndex, noNode, shift } from './messages.ts';
import { Progress } from './progress.ts';
import { appendEntries } from './proposals.ts';
import { ReadQueue } from './read-queue.ts';
import { progressOf } from './replication.ts';

export function becomeFollower(core: RaftCore, term: Term, lead: NodeId): void {
  reset(core, term);
  core.lead = lead;
  core.role = 'StateFollower';
  core.config.logger.info(`${hex(core.id)} became follower at term ${core.term}`);
}

export function becomePreCandidate(core: RaftCore): void {
  assert(core.role !== 'StateLeader', 'invalid transition [leader -> pre-candidate]');
  core.tracker.resetVotes();
  core.lead = noNode;
  core.role = 'StatePreCandidate';
  core.config.logger.info(`${hex(core.id)} became pre-candidate at term ${core.term}`);
}

export function becomeCandidate(core: RaftCore): void {
  assert(core.role !== 'StateLeader', 'invalid transition [leader -> candidate]');
  reset(core, (core.term + 1) as Term);
  core.vote = core.id;
  core.role = 'StateCandidate';
  core.config.logger.info(`${hex(core.id)} became candidate at term ${core.term}`);
}

export function becomeLeader(core: RaftCore): void {
  assert(core.role !== 'StateFollower', 'invalid transition [follower -> leader]');
  reset(core, core.term);
  core.lead = core.id;
  core.role = 'StateLeader';
  const own = progressOf(core, core.id);
  own.becomeReplicate();
  own.recentActive = true;
  // Finding an unapplied configuration change would require a log scan, so assume that there is one until the whole log
  // has been applied.
  core.pendingConfIndex = core.log.lastIndex();
  const isAppended = appendEntries(core, [{ type: 'EntryNormal', data: emptyBytes }]);
  assert(isAppended, 'empty entry was dropped');
  core.config.logger.info(`${hex(core.id)} became leader at term ${core.term}`);
}

/** Resets all state that belongs to one role in one term. */
function reset(core: RaftCore, term: Term): void {
  assert(term >= core.term, `the term would decrease from ${core.term} to ${term}`);
  if (core.term !== term) {
    core.term = term;
    core.vote = noNode;
  }
  core.lead = noNode;
  core.electionElapsed = 0;
  core.heartbeatElapsed = 0;
  core.leadTransferee = noNode;
  core.pendingConfIndex = noIndex;
  core.uncommittedBytes = 0;
  core.reads = new ReadQueue();
  drawElectionTimeout(core);
  core.tracker.resetVotes();
  resetProgress(core);
}

function resetProgress(core: RaftCore): void {
  const last = core.log.lastIndex();
  const { maxInflightMsgs, maxInflightBytes } = core.config;
  core.tracker.replaceProgress((id, isLearner) => {
    const match: LogIndex = id === core.id ? last : noIndex;
    return new Progress({
      match,
      next: shift(last, 1),
      isLearner,
      recentActive: false,
      maxInflightMsgs,
      maxInflightBytes,
    });
  });
}

function drawElectionTimeout(core: RaftCore): void {
  const { electionTicks, random } = core.config;
  core.randomizedElectionTimeout = electionTicks + Math.floor(random() * electionTicks);
}
