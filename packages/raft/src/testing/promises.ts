/**
 * Raft's safety properties, checked against the whole history of a simulated cluster:
 * - Each term has at most one leader, and each node votes at most once per term, even across restarts.
 * - All nodes apply the same entry at each index (state machine safety).
 * - A new leader has every previously committed entry (leader completeness).
 * - A read index is at least what any node had committed when the read was requested (linearizability).
 */
import { assert, type LogIndex } from '@fleetmq/shared';
import type { Entry, Message, NodeId, RaftStatus } from '../index.ts';
import { firstIndex, numberBytes, numberOf } from './host.ts';

export class Promises {
  /** The highest index that any node has applied, which is therefore known to be committed. */
  #committed: number = firstIndex;
  readonly #leaders = new Map<number, NodeId>();
  readonly #votes = new Map<string, NodeId>();
  /** The entry applied at each index, and the state after it. */
  readonly #history = new Map<number, { readonly entry: string; readonly state: number }>();
  /** The minimum index that each pending read must return, keyed by the read's identifier. */
  readonly #pendingReads = new Map<number, number>();
  #reads = 0;

  get committed(): number {
    return this.#committed;
  }

  get terms(): number {
    return this.#leaders.size;
  }

  /** The number of completed reads. */
  get reads(): number {
    return this.#reads;
  }

  onSent(message: Message): void {
    if ((message.type === 'MsgVoteResp' || message.type === 'MsgVote') && !message.reject) {
      const voter = message.from;
      const candidate = message.type === 'MsgVote' ? message.from : message.to;
      const key = `${voter}/${message.term}`;
      const earlier = this.#votes.get(key);
      assert(earlier === undefined || earlier === candidate, `${voter} voted twice in term ${message.term}`);
      this.#votes.set(key, candidate);
    }
  }

  onStatus(id: NodeId, status: RaftStatus): void {
    if (status.role !== 'StateLeader') return;
    const known = this.#leaders.get(status.term);
    assert(known === undefined || known === id, `${known} and ${id} both lead in term ${status.term}`);
    if (known !== undefined) return;
    this.#leaders.set(status.term, id);
    assert(status.lastIndex > this.#committed, `leader ${id} of term ${status.term} lacks committed entries`);
  }

  /** Called when a node installs a snapshot. */
  onInstalled(index: LogIndex, state: number): void {
    assert(this.#history.get(index)?.state === state, `snapshot ${index} has a wrong state`);
  }

  /** `state` is the state after applying the entry. */
  onApplied(id: NodeId, entry: Entry, state: number): void {
    const known = this.#history.get(entry.index);
    const text = `${entry.term} ${entry.type} ${entry.data.join()}`;
    if (known === undefined) {
      this.#history.set(entry.index, { entry: text, state });
    } else {
      assert(known.entry === text, `${id} applies another entry at ${entry.index}: ${text}, not ${known.entry}`);
      assert(known.state === state, `${id} has another state at ${entry.index}`);
    }
    this.#committed = Math.max(this.#committed, entry.index);
  }

  /** `ask` receives the read's context and returns whether the read was accepted. */
  onRead(ask: (context: Uint8Array) => boolean): void {
    const mark = this.#pendingReads.size + this.#reads + 1_000_000;
    if (ask(numberBytes(mark))) this.#pendingReads.set(mark, this.#committed);
  }

  onAnswer(index: LogIndex, context: Uint8Array): void {
    const mark = numberOf(context);
    const least = this.#pendingReads.get(mark);
    assert(least !== undefined, 'a read completes once, and only if it was accepted');
    assert(index >= least, `a read got index ${index}, but ${least} was committed when it was asked`);
    this.#pendingReads.delete(mark);
    this.#reads++;
  }
}
