/** The calls of a Raft node, which packages/raft/README.md specifies. */
import { DomainError, type LogIndex } from '@fleetmq/shared';
import { Handover } from './host/handover.ts';
import type { Ready } from './host/ready.ts';
import type { ConfChange } from './membership/conf-change.ts';
import { faultIn } from './message-checks.ts';
import { NodeState } from './node-state.ts';
import { type RaftOptions, resolveConfig } from './options.ts';
import { Protocol } from './protocol.ts';
import type { Proposal } from './roles/proposal-gate.ts';
import type { RaftStatus, RaftSummary } from './status.ts';
import { type NodeId, noIndex, noNode } from './values/ids.ts';
import type { Message } from './values/message.ts';
import type { ConfState } from './values/state.ts';

type SnapshotOutcome = 'finished' | 'failed';

/** A Raft node: calls go in, and a Ready comes out. It has no promises, timers or I/O, and takes one call at a time. */
export class Raft {
  readonly #node: NodeState;
  readonly #protocol: Protocol;
  readonly #handover: Handover;

  /** Throws INVALID_CONFIG if an option is out of range, or INVALID_REQUEST if the stored configuration is invalid. */
  constructor(options: RaftOptions) {
    this.#node = new NodeState(resolveConfig(options));
    this.#protocol = new Protocol(this.#node);
    this.#handover = new Handover(this.#node, this.#protocol);
  }

  get id(): NodeId {
    return this.#node.id;
  }

  /** The node has no clock, and measures every timeout in calls of this method. */
  tick(): void {
    this.#protocol.tick();
  }

  /** Starts an election without waiting for a timeout. */
  campaign(): void {
    this.#protocol.campaign();
  }

  /**
   * Processes a message from another node or a response from a storage queue. Returns INVALID_REQUEST for a malformed
   * message, a local message type or a response from a non-member.
   */
  step(message: Message): DomainError | undefined {
    const fault = faultIn(message, this.#node.configuration);
    if (fault !== undefined)
      return new DomainError('INVALID_REQUEST', `the Raft message from node ${message.from} is invalid: ${fault}`);
    this.#protocol.receive(message);
    return undefined;
  }

  /**
   * Makes `data` an entry. Returns PROPOSAL_DROPPED if this node does not lead, or refuses it. Otherwise only a committed entry shows
   * that it has succeeded.
   */
  propose(data: Uint8Array): DomainError | undefined {
    return this.#propose(data);
  }

  /**
   * Like `propose`. A change that is invalid for the active configuration, or is proposed while another is pending,
   * becomes an empty entry.
   */
  proposeConfChange(change: ConfChange): DomainError | undefined {
    return this.#propose(change);
  }

  /**
   * Activates the change in the committed entry at `index`, and returns the configuration that the host's snapshots need from then on. A
   * host passes every such entry.
   *
   * Returns undefined if the active configuration already includes that index. If that is because a snapshot has overtaken the entry, the
   * host must apply nothing more until the snapshot is installed, and then skip the entries that it covers.
   */
  applyConfChange(change: ConfChange, index: LogIndex): ConfState | undefined {
    if (this.#node.membership.covers(index)) return undefined;
    this.#protocol.applyChange(change, index);
    return this.#node.configuration.toConfState();
  }

  /**
   * Begins a linearizable read, which the host matches by its `context` with one of a later Ready's `readStates`. Give each read a
   * timeout, because only two failures are reported: NOT_AVAILABLE if this node does not lead, and LIMIT_EXCEEDED at `maxPendingReads`.
   */
  readIndex(context: Uint8Array): DomainError | undefined {
    const { leader } = this.#protocol;
    if (leader === undefined)
      return new DomainError('NOT_AVAILABLE', 'the read cannot be confirmed, because this node is not the leader');
    return leader.read(context);
  }

  /** If this node leads, it transfers the leadership to this voter. The attempt is abandoned after one election timeout. */
  transferLeader(target: NodeId): void {
    this.#protocol.leader?.transfer(target);
  }

  /** Ends a follower's lease early, for a host that knows by other means that the leader is gone. */
  forgetLeader(): void {
    this.#protocol.forgetLeader();
  }

  /** A host calls this when its transport has lost a message, so that the leader stops streaming appends into a gap. */
  reportUnreachable(id: NodeId): void {
    this.#protocol.leader?.replicator.progressOf(id)?.unreachable();
  }

  /** A host must call this when it has finished or abandoned sending a MsgSnap, because the member gets no appends until then. */
  reportSnapshot(id: NodeId, outcome: SnapshotOutcome): void {
    this.#protocol.leader?.replicator.progressOf(id)?.snapshotEnded(outcome !== 'failed');
  }

  hasReady(): boolean {
    return this.#handover.hasWork;
  }

  /** Takes everything that the host has to write, send and apply. packages/raft/README.md gives the order. */
  ready(): Ready {
    return this.#handover.take();
  }

  /** Returns the full status. It copies each member's progress, so it is meant for occasional calls. */
  status(): RaftStatus {
    const { log, configuration } = this.#node;
    const { leader } = this.#protocol;
    return {
      ...this.summary(),
      pendingSnapshot: log.pendingSnapshot?.index ?? noIndex,
      leadTransferee: leader?.transferTarget ?? noNode,
      config: configuration.toConfState(),
      progress: leader?.replicator.report() ?? new Map(),
    };
  }

  /** Returns the part of the status that is cheap enough for frequent calls. */
  summary(): RaftSummary {
    const { id, term, vote, log, applier } = this.#node;
    const { name: role, leader: lead } = this.#protocol.role;
    return { id, role, lead, term, vote, commit: log.commit, applied: applier.applied, lastIndex: log.lastIndex };
  }

  #propose(proposal: Proposal): DomainError | undefined {
    const { leader } = this.#protocol;
    if (leader === undefined)
      return new DomainError('PROPOSAL_DROPPED', 'the proposal was not accepted, because this node is not the leader');
    return leader.propose(proposal);
  }
}
