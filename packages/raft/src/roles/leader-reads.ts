/**
 * A leader's linearizable reads, which bypass the log (dissertation, section 6.4). A read gets the commit index, and completes once a
 * quorum has shown that it knew no newer leader after the read had arrived.
 *
 * Reads are numbered, and every heartbeat carries the newest number. A response confirms all reads up to that number, so any later
 * heartbeat makes up for a lost one.
 */
import type { DomainError } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared';
import type { NodeState } from '../node-state.ts';
import type { NodeId } from '../values/ids.ts';
import type { ReadState } from '../values/state.ts';
import type { Replicator } from './replicator.ts';

interface NumberedRead extends ReadState {
  readonly sequence: number;
}

export class LeaderReads {
  readonly #node: NodeState;
  readonly #replicator: Replicator;
  /** The contexts of the reads that wait for the leader's first commit, until which its commit index may lag that of an earlier leader. */
  readonly #early: Uint8Array[] = [];
  readonly #unconfirmed: NumberedRead[] = [];
  /** The highest number that each node has confirmed. */
  readonly #confirmed = new Map<NodeId, number>();
  #lastSequence = 0;

  constructor(node: NodeState, replicator: Replicator) {
    this.#node = node;
    this.#replicator = replicator;
  }

  /** The number for the next heartbeats, which is 0 if no read needs them. */
  get sequence(): number {
    return this.#unconfirmed.at(-1)?.sequence ?? 0;
  }

  add(context: Uint8Array): DomainError | undefined {
    const { log, term, outbox, options, logger } = this.#node;
    const limit = options.maxPendingReads;
    if (this.#early.length + this.#unconfirmed.length + outbox.readStateCount >= limit) {
      logger.warn('refused a read, because too many are waiting for confirmation', { limit });
      return new LimitExceeded(`the leader already has ${limit} reads that are waiting for confirmation`);
    }
    if (log.has({ index: log.commit, term })) this.#start(context);
    else this.#early.push(context);
    return undefined;
  }

  /** Call this when the leader has committed an entry of its term. */
  startEarlyReads(): void {
    for (const context of this.#early.splice(0)) this.#start(context);
  }

  /** Takes the number in a heartbeat response. */
  confirm(id: NodeId, sequence: number): void {
    if (sequence === 0) return;
    this.#note(id, sequence);
    this.completeConfirmed();
  }

  completeConfirmed(): void {
    const [oldest] = this.#unconfirmed;
    // The numbers are consecutive.
    const count = oldest === undefined ? 0 : Math.max(0, this.confirmedSequence() - oldest.sequence + 1);
    for (const { index, context } of this.#unconfirmed.splice(0, count))
      this.#node.outbox.completeRead({ index, context });
  }

  /** Returns the highest number that a quorum has confirmed. */
  confirmedSequence(): number {
    return this.#node.configuration.reachedByQuorum((id) => this.#confirmed.get(id));
  }

  #start(context: Uint8Array): void {
    const { id, log, configuration, outbox } = this.#node;
    if (configuration.isSoleVoter(id)) {
      outbox.completeRead({ index: log.commit, context });
      return;
    }
    const sequence = ++this.#lastSequence;
    this.#unconfirmed.push({ context, index: log.commit, sequence });
    this.#note(id, sequence);
    this.#replicator.sendHeartbeats(sequence);
  }

  #note(id: NodeId, sequence: number): void {
    this.#confirmed.set(id, Math.max(sequence, this.#confirmed.get(id) ?? 0));
  }
}
