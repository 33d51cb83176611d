/**
 * The linearizable reads waiting on a leader (dissertation, section 6.4).
 *
 * On arrival, a read is given the commit index and a sequence number, which starts at 1 in each term. Heartbeats carry
 * the highest number issued. By responding, a node confirms for every read up to that number that it knew of no newer
 * leader after the read arrived. Once a quorum has confirmed a number, all reads up to it complete, in order. Reads
 * that arrive before an entry of the current term is committed have no number yet and wait in `early`.
 *
 * A queue belongs to one leader's term and is discarded with it, so a response from another term cannot complete a
 * read.
 */
import type { LogIndex } from '@fleetmq/shared';
import type { Message, NodeId } from './messages.ts';
import { type JointConfig, jointCommitted } from './quorum.ts';

export interface PendingRead {
  /** The MsgReadIndex, local or from a follower. */
  readonly request: Message;
  readonly index: LogIndex;
}

export class ReadQueue {
  #early: Message[] = [];
  #unconfirmed: PendingRead[] = [];
  /** The reads up to this sequence number have completed. */
  #confirmed = 0;
  readonly #acked = new Map<NodeId, number>();

  get length(): number {
    return this.#early.length + this.#unconfirmed.length;
  }

  addEarly(request: Message): void {
    this.#early.push(request);
  }

  takeEarly(): readonly Message[] {
    const early = this.#early;
    this.#early = [];
    return early;
  }

  add(request: Message, index: LogIndex): void {
    this.#unconfirmed.push({ request, index });
  }

  /** The sequence number that a heartbeat carries now, or 0 if no read is waiting for confirmation. */
  get sequence(): number {
    return this.#unconfirmed.length === 0 ? 0 : this.#confirmed + this.#unconfirmed.length;
  }

  /** Records the sequence number from a heartbeat response in this term. */
  acknowledge(from: NodeId, sequence: number): void {
    this.#acked.set(from, Math.max(this.#acked.get(from) ?? 0, sequence));
  }

  /** Removes and returns the reads that a quorum has confirmed, oldest first. */
  takeConfirmed(voters: JointConfig): readonly PendingRead[] {
    const quorum = jointCommitted(voters, (id) => this.#acked.get(id));
    const count = Math.min(quorum - this.#confirmed, this.#unconfirmed.length);
    if (count <= 0) return [];
    this.#confirmed += count;
    return this.#unconfirmed.splice(0, count);
  }
}
