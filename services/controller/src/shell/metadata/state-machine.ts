/**
 * Owns the metadata image and applies each committed command to it exactly once, in log order. Only the Raft driver
 * calls `apply` and `restore`; everything else reads.
 *
 * Invariants: the image's version is the index of the last command that changed something; a rejected command changes
 * nothing; listeners receive events in order, after the image has been updated. An entry that cannot be decoded stops
 * the node.
 */
import { type MetadataEvent, type MetadataImage, supportedFeatures, unsupportedFeature } from '@fleetmq/metadata';
import { SnapshotPages } from '@fleetmq/metadata/wire';
import { decodeConfChange, type Entry, type Snapshot } from '@fleetmq/raft';
import { assert, DomainError, type LogIndex, type MetadataVersion, type Term } from '@fleetmq/shared';
import { applyCommand, type Outcome } from '../../domain/apply/apply.ts';
import { type Membership, noMembership } from '../../domain/membership.ts';
import { RemovedReplicas } from '../../domain/removed-replicas.ts';
import type { MetadataView } from '../../domain/view.ts';
import { decodeCommand } from '../../wire/commands.ts';
import { splitEntryData } from '../../wire/entry-data.ts';
import { decodeMembership, membershipToProto } from '../../wire/membership.ts';
import { decodeState } from '../../wire/snapshot.ts';

export interface StateListener {
  /**
   * Called after the events have brought the image to `version`, with the time at which the leader proposed the command.
   * Not called for commands that changed nothing.
   */
  onEvents?(events: readonly MetadataEvent[], version: MetadataVersion, timestampMs: number): void;
  /** Called after an installed snapshot has replaced the image. */
  onRestore?(): void;
  /** Called after each log entry is applied. `outcome` is undefined if the entry carries no command. */
  onApplied?(entry: Pick<Entry, 'index' | 'term' | 'type'>, outcome: Outcome<unknown> | undefined): void;
  /** Called when a configuration change or a snapshot sets the quorum's members, addresses or disks. */
  onMembership?(membership: Membership): void;
}

export class StateMachine {
  readonly removedReplicas: RemovedReplicas = new RemovedReplicas();
  #image: MetadataImage;
  #pages: SnapshotPages;
  #membership: Membership;
  #appliedIndex: LogIndex;
  #appliedTerm: Term;
  readonly #listeners: StateListener[] = [];

  /** Throws UNSUPPORTED_VERSION if the snapshot uses a feature level that this release does not support. */
  constructor(snapshot: Snapshot) {
    ({ image: this.#image, membership: this.#membership } = decodeState(snapshot.data));
    this.#pages = new SnapshotPages(this.#image);
    this.#refuseUnknownFeatures();
    this.#appliedIndex = snapshot.index;
    this.#appliedTerm = snapshot.term;
  }

  /** Read-only. Get it again after every await, because a snapshot replaces the object. */
  get view(): MetadataView {
    return this.#image;
  }

  /** The same object as `view`, for functions that require the class. */
  get image(): MetadataImage {
    return this.#image;
  }

  /** The encoded image. Like `view`, it must be read again after every await. */
  get pages(): SnapshotPages {
    return this.#pages;
  }

  /** Empty until the first membership change. */
  get membership(): Membership {
    return this.#membership;
  }

  get appliedIndex(): LogIndex {
    return this.#appliedIndex;
  }

  get appliedTerm(): Term {
    return this.#appliedTerm;
  }

  /** Listeners cannot be removed. They are called in the order in which they were added, and must not throw. */
  addListener(listener: StateListener): void {
    this.#listeners.push(listener);
  }

  /** Applies a committed entry. A no-op only advances the index, and a configuration change sets the membership. */
  apply(entry: Entry): void {
    assert(
      entry.index === this.#appliedIndex + 1,
      `entry ${entry.index} applied out of order, after ${this.#appliedIndex}`,
    );
    this.#appliedIndex = entry.index;
    this.#appliedTerm = entry.term;
    const isCommand = entry.type === 'EntryNormal' && entry.data.length > 0;
    const outcome = isCommand ? this.#applyCommand(entry) : undefined;
    if (entry.type !== 'EntryNormal') this.#applyMembership(entry);
    for (const listener of this.#listeners) listener.onApplied?.(entry, outcome);
  }

  restore(snapshot: Snapshot): void {
    assert(snapshot.index > this.#appliedIndex, `snapshot ${snapshot.index} is older than ${this.#appliedIndex}`);
    ({ image: this.#image, membership: this.#membership } = decodeState(snapshot.data));
    this.#pages = new SnapshotPages(this.#image);
    this.#appliedIndex = snapshot.index;
    this.#appliedTerm = snapshot.term;
    this.#refuseUnknownFeatures();
    for (const listener of this.#listeners) listener.onRestore?.();
    for (const listener of this.#listeners) listener.onMembership?.(this.#membership);
  }

  /** Encodes the state at `appliedIndex`, identically on every node. This is fast once `pages` has been prepared. */
  snapshotBytes(): Uint8Array {
    return this.#pages.encode(this.#membership === noMembership ? undefined : membershipToProto(this.#membership));
  }

  /** A change without a context leaves addresses and disks unchanged. */
  #applyMembership(entry: Entry): void {
    const { context } = decodeConfChange(entry.type, entry.data);
    if (context.length === 0) return;
    this.#membership = decodeMembership(context);
    for (const listener of this.#listeners) listener.onMembership?.(this.#membership);
  }

  #applyCommand(entry: Entry): Outcome<unknown> {
    const { timestampMs, command } = splitEntryData(entry.data);
    const outcome = applyCommand(this.#image, decodeCommand(command), { index: entry.index, timestampMs });
    if (outcome.events.length > 0) {
      const version = entry.index as number as MetadataVersion;
      this.removedReplicas.note(this.#image, outcome.events);
      this.#image.apply(version, outcome.events);
      this.#pages.changed(outcome.events);
      if (outcome.events.some(({ kind }) => kind === 'cluster-changed')) this.#refuseUnknownFeatures();
      for (const listener of this.#listeners) listener.onEvents?.(outcome.events, version, timestampMs);
    }
    return outcome;
  }

  /** A node that does not understand what the others write would diverge from them. */
  #refuseUnknownFeatures(): void {
    const why = unsupportedFeature(this.#image.cluster.features, supportedFeatures);
    if (why !== undefined) throw new DomainError('UNSUPPORTED_VERSION', `this controller is too old: ${why}`);
  }
}
