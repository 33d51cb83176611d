/** Keeps a leader's progress for each member, and sends them updates and heartbeats. It never decides what is committed. */
import { assert, type LogIndex } from '@fleetmq/shared';
import { type ConfChange, operationsOf } from '../membership/conf-change.ts';
import type { NodeState } from '../node-state.ts';
import type { ProgressMap } from '../status.ts';
import { higherIndex, lowerIndex, type NodeId, noIndex, shift } from '../values/ids.ts';
import { MemberProgress } from './member-progress.ts';
import { hasContent, nextUpdate, type Update } from './updates.ts';

export class Replicator {
  readonly #node: NodeState;
  /** In ascending order of ID. It includes the leader. */
  #members: ReadonlyMap<NodeId, MemberProgress>;

  constructor(node: NodeState) {
    const { id, configuration, log } = node;
    this.#node = node;
    this.#members = new Map(configuration.members.map((each) => [each, this.#newProgress(each, log.lastIndex)]));
    const own = this.#members.get(id);
    assert(own !== undefined, 'only a member is elected');
    own.isActive = true;
    own.acknowledged(log.lastIndex, noIndex);
  }

  progressOf(id: NodeId): MemberProgress | undefined {
    return this.#members.get(id);
  }

  /** The members other than the leader, in ascending order of ID. */
  get others(): MemberProgress[] {
    return [...this.#members.values()].filter(({ id }) => id !== this.#node.id);
  }

  /** Follows the change that has just been applied. A node that it removes and adds again starts afresh. */
  reconfigure(change: ConfChange): void {
    const { configuration, log } = this.#node;
    const removals = operationsOf(change).filter(({ type }) => type === 'ConfChangeRemoveNode');
    const progressAfter = (id: NodeId): MemberProgress => {
      const known = this.#members.get(id);
      const hasLeft = removals.some(({ nodeId }) => nodeId === id) && !configuration.voters.outgoing.has(id);
      if (known !== undefined && !hasLeft) return known;
      // The first append then has an entry, and so is sent at once.
      const added = this.#newProgress(id, higherIndex(shift(log.lastIndex, -1), noIndex));
      // Silence counts from the next quorum check.
      added.isActive = true;
      return added;
    };
    this.#members = new Map(configuration.members.map((id) => [id, progressAfter(id)]));
  }

  /** Sends each member its next update, even an append without entries, which carries the commit index and provokes a response. */
  contact(members: readonly MemberProgress[] = this.others): void {
    for (const member of members) {
      const update = nextUpdate(this.#node, member);
      if (update !== undefined) this.#send(member, update);
    }
  }

  /** Sends a member the entries or the snapshot that it lacks, in as many messages as its flow and `messagesMax` allow. */
  supply(member: MemberProgress, messagesMax: number = Number.POSITIVE_INFINITY): void {
    for (let count = 0; count < messagesMax; count++) {
      const update = nextUpdate(this.#node, member);
      if (update === undefined || !hasContent(update)) return;
      this.#send(member, update);
    }
  }

  /** A heartbeat checks no position, so it may commit only what is known to match. */
  sendHeartbeats(readSequence: number): void {
    for (const member of this.others) {
      const commit = lowerIndex(member.match, this.#node.log.commit);
      member.announcedCommit = commit;
      this.#node.send('MsgHeartbeat', member.id, { commit, readSequence });
    }
  }

  report(): ProgressMap {
    const { configuration } = this.#node;
    return new Map(Array.from(this.#members, ([id, member]) => [id, member.report(!configuration.isVoter(id))]));
  }

  #send(member: MemberProgress, update: Update): void {
    this.#node.send('snapshot' in update ? 'MsgSnap' : 'MsgApp', member.id, update);
    member.sent(update);
    if (!('snapshot' in update)) return;
    const fields = { memberId: member.id, index: update.snapshot.index };
    this.#node.logger.debug('a member needs compacted entries, and gets a snapshot', fields);
  }

  #newProgress(id: NodeId, guess: LogIndex): MemberProgress {
    return new MemberProgress(id, guess, this.#node.options);
  }
}
