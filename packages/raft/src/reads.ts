/**
 * Serves ReadIndex requests on a leader, which read-queue.ts holds while they wait. A read never completes before an
 * entry of the current term is committed, because until then the commit index may lag what an earlier leader
 * acknowledged (section 6.4).
 */

import { DomainError, type LogIndex } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared/internal';
import { hasCommittedInTerm, type RaftCore } from './core.ts';
import { hex } from './logger.ts';
import { emptyBytes, type Message, noNode } from './messages.ts';
import { broadcastHeartbeat } from './replication.ts';
import { send } from './send.ts';

/** Handles a read on a leader. If an error is returned, the read was rejected and will get no response. */
export function readOnLeader(core: RaftCore, request: Message): DomainError | undefined {
  const { logger, maxPendingReads } = core.config;
  const waiting = core.reads.length + core.readStates.length;
  if (waiting >= maxPendingReads) {
    logger.warn(`${hex(core.id)} has ${waiting} pending reads; dropping index reading msg`);
    return new LimitExceeded(`${waiting} reads are already pending; the limit is ${maxPendingReads}`);
  }
  if (hasCommittedInTerm(core)) confirmOrAnswer(core, request);
  else core.reads.addEarly(request);
  return undefined;
}

/** Rejects a read because no leader is known. */
export function dropRead(core: RaftCore): DomainError {
  core.config.logger.info(`${hex(core.id)} no leader at term ${core.term}; dropping index reading msg`);
  return new DomainError('NOT_AVAILABLE', `no leader is known at term ${core.term}`);
}

/** Called when the commit index advances. Resumes the reads that arrived before the term's first commit. */
export function releaseEarlyReads(core: RaftCore): void {
  if (!hasCommittedInTerm(core)) return;
  for (const request of core.reads.takeEarly()) confirmOrAnswer(core, request);
}

/** Called when a confirmation arrives or the set of voters changes. */
export function releaseConfirmedReads(core: RaftCore): void {
  for (const { request, index } of core.reads.takeConfirmed(core.tracker.config.voters)) {
    answer(core, request, index);
  }
}

function confirmOrAnswer(core: RaftCore, request: Message): void {
  const { committed } = core.log;
  if (core.tracker.isOnlyVoter(core.id) || core.config.readOnlyOption === 'lease-based') {
    answer(core, request, committed);
    return;
  }
  core.reads.add(request, committed);
  core.reads.acknowledge(core.id, core.reads.sequence);
  broadcastHeartbeat(core);
}

function answer(core: RaftCore, request: Message, index: LogIndex): void {
  const context = request.context ?? emptyBytes;
  if (request.from === noNode || request.from === core.id) core.readStates.push({ index, context });
  else send(core, 'MsgReadIndexResp', { to: request.from, index, context });
}
