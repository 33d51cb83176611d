/**
 * Advances logical time by one tick per call. The host chooses the length of a tick. Followers and candidates count
 * toward an election, and leaders toward heartbeats and the quorum check.
 */
import type { RaftCore } from './core.ts';
import { isPromotable } from './core.ts';
import { createMessage, noNode } from './messages.ts';
import { step } from './step.ts';

export function tick(core: RaftCore): void {
  if (core.role === 'StateLeader') tickLeader(core);
  else tickElection(core);
}

function tickElection(core: RaftCore): void {
  core.electionElapsed++;
  if (core.electionElapsed < core.randomizedElectionTimeout) return;
  core.electionElapsed = 0;
  if (isPromotable(core)) step(core, createMessage('MsgHup', { from: core.id }));
  // A node that cannot campaign still forgets a silent leader, so that clients that it would redirect to that leader,
  // or that are waiting for updates from it, look elsewhere.
  else core.lead = noNode;
}

function tickLeader(core: RaftCore): void {
  const { electionTicks, heartbeatTicks, checkQuorum } = core.config;
  core.heartbeatElapsed++;
  core.electionElapsed++;
  core.transferElapsed++;
  // Abandon a transfer that has not succeeded by now, and accept proposals again.
  if (core.transferElapsed >= electionTicks) core.leadTransferee = noNode;
  if (core.electionElapsed >= electionTicks) {
    core.electionElapsed = 0;
    if (checkQuorum) step(core, createMessage('MsgCheckQuorum', { from: core.id }));
  }
  if (core.role !== 'StateLeader' || core.heartbeatElapsed < heartbeatTicks) return;
  core.heartbeatElapsed = 0;
  step(core, createMessage('MsgBeat', { from: core.id }));
}
