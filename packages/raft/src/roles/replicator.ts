/** Decides what a leader sends to each member: entries, a snapshot or a heartbeat. It never decides what is committed. */
import { assert, type LogIndex } from '@fleetmq/shared';
import type { JointConfChange } from '../membership/conf-change.ts';
import type { NodeState } from '../node-state.ts';
import type { ProgressMap } from '../status.ts';
import type { Entry } from '../values/entry.ts';
import { higherIndex, lowerIndex, type NodeId, noIndex, noTerm, shift } from '../values/ids.ts';
import type { Message } from '../values/message.ts';
import { MemberProgress } from './member-progress.ts';

/** An empty append delivers the commit index, and its response repairs a window whose appends were all lost. */
export type Offer = 'even-if-empty' | 'only-entries';

export class Replicator {
  readonly #node: NodeState;
  /** In ascending order of ID. It includes the leader, unless that has been removed. */
  #members: ReadonlyMap<NodeId, MemberProgress>;

  constructor(node: NodeState) {
    const { id, configuration, log, options } = node;
    const next = shift(log.lastIndex, 1);
    this.#node = node;
    this.#members = new Map(configuration.members.map((each) => [each, new MemberProgress(each, next, options)]));
    const own = this.#members.get(id);
    if (own === undefined) return;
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
  reconfigure({ changes }: JointConfChange): void {
    const { configuration, log, options } = this.#node;
    const removed = changes.filter(({ type }) => type === 'ConfChangeRemoveNode').map(({ nodeId }) => nodeId);
    const progressAfter = (id: NodeId): MemberProgress => {
      const known = this.#members.get(id);
      const hasLeft = removed.includes(id) && !configuration.voters.outgoing.has(id);
      if (known !== undefined && !hasLeft) return known;
      const added = new MemberProgress(id, higherIndex(log.lastIndex, 1 as LogIndex), options);
      // It must not fail a quorum check before it has had time to respond.
      added.isActive = true;
      return added;
    };
    this.#members = new Map(configuration.members.map((id) => [id, progressAfter(id)]));
  }

  offerToAll(offer: Offer): void {
    for (const member of this.others) this.offer(member, offer);
  }

  /** Sends at most one message, and returns whether it has. */
  offer(member: MemberProgress, offer: Offer): boolean {
    if (member.isPaused) return false;
    const { log } = this.#node;
    const index = shift(member.next, -1);
    const logTerm = log.termAt(index);
    const entries = logTerm === undefined ? undefined : this.#entriesFor(member);
    if (logTerm === undefined || entries === undefined) return this.#offerSnapshot(member);
    if (entries.length === 0 && offer === 'only-entries') return false;
    this.#node.send('MsgApp', member.id, { index, logTerm, entries, commit: log.commit });
    member.appendSent(entries, log.commit);
    return true;
  }

  /** Sends entries until the member has them all, or is paused. */
  fillWindow(member: MemberProgress): void {
    let hasSent = true;
    while (hasSent) hasSent = this.offer(member, 'only-entries');
  }

  /** Takes a rejected append. The leader's own terms narrow the hint further, so a diverging tail costs one round trip for each term. */
  backUp(member: MemberProgress, { index, rejectHint, logTerm }: Message): void {
    const hint = { index: rejectHint, term: logTerm };
    const possibleMatch = logTerm === noTerm ? rejectHint : this.#node.log.lastPossibleMatch(hint);
    if (member.rejected(index, possibleMatch)) this.offer(member, 'even-if-empty');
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

  /** Returns undefined if the next entry is compacted. */
  #entriesFor({ next, isWindowFull }: MemberProgress): readonly Entry[] | undefined {
    const { log, options } = this.#node;
    return isWindowFull || next > log.lastIndex ? [] : log.read(next, log.lastIndex, options.maxSizePerMsg);
  }

  /** If it sends nothing, the member's next heartbeat response causes another attempt. */
  #offerSnapshot(member: MemberProgress): boolean {
    const { options, membership, logger } = this.#node;
    // A snapshot is too expensive to prepare for a node that may be down.
    const snapshot = member.isActive ? options.storage.snapshot() : undefined;
    if (snapshot === undefined || !membership.isInSnapshot(member.id, snapshot)) return false;
    assert(snapshot.index > noIndex, 'a snapshot with members covers at least one entry');
    this.#node.send('MsgSnap', member.id, { snapshot });
    member.snapshotSent(snapshot.index);
    logger.info('sending a snapshot to a member that needs compacted entries', {
      memberId: member.id,
      index: snapshot.index,
    });
    return true;
  }
}
