/**
 * What the invariants remember about one controller disk, across all incarnations that use it. A Raft ID belongs to a
 * (node, disk) pair, so a controller that returns with another disk is a different member, and the old disk's promises
 * stay with the old disk.
 */
import type { ControllerNode, StorageWrite } from '@fleetmq/controller/sim';
import type { HardState } from '@fleetmq/raft';
import type { LogIndex } from '@fleetmq/shared';
import type { SimProcess } from '../../process.ts';
import type { Configuration } from '../configurations.ts';

export type Storage = ControllerNode['storage'];

export interface Observed {
  readonly id: number;
  readonly diskId: string;
  /** Undefined while the node is down. */
  node: ControllerNode | undefined;
  process: SimProcess | undefined;
  /** The durable state of the current or last incarnation. It still counts after the disk is lost. */
  storage: Storage;
  /** The in-flight writes, which a crash would interrupt. */
  writing: readonly StorageWrite[] | undefined;
  appliedIndex: number;
  commit: number;
  leads: boolean;
  electedAtCommit: number;
  /** The highest term that this node has sent. */
  spokenTerm: number;
}

/** What an incarnation left on its disk. */
export type EarlierLife = Pick<Observed, 'storage' | 'writing'>;

/** Every disk that a node has ever run on. */
export class ObservedDisks {
  readonly #bySeat = new Map<number, Observed[]>();
  /** The disks of running nodes. */
  readonly #running = new Map<number, Observed>();

  get running(): Iterable<Observed> {
    return this.#running.values();
  }

  get all(): readonly Observed[] {
    return [...this.#bySeat.values()].flat();
  }

  /** Undefined while the node is down or starting. */
  runningAt(id: number): Observed | undefined {
    return this.#running.get(id);
  }

  /** Records a new incarnation. Also returns the disk's previous state, unless the disk is new. */
  started(
    node: ControllerNode,
    process: SimProcess,
  ): { readonly seen: Observed; readonly before: EarlierLife | undefined } {
    const { controllerId: id, storage } = node;
    const diskId = node.identity.diskOf(id) ?? '';
    const ofSeat = this.#bySeat.get(id) ?? [];
    this.#bySeat.set(id, ofSeat);
    let seen = ofSeat.find((each) => each.diskId === diskId);
    const before: EarlierLife | undefined = seen && { storage: seen.storage, writing: seen.writing };
    if (seen === undefined) {
      seen = newObserved(id, diskId, storage);
      ofSeat.push(seen);
    }
    const { appliedIndex } = node.stateMachine;
    Object.assign(seen, { node, process, storage, writing: undefined, leads: false, commit: 0, appliedIndex });
    this.#running.set(id, seen);
    return { seen, before };
  }

  ended(id: number): void {
    const seen = this.#running.get(id);
    if (seen === undefined) return;
    seen.node = undefined;
    seen.process = undefined;
    this.#running.delete(id);
  }

  /** The disk that counts for this ID. For an initial voter with no committed disk ID, that is its first disk. */
  holderOf(id: number, { membership }: Pick<Configuration, 'membership'>): Observed | undefined {
    const agreed = membership.members.find(({ controllerId }) => controllerId === id)?.diskId ?? '';
    const disks = this.#bySeat.get(id) ?? [];
    return agreed === '' ? disks[0] : disks.find(({ diskId }) => diskId === agreed);
  }
}

function newObserved(id: number, diskId: string, storage: Storage): Observed {
  return {
    id,
    diskId,
    node: undefined,
    process: undefined,
    storage,
    writing: undefined,
    appliedIndex: 0,
    commit: 0,
    leads: false,
    electedAtCommit: 0,
    spokenTerm: 0,
  };
}

/** The durable hard state, according to this incarnation. */
export function hardStateOf({ storage }: Observed): HardState {
  return storage.initialState().hardState;
}

/** Whether this entry, or a snapshot that covers it, is durable in `storage`. */
export function hasEntry(
  storage: Storage,
  { index, term }: { readonly index: number; readonly term: number },
): boolean {
  return storage.currentSnapshot().index >= index || storage.term(index as LogIndex) === term;
}

/** Names the controller and its disk. */
export function nameOf({ id, diskId }: Observed): string {
  return `controller ${id} (disk ${diskId.slice(0, 4)})`;
}
