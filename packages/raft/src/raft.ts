/**
 * The host's interface to a Raft node: calls go in, and a Ready comes out. It has no promises, timers or I/O, and takes
 * one call at a time.
 *
 * A node starts from the contents of its storage. To bootstrap a cluster, give each initial voter's storage the same
 * snapshot (an index above 0, the configuration and the state). A node that joins later starts with empty storage and
 * learns its configuration from the leader's snapshot or log.
 *
 * Calls that can be rejected return a DomainError instead of throwing. An AssertionFailure means a bug or lost data,
 * and the node must not be used again.
 *
 * Sources: D. Ongaro's dissertation (2014); the shape and behavior of etcd's RawNode.
 */
import { assert, type DomainError, type LogIndex } from '@fleetmq/shared';
import { type RaftOptions, resolveConfig } from './config.ts';
import { createCore, type RaftCore } from './core.ts';
import { hex } from './logger.ts';
import type { ConfChange } from './membership/conf-change.ts';
import { applyConfChange, restoreMembership } from './membership/membership.ts';
import { type ConfState, createMessage, isEmptyHardState, type Message, type NodeId, noNode } from './messages.ts';
import { createConfChangeProposal, createProposal } from './proposals.ts';
import { jointVoters } from './quorum.ts';
import { createReadyState, hasReady, type Ready, type ReadyState, takeReady } from './ready.ts';
import { becomeFollower } from './roles.ts';
import { type RaftStatus, type RaftSummary, statusOf, summaryOf } from './status.ts';
import { step } from './step.ts';
import { tick } from './tick.ts';
import { refusalOf } from './validate-message.ts';

export type SnapshotOutcome = 'finished' | 'failed';

export class Raft {
  readonly #core: RaftCore;
  readonly #ready: ReadyState;

  /** Throws INVALID_CONFIG if an option is out of range, or INVALID_REQUEST if the stored configuration is invalid. */
  constructor(options: RaftOptions) {
    const config = resolveConfig(options);
    const core = createCore(config);
    const { hardState, confState } = config.storage.initialState();
    const { index, term } = core.log.lastEntryId();
    restoreMembership(core, confState);
    if (!isEmptyHardState(hardState)) {
      core.log.loadCommit(hardState.commit, core.id);
      core.term = hardState.term;
      core.vote = hardState.vote;
    }
    if (config.applied > 0) {
      // Applied entries were committed, even if the commit index did not reach the disk in time.
      core.log.commitTo(config.applied as LogIndex);
      core.log.appliedTo(config.applied as LogIndex, 0);
    }
    core.configIndex = core.log.applied;
    becomeFollower(core, core.term, noNode);
    const peers = jointVoters(core.tracker.config.voters).map(hex).join(',');
    config.logger.info(
      `newRaft ${hex(core.id)} [peers: [${peers}], term: ${core.term}, commit: ${core.log.committed}, applied: ${core.log.applied}, lastindex: ${index}, lastterm: ${term}]`,
    );
    this.#core = core;
    this.#ready = createReadyState(core);
  }

  get id(): NodeId {
    return this.#core.id;
  }

  /** Advances logical time by one tick. */
  tick(): void {
    tick(this.#core);
  }

  /** Starts an election now. */
  campaign(): void {
    step(this.#core, createMessage('MsgHup'));
  }

  /**
   * Processes a message from another node or a response from a storage queue. Returns INVALID_REQUEST for a malformed
   * message, a local message type or a response from a non-member. Returns PROPOSAL_DROPPED, LIMIT_EXCEEDED or
   * NOT_AVAILABLE for a forwarded request that will get no response.
   */
  step(message: Message): DomainError | undefined {
    return refusalOf(this.#core, message) ?? step(this.#core, message);
  }

  /**
   * Proposes appending `data` to the log. The proposal has succeeded only once its entry is committed. Returns
   * PROPOSAL_DROPPED if it is rejected immediately.
   */
  propose(data: Uint8Array): DomainError | undefined {
    const entries = [createProposal({ type: 'EntryNormal', data })];
    return step(this.#core, createMessage('MsgProp', { from: this.#core.id, entries }));
  }

  /**
   * Like `propose`. A change that is invalid for the active configuration, or is proposed while another is pending,
   * becomes an empty entry.
   */
  proposeConfChange(change: ConfChange): DomainError | undefined {
    return step(this.#core, createMessage('MsgProp', { entries: [createConfChangeProposal(change)] }));
  }

  /**
   * The host must call this for each committed configuration change, when it applies the entry at `index`. To reject a
   * change, it applies it with node IDs of 0. Returns the new configuration, for use in snapshots.
   *
   * Returns undefined if a snapshot that includes this change is being installed, which happens only with async storage
   * writes. The host must then apply no further entries until the snapshot is installed, and skip those that it covers.
   */
  applyConfChange(change: ConfChange, index: LogIndex): ConfState | undefined {
    return applyConfChange(this.#core, change, index);
  }

  /**
   * Requests an index at which a linearizable read may be served. The result arrives as a ReadState with the same
   * `context`. It may never arrive if the leader or the term changes, in which case the caller must retry. Returns
   * NOT_AVAILABLE if no leader is known, or LIMIT_EXCEEDED if too many reads are pending.
   */
  readIndex(context: Uint8Array): DomainError | undefined {
    return step(this.#core, createMessage('MsgReadIndex', { context }));
  }

  /** Asks the leader to transfer leadership to this voter. The attempt is abandoned after one election timeout. */
  transferLeader(target: NodeId): void {
    step(this.#core, createMessage('MsgTransferLeader', { from: target }));
  }

  /** Makes a follower forget its leader without waiting for a timeout, so that it can vote despite check-quorum. */
  forgetLeader(): void {
    step(this.#core, createMessage('MsgForgetLeader'));
  }

  /** Reports that the last message to this member was not delivered. */
  reportUnreachable(id: NodeId): void {
    step(this.#core, createMessage('MsgUnreachable', { from: id }));
  }

  /** Reports the outcome of sending a MsgSnap to this member. */
  reportSnapshot(id: NodeId, outcome: SnapshotOutcome): void {
    step(this.#core, createMessage('MsgSnapStatus', { from: id, reject: outcome === 'failed' }));
  }

  hasReady(): boolean {
    return hasReady(this.#core, this.#ready);
  }

  /** Returns all outstanding work. ready.ts describes the order in which it must be done. */
  ready(): Ready {
    assert(this.#ready.stepsOnAdvance.length === 0, 'two accepted Ready structs without call to Advance');
    return takeReady(this.#core, this.#ready);
  }

  /** Reports that the last Ready is done. With async storage writes, the storage responses replace this call. */
  advance(): void {
    assert(!this.#core.config.asyncStorageWrites, 'advance must not be called when using asyncStorageWrites');
    const steps = this.#ready.stepsOnAdvance;
    this.#ready.stepsOnAdvance = [];
    for (const message of steps) step(this.#core, message);
  }

  /** Returns the full status. It copies each member's progress, so it is meant for occasional calls. */
  status(): RaftStatus {
    return statusOf(this.#core);
  }

  /** Returns the part of the status that is cheap enough for frequent calls. */
  summary(): RaftSummary {
    return summaryOf(this.#core);
  }

  /** Overrides the randomized election timeout, in ticks, until the role changes. This is for tests. */
  setRandomizedElectionTimeout(ticks: number): void {
    this.#core.randomizedElectionTimeout = ticks;
  }
}
