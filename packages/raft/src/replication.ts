/**
 * What a leader sends to its followers: appends, heartbeats, and snapshots when the log no longer reaches back far
 * enough. It follows the flow control in progress.ts and makes no commit decisions.
 *
 * Sources: dissertation, sections 3.5, 5 and 10.2.1; etcd's maybeSendAppend.
 */
import { assert } from '@fleetmq/shared';
import type { RaftCore } from './core.ts';
import { payloadSize } from './entry-size.ts';
import { hex } from './logger.ts';
import { describeProgress } from './membership/describe-config.ts';
import { isEmptySnapshot, isMember, lowerIndex, type NodeId, shift } from './messages.ts';
import type { Progress } from './progress.ts';
import { send } from './send.ts';

/** Sends an append. If there are no new entries, it sends an empty one, which still carries the commit index. */
export function sendAppend(core: RaftCore, to: NodeId): void {
  maybeSendAppend(core, to, true);
}

/** Returns true if a message was sent. An append without entries is sent only if `sendIfEmpty` is set. */
export function maybeSendAppend(core: RaftCore, to: NodeId, sendIfEmpty: boolean): boolean {
  const progress = progressOf(core, to);
  if (progress.isPaused) return false;
  const previousIndex = shift(progress.next, -1);
  const previousTerm = core.log.term(previousIndex);
  if (previousTerm === undefined) return maybeSendSnapshot(core, to, progress);

  // While the window is full, only empty appends are sent. If all the in-flight appends were lost, the response to an
  // empty one clears the window.
  const mayCarryEntries = progress.state !== 'StateReplicate' || !progress.inflights.isFull;
  const entries = mayCarryEntries ? core.log.entries(progress.next, core.config.maxSizePerMsg) : [];
  if (entries === undefined) return maybeSendSnapshot(core, to, progress);
  if (entries.length === 0 && !sendIfEmpty) return false;

  const commit = core.log.committed;
  send(core, 'MsgApp', { to, index: previousIndex, logTerm: previousTerm, entries, commit });
  progress.sentEntries(entries.length, payloadSize(entries));
  progress.sentCommit(commit);
  return true;
}

function maybeSendSnapshot(core: RaftCore, to: NodeId, progress: Progress): boolean {
  const { logger } = core.config;
  if (!progress.recentActive) {
    logger.debug(`ignore sending snapshot to ${hex(to)} since it is not recently active`);
    return false;
  }
  const snapshot = core.log.snapshot();
  // A member would reject a snapshot taken before it was added, and then wait forever for another. Such a snapshot
  // might also contain an earlier member with the same ID, whose removal the new member would apply to itself.
  if (snapshot === undefined || !isMember(snapshot.confState, to) || snapshot.index < (core.addedAt.get(to) ?? 0)) {
    logger.debug(`${hex(core.id)} failed to send snapshot to ${hex(to)} because snapshot is temporarily unavailable`);
    return false;
  }
  assert(!isEmptySnapshot(snapshot), 'need non-empty snapshot');
  logger.debug(
    `${hex(core.id)} [firstindex: ${core.log.firstIndex()}, commit: ${core.log.committed}] sent snapshot[index: ${snapshot.index}, term: ${snapshot.term}] to ${hex(to)} [${describeProgress(progress)}]`,
  );
  progress.becomeSnapshot(snapshot.index);
  logger.debug(`${hex(core.id)} paused sending replication messages to ${hex(to)} [${describeProgress(progress)}]`);
  send(core, 'MsgSnap', { to, snapshot });
  return true;
}

export function broadcastAppend(core: RaftCore): void {
  for (const id of core.tracker.progress.keys()) if (id !== core.id) sendAppend(core, id);
}

/** Each heartbeat carries the sequence number of the newest pending read. */
export function broadcastHeartbeat(core: RaftCore): void {
  const readSequence = core.reads.sequence;
  for (const [to, progress] of core.tracker.progress) {
    if (to === core.id) continue;
    // The commit index must not exceed `match`, because the follower's log may differ after that index.
    const commit = lowerIndex(progress.match, core.log.committed);
    send(core, 'MsgHeartbeat', { to, commit, readSequence });
    progress.sentCommit(commit);
  }
}

/** Commits the highest index that a quorum has, if its entry is from this term. Returns true if the index advanced. */
export function maybeCommit(core: RaftCore): boolean {
  return core.log.maybeCommit({ index: core.tracker.committed(), term: core.term });
}

export function progressOf(core: RaftCore, id: NodeId): Progress {
  const progress = core.tracker.progress.get(id);
  assert(progress !== undefined, `${hex(id)} is not a member`);
  return progress;
}
