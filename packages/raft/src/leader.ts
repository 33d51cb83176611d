/**
 * How a leader handles messages of its own term. It accepts proposals and reads, and learns from its followers'
 * responses what is committed, where their logs diverge and which of them are active. It never commits an entry from an
 * earlier term by counting replicas, and it counts itself only after its own durable acknowledgment.
 */
import type { DomainError } from '@fleetmq/shared';
import type { RaftCore } from './core.ts';
import { hex } from './logger.ts';
import { describeProgress } from './membership/describe-config.ts';
import { type Message, type NodeId, noIndex, noNode } from './messages.ts';
import type { Progress } from './progress.ts';
import { proposeOnLeader } from './proposals.ts';
import { readOnLeader, releaseConfirmedReads, releaseEarlyReads } from './reads.ts';
import { broadcastAppend, broadcastHeartbeat, maybeCommit, maybeSendAppend, sendAppend } from './replication.ts';
import { becomeFollower } from './roles.ts';
import { continueTransfer, startTransfer } from './transfer.ts';

export function stepLeader(core: RaftCore, message: Message): DomainError | undefined {
  switch (message.type) {
    case 'MsgBeat':
      broadcastHeartbeat(core);
      return undefined;
    case 'MsgCheckQuorum':
      checkQuorum(core);
      return undefined;
    case 'MsgProp':
      return proposeOnLeader(core, message.entries);
    case 'MsgReadIndex':
      return readOnLeader(core, message);
    case 'MsgForgetLeader':
      return undefined;
    default:
      stepMember(core, message);
      return undefined;
  }
}

/** Handles the messages that are meaningful only if their sender is a member. */
function stepMember(core: RaftCore, message: Message): void {
  const { from } = message;
  const progress = core.tracker.progress.get(from);
  if (progress === undefined) {
    core.config.logger.debug(`${hex(core.id)} no progress available for ${hex(from)}`);
    return;
  }
  switch (message.type) {
    case 'MsgAppResp':
      progress.recentActive = true;
      if (message.reject) handleRejection(core, message, progress);
      else handleAcknowledgement(core, message, progress);
      break;
    case 'MsgHeartbeatResp':
      handleHeartbeatAnswer(core, message, progress);
      break;
    case 'MsgSnapStatus':
      handleSnapshotStatus(core, message, progress);
      break;
    case 'MsgUnreachable':
      handleUnreachable(core, from, progress);
      break;
    case 'MsgTransferLeader':
      startTransfer(core, from, progress);
      break;
    default:
      break;
  }
}

function checkQuorum(core: RaftCore): void {
  if (!core.tracker.isQuorumActive()) {
    core.config.logger.warn(`${hex(core.id)} stepped down to follower since quorum is not active`);
    becomeFollower(core, core.term, noNode);
  }
  for (const [id, progress] of core.tracker.progress) if (id !== core.id) progress.recentActive = false;
}

/**
 * Handles a rejected append. The hint says that the logs can match only at `rejectHint` or earlier, and that the
 * follower's entry there has term `logTerm`. Terms never decrease along a log, so the leader's entries with a higher
 * term cannot match and are skipped. This takes at most one probe per term.
 */
function handleRejection(core: RaftCore, message: Message, progress: Progress): void {
  const { logger } = core.config;
  const { from, index, rejectHint, logTerm } = message;
  logger.debug(
    `${hex(core.id)} received MsgAppResp(rejected, hint: (index ${rejectHint}, term ${logTerm})) from ${hex(from)} for index ${index}`,
  );
  const next = logTerm > 0 ? core.log.findConflictByTerm(rejectHint, logTerm).index : rejectHint;
  if (!progress.maybeDecrease(index, next)) return;
  logger.debug(`${hex(core.id)} decreased progress of ${hex(from)} to [${describeProgress(progress)}]`);
  if (progress.state === 'StateReplicate') progress.becomeProbe();
  sendAppend(core, from);
}

function handleAcknowledgement(core: RaftCore, message: Message, progress: Progress): void {
  const { from, index } = message;
  // A response that does not advance `match` can still end probing, because it shows that the follower is reachable.
  if (!progress.maybeUpdate(index) && !(progress.match === index && progress.state === 'StateProbe')) return;
  resumeReplication(core, from, index, progress);
  if (maybeCommit(core)) {
    releaseEarlyReads(core);
    broadcastAppend(core);
  } else if (from !== core.id && progress.canBumpCommit(core.log.committed)) {
    // A heartbeat would also deliver the commit index, but later.
    sendAppend(core, from);
  }
  if (from !== core.id) {
    // The in-flight window may now have capacity for several messages.
    while (maybeSendAppend(core, from, false));
  }
  continueTransfer(core, from, progress);
}

function resumeReplication(core: RaftCore, from: NodeId, index: number, progress: Progress): void {
  if (progress.state === 'StateProbe') {
    progress.becomeReplicate();
  } else if (progress.state === 'StateReplicate') {
    progress.inflights.freeUpTo(index);
  } else if (progress.match + 1 >= core.log.firstIndex()) {
    // Whichever snapshot the follower installed, it can now catch up from the log.
    core.config.logger.debug(
      `${hex(core.id)} recovered from needing snapshot, resumed sending replication messages to ${hex(from)} [${describeProgress(progress)}]`,
    );
    progress.becomeProbe();
    progress.becomeReplicate();
  }
}

function handleHeartbeatAnswer(core: RaftCore, message: Message, progress: Progress): void {
  progress.recentActive = true;
  progress.appendsPaused = false;
  // A follower in StateProbe gets an append even if it is up to date, because only an append response ends probing.
  if (progress.match < core.log.lastIndex() || progress.state === 'StateProbe') sendAppend(core, message.from);
  if (message.readSequence === 0) return;
  core.reads.acknowledge(message.from, message.readSequence);
  releaseConfirmedReads(core);
}

function handleSnapshotStatus(core: RaftCore, message: Message, progress: Progress): void {
  if (progress.state !== 'StateSnapshot') return;
  // After a failure, probing must resume after `match`, not after a snapshot that never arrived.
  if (message.reject) progress.pendingSnapshot = noIndex;
  progress.becomeProbe();
  const outcome = message.reject ? 'failed' : 'succeeded';
  core.config.logger.debug(
    `${hex(core.id)} snapshot ${outcome}, resumed sending replication messages to ${hex(message.from)} [${describeProgress(progress)}]`,
  );
  // After a success, wait for the follower's own response. After a failure, wait for a heartbeat before retrying.
  progress.appendsPaused = true;
}

function handleUnreachable(core: RaftCore, from: NodeId, progress: Progress): void {
  // Any pipelined appends have probably been lost.
  if (progress.state === 'StateReplicate') progress.becomeProbe();
  core.config.logger.debug(
    `${hex(core.id)} failed to send message to ${hex(from)} because it is unreachable [${describeProgress(progress)}]`,
  );
}
