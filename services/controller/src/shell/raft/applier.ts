/**
 * Applies committed entries to the state machine and the quorum configuration, once each and in order. An installed
 * snapshot replaces both before any later entry is applied. The only wait for the disk is on a leader, which first
 * records that a membership change is committed.
 */
import { type ConfChange, type ConfState, decodeConfChange, type Entry, type Raft, type Snapshot } from '@fleetmq/raft';
import type { Logger, LogIndex } from '@fleetmq/shared';
import type { StateMachine } from '../metadata/state-machine.ts';
import type { DiskRaftStorage } from '../storage/raft-storage.ts';

export interface ApplierOptions {
  readonly raft: Pick<Raft, 'applyConfChange'>;
  readonly storage: DiskRaftStorage;
  readonly stateMachine: StateMachine;
  readonly logger: Logger;
  /** Called when the quorum's members change. */
  readonly onMembers: () => void;
}

export class Applier {
  readonly #options: ApplierOptions;
  #confState: ConfState;
  /** Set when an incoming snapshot covers the entries to apply. Nothing is applied until it is installed. */
  #isOvertaken = false;

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#confState = options.storage.initialState().confState;
  }

  /** The configuration after the last applied change. */
  get confState(): ConfState {
    return this.#confState;
  }

  /** Returns the log's unapplied configuration changes, oldest first. Some may never commit. */
  unappliedConfChanges(): readonly ConfChange[] {
    const { storage, stateMachine } = this.#options;
    const from = Math.max(stateMachine.appliedIndex + 1, storage.firstIndex()) as LogIndex;
    const to = (storage.lastIndex() + 1) as LogIndex;
    if (from >= to) return [];
    const entries = storage.entries(from, to, Number.POSITIVE_INFINITY) ?? [];
    return entries.filter(({ type }) => type !== 'EntryNormal').map(({ type, data }) => decodeConfChange(type, data));
  }

  /**
   * The leader durably records that a membership change is committed before the change takes effect. A removed member
   * may disappear permanently as soon as the call returns, and a leader that forgot the commit in a crash would wait
   * for its vote. Followers need not wait for the disk: if this write fails, so does their next one.
   */
  async noteConfChange(entries: readonly Entry[], isLeader: boolean): Promise<void> {
    const change = entries.findLast(({ type }) => type !== 'EntryNormal');
    if (change === undefined) return;
    const noted = this.#options.storage.noteCommit(change.index);
    if (isLeader) await noted;
    else noted.catch(() => undefined);
  }

  apply(entries: readonly Entry[]): void {
    const { stateMachine } = this.#options;
    for (const entry of entries) {
      // A snapshot that is installed, or about to be, already covers this entry. See Raft.applyConfChange.
      if (entry.index <= stateMachine.appliedIndex || this.#isOvertaken) continue;
      if (entry.type !== 'EntryNormal') this.#applyConfChange(entry);
      if (!this.#isOvertaken) stateMachine.apply(entry);
    }
  }

  /** Installs a snapshot, which must already be durable. */
  restore(snapshot: Snapshot): void {
    this.#options.stateMachine.restore(snapshot);
    this.#confState = snapshot.confState;
    this.#isOvertaken = false;
  }

  #applyConfChange(entry: Entry): void {
    const change = decodeConfChange(entry.type, entry.data);
    const confState = this.#options.raft.applyConfChange(change, entry.index);
    if (confState === undefined) {
      this.#isOvertaken = true;
      return;
    }
    // A change to only disks or addresses needs no snapshot.
    const isUpdate = change.kind === 'one-step' && change.type === 'ConfChangeUpdateNode';
    if (!isUpdate) this.#options.onMembers();
    this.#confState = confState;
    this.#options.logger.info({ index: entry.index, ...confState }, 'quorum configuration changed');
  }
}
