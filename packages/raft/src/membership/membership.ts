/**
 * A node's active configuration, and where in the log it comes from. A change takes effect when the host applies it, so it is never
 * undone.
 */
import { assert, type LogIndex } from '@fleetmq/shared';
import { type NodeId, noIndex } from '../values/ids.ts';
import { isMember, type Snapshot } from '../values/state.ts';
import type { ConfChange } from './conf-change.ts';
import { Configuration } from './configuration.ts';

export class Membership {
  #active: Configuration;
  /** The active configuration includes every change up to here. */
  #index: LogIndex;
  /** The index of the change that added each member, if this node has applied that since it started. */
  readonly #addedAt = new Map<NodeId, LogIndex>();

  constructor(active: Configuration, index: LogIndex) {
    this.#active = active;
    this.#index = index;
  }

  get active(): Configuration {
    return this.#active;
  }

  /** Whether the active configuration already includes the entry at this index. */
  covers(index: LogIndex): boolean {
    return index <= this.#index;
  }

  apply(change: ConfChange, index: LogIndex): void {
    assert(!this.covers(index), 'a configuration change is applied once');
    const before = this.#active;
    const after = before.after(change);
    assert(
      typeof after !== 'string',
      () => `the committed configuration change at index ${index} is invalid: ${after}`,
    );
    for (const id of this.#addedAt.keys()) {
      if (!after.isMember(id)) this.#addedAt.delete(id);
    }
    for (const id of after.members) {
      if (!before.isMember(id)) this.#addedAt.set(id, index);
    }
    this.#active = after;
    this.#index = index;
  }

  adopt({ confState, index }: Snapshot): void {
    this.#active = Configuration.of(confState);
    this.#index = index;
  }

  /**
   * Whether the snapshot includes this member. An older one may include an earlier member with the same ID, and the new one would
   * then apply that member's removal to itself.
   */
  isInSnapshot(id: NodeId, { confState, index }: Snapshot): boolean {
    return isMember(confState, id) && index >= (this.#addedAt.get(id) ?? noIndex);
  }
}
