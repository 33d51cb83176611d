/**
 * Checks membership changes. They happen one at a time, only in a term whose leader has committed an entry of its own,
 * and only between configurations whose majorities intersect (dissertation, sections 4.1 and 4.3). These rules prevent
 * the single-server change bug that Ongaro published in 2015.
 *
 * It also checks that a removed disk never returns, that no member is added or removed without a request, that a
 * promoted learner has caught up, and that every node uses the configuration in its log.
 */
import type { ControllerNode } from '@fleetmq/controller/sim';
import { type ConfChange, type ConfState, type Entry, operationsOf } from '@fleetmq/raft';
import type { LogIndex } from '@fleetmq/shared';
import { type Configuration, describeConfState, isMemberOf, isSameConfState, membersOf } from '../configurations.ts';
import type { MemberHistory } from '../member-history.ts';
import { quorumsIntersect } from '../quorums.ts';
import type { Reference } from '../reference.ts';
import type { World } from '../world.ts';
import { hasEntry, nameOf, type Observed, type ObservedDisks } from './observed.ts';

export class Members {
  readonly #world: World;
  readonly #reference: Reference;
  readonly #disks: ObservedDisks;
  readonly #history: MemberHistory;
  /** The removed members, as `id disk`. */
  readonly #removed = new Set<string>();
  /** For each index, the time when it was first known to be committed. */
  readonly #committedAtMs: number[] = [];

  constructor(world: World, parts: { reference: Reference; disks: ObservedDisks; history: MemberHistory }) {
    this.#world = world;
    this.#reference = parts.reference;
    this.#disks = parts.disks;
    this.#history = parts.history;
  }

  /** Called when a node starts, applies a change, or installs or takes a snapshot. */
  goesBy(seen: Observed, confState: ConfState, index: number): void {
    const expected = this.#reference.configurations.at(index).confState;
    // A node that is waiting to be added has no configuration.
    if (isSameConfState(confState, expected) || index === 0) return;
    const text = `${nameOf(seen)} uses ${describeConfState(confState)} at ${index}, not ${describeConfState(expected)}`;
    this.#fail('the configuration is that of the log', text);
  }

  /**
   * A leader that has applied its own removal must step down. A member must not consider itself removed, or it would
   * never campaign again.
   */
  look(seen: Observed, { driver, memberStatus }: ControllerNode): void {
    if (!membersOf(driver.confState).includes(seen.id) && driver.summary().role === 'StateLeader') {
      this.#fail('a removed leader steps down', `${nameOf(seen)} leads ${describeConfState(driver.confState)}`);
    }
    const { newest } = this.#reference.configurations;
    if (memberStatus.state !== 'removed' || !isMemberOf(newest, seen.id)) return;
    if (this.#disks.holderOf(seen.id, newest) !== seen) return;
    this.#fail(
      'no member believes that it was removed',
      `${nameOf(seen)} is in ${describeConfState(newest.confState)}`,
    );
  }

  /** Called when a leader starts writing a change of its own term. `before` has the write's earlier entries. */
  proposed(seen: Observed, node: ControllerNode, entry: Entry, before: readonly Entry[]): void {
    this.#world.counts.add('changes of members proposed');
    const { commit } = node.driver.status();
    const open = [...entriesBehind(node, commit), ...before].find(({ index, type }) => {
      return type !== 'EntryNormal' && index > commit && index < entry.index;
    });
    if (open !== undefined) {
      const text = `${nameOf(seen)} adds ${entry.index} after ${open.index}, with commit index ${commit}`;
      this.#fail('one uncommitted configuration', text);
    }
    // The change is already committed if the followers were faster than the leader's disk.
    if (commit >= entry.index) return;
    const written = before.find(({ index }) => index === commit)?.term;
    const commitTerm = node.storage.term(commit) ?? written ?? this.#reference.termAt(commit);
    if (commitTerm !== entry.term) {
      const text = `${nameOf(seen)} adds ${entry.index} in term ${entry.term}, with commit index ${commit} of term ${commitTerm}`;
      this.#fail('a leader commits in its own term before it changes the members', text);
    }
  }

  /**
   * Called when a leader proposes a change to its core. A promoted learner must have all but the most recently
   * committed entries, because its last catch-up round took at most an election timeout and is checked at every
   * heartbeat. A leader that was unknowingly deposed decides from its own log. Its change cannot commit, so the learner
   * does not need entries that only later leaders have.
   */
  asked(seen: Observed, node: ControllerNode, change: ConfChange): void {
    const { driver, stateMachine } = node;
    for (const { type, nodeId } of operationsOf(change)) {
      if (type !== 'ConfChangeAddNode' || driver.confState.voters.includes(nodeId)) continue;
      this.#world.counts.add('promotions proposed');
      const owed = this.#committedInLogOf(seen, driver.status().term);
      const holder = this.#disks.holderOf(nodeId, stateMachine);
      if (owed === undefined || (holder !== undefined && hasEntry(holder.storage, owed))) continue;
      const text = `${nameOf(seen)} promotes ${nodeId}, which lacks ${owed.index} and ends at ${holder?.storage.lastIndex()}`;
      this.#fail('a promoted learner has caught up', text);
    }
  }

  /**
   * Returns the last entry in this leader's log that was committed long enough ago. An entry of the leader's own term
   * counts even if it is not yet durable there.
   */
  #committedInLogOf({ storage }: Observed, leaderTerm: number): { index: number; term: number } | undefined {
    const { electionMs, heartbeatMs, clockDrift } = this.#world.seed;
    const waitMs = (electionMs + 2 * heartbeatMs) / (1 - clockDrift);
    const untilMs = this.#world.scheduler.time.nowMs - waitMs;
    for (let index = this.#committedAtMs.findLastIndex((atMs) => atMs < untilMs); index > 0; index--) {
      const term = this.#reference.termAt(index);
      if (term === undefined) return undefined;
      if (term === leaderTerm || hasEntry(storage, { index, term })) return { index, term };
    }
    return undefined;
  }

  /**
   * A new leader uses the configuration that it has applied. With more than one unapplied change in its log, its
   * majority would be too stale.
   */
  elected(seen: Observed, node: ControllerNode): void {
    const { appliedIndex } = node.stateMachine;
    const open = entriesBehind(node, appliedIndex).filter(({ type }) => type !== 'EntryNormal');
    if (open.length <= 1) return;
    const text =
      `${nameOf(seen)} leads with the configuration at ${appliedIndex}, which is ` +
      `followed by ${open.map(({ index }) => index).join(' and ')}`;
    this.#fail('a leader has at most one configuration left to apply', text);
  }

  /** Called when an entry is committed. */
  committed({ index, type }: Entry): void {
    this.#committedAtMs[index] = this.#world.scheduler.time.nowMs;
    if (type === 'EntryNormal') return;
    const { configurations } = this.#reference;
    this.#agreed(configurations.get(configurations.length - 2) as Configuration, configurations.newest);
  }

  #agreed(before: Configuration, after: Configuration): void {
    const change = `${describeConfState(before.confState)}, then ${describeConfState(after.confState)}`;
    this.#world.counts.add('configurations agreed on');
    this.#world.trace.note('configuration', [after.index], () => describeConfState(after.confState));
    if (after.confState.votersOutgoing.length > 0) this.#world.counts.add('joint configurations agreed on');
    if (!quorumsIntersect(before.confState, after.confState)) this.#fail('successive quorums intersect', change);
    this.#checkAsked(before, after);
    for (const { controllerId, diskId } of before.membership.members) {
      if (!isMemberOf(after, controllerId)) this.#removed.add(`${controllerId} ${diskId}`);
    }
    for (const { controllerId, diskId } of after.membership.members) {
      if (diskId === '' || !this.#removed.has(`${controllerId} ${diskId}`)) continue;
      this.#fail('a removed disk never counts again', `disk ${diskId} of controller ${controllerId}: ${change}`);
    }
  }

  #checkAsked(before: Configuration, after: Configuration): void {
    const name = 'no member is added or removed without a request';
    for (const id of membersOf(after.confState)) {
      if (!isMemberOf(before, id) && !this.#history.wasAsked('add', id)) this.#fail(name, `controller ${id} is added`);
    }
    for (const id of membersOf(before.confState)) {
      if (!isMemberOf(after, id) && !this.#history.wasAsked('remove', id))
        this.#fail(name, `controller ${id} is removed`);
    }
  }

  #fail(name: string, text: string): void {
    this.#world.fail('safety', name, text);
  }
}

/** The node's durable entries after `index`. */
function entriesBehind({ storage }: ControllerNode, index: number): readonly Entry[] {
  const from = Math.max(index + 1, storage.firstIndex()) as LogIndex;
  const to = (storage.lastIndex() + 1) as LogIndex;
  return from >= to ? [] : (storage.entries(from, to, Number.POSITIVE_INFINITY) ?? []);
}
