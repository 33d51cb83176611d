/**
 * Writes what a restart needs besides the segments (the checkpoint, epochs and producer snapshots), and rebuilds the
 * producer state from a snapshot and the log. log.ts and maintain.ts decide when. Callers make one call at a time,
 * except for `record`.
 *
 * Epochs and snapshots must be durable before a checkpoint that lets recovery skip the frames that they summarize.
 */
import { assert, type Offset } from '@fleetmq/shared';
import { type Checkpoint, encodeCheckpoint, type RecoveryPoint } from './checkpoint.ts';
import { type CompactionState, cutState, encodeCompaction, nothingCompacted } from './compaction/compaction-state.ts';
import { type EpochCache, encodeEpochs } from './epochs.ts';
import { checkpointName, compactionName, epochsName, fileName, seedName } from './files.ts';
import { Serial } from './gate.ts';
import { replayProducers } from './producers/producer-replay.ts';
import { encodeProducers, type ProducerMemory } from './producers/producer-snapshot.ts';
import type { LogFolder } from './segment.ts';
import type { Segments } from './segments.ts';

const snapshotsKept = 3;

export class Bookkeeper {
  readonly #folder: LogFolder;
  readonly #segments: Segments;
  readonly #epochs: EpochCache;
  readonly #records = new Serial();
  #recorded: Checkpoint;
  #compaction: CompactionState;
  /** The offsets of the producer snapshots on disk, in ascending order. */
  #snapshots: Offset[];
  /** The size of the newest snapshot. Larger snapshots are written less often. */
  snapshotBytes = 0;

  constructor(
    parts: { readonly folder: LogFolder; readonly segments: Segments; readonly epochs: EpochCache },
    recorded: { readonly checkpoint: Checkpoint; readonly compaction: CompactionState },
    snapshots: readonly Offset[],
  ) {
    this.#folder = parts.folder;
    this.#segments = parts.segments;
    this.#epochs = parts.epochs;
    this.#recorded = recorded.checkpoint;
    this.#compaction = recorded.compaction;
    this.#snapshots = [...snapshots];
  }

  /** The checkpoint that is currently on disk. */
  get recorded(): Checkpoint {
    return this.#recorded;
  }

  get compaction(): CompactionState {
    return this.#compaction;
  }

  get hasSnapshots(): boolean {
    return this.#snapshots.length > 0;
  }

  hasSnapshotAt(offset: Offset): boolean {
    return this.#snapshots.includes(offset);
  }

  /** Returns the durable end as a recovery point. It is valid only if each segment has been synced up to its `size`. */
  durablePoint(): RecoveryPoint {
    const { active } = this.#segments;
    if (active === undefined) return this.#recorded.recovery;
    return { segment: active.baseOffset, position: active.size, offset: active.endOffset };
  }

  /**
   * Writes the checkpoint with these changes, after saving the epochs if they changed. Concurrent calls are serialized.
   */
  record(changes: Partial<Checkpoint>): Promise<void> {
    return this.#records.run(async () => {
      await this.#saveEpochs();
      const next: Checkpoint = { ...this.#recorded, clean: false, discard: false, failed: false, ...changes };
      assert(next.startOffset >= this.#recorded.startOffset || next.discard, 'the log start must not decrease');
      const bytes = encodeCheckpoint(next, this.#folder.checksum);
      await this.#folder.disk.writeFileAtomic(`${this.#folder.path}/${checkpointName}`, bytes);
      this.#recorded = next;
    });
  }

  /**
   * Writes a snapshot that was encoded at `offset`, and removes the snapshots that are no longer needed. The log must
   * be durable up to `offset`.
   */
  async saveProducers(offset: Offset, bytes: Uint8Array): Promise<void> {
    await this.#folder.disk.writeFileAtomic(this.#snapshotPath(offset), bytes);
    this.snapshotBytes = bytes.length;
    if (!this.hasSnapshotAt(offset)) this.#snapshots = [...this.#snapshots, offset].sort((a, b) => a - b);
    const needed = this.#neededSnapshots();
    const unneeded = this.#snapshots.filter((snapshot) => !needed.has(snapshot));
    this.#snapshots = this.#snapshots.filter((snapshot) => needed.has(snapshot));
    await this.#removeSnapshots(unneeded);
  }

  async saveCompaction(state: CompactionState): Promise<void> {
    const bytes = encodeCompaction(state, this.#folder.checksum);
    await this.#folder.disk.writeFileAtomic(`${this.#folder.path}/${compactionName}`, bytes);
    this.#compaction = state;
  }

  /** Lowers the compaction progress to `offset`. Call this before truncating the log there. */
  async cutCompaction(offset: Offset): Promise<void> {
    if (this.#compaction.cleanedTo > offset) await this.saveCompaction(cutState(this.#compaction, offset));
  }

  /** Discards the compaction progress along with the compacted data. The next directory sync makes this durable. */
  async forgetCompaction(): Promise<void> {
    await this.#folder.disk.remove(`${this.#folder.path}/${compactionName}`);
    this.#compaction = nothingCompacted;
  }

  /** Durably saves the producer state that a reset starts with, or removes the file if it starts with none. */
  async saveSeed(bytes: Uint8Array | undefined): Promise<void> {
    const path = `${this.#folder.path}/${seedName}`;
    if (bytes !== undefined) return this.#folder.disk.writeFileAtomic(path, bytes);
    await this.#folder.disk.remove(path);
    await this.#folder.disk.syncFolder(this.#folder.path);
  }

  encodeProducers(memory: ProducerMemory, offset: Offset): Uint8Array {
    return encodeProducers(memory, offset, this.#folder.checksum);
  }

  /**
   * Keeps the newest snapshots, and the last one at or before the start of each segment, so that the producer state at
   * any segment can always be rebuilt.
   */
  #neededSnapshots(): Set<Offset> {
    const needed = new Set(this.#snapshots.slice(-snapshotsKept));
    let next = 0;
    for (const { baseOffset } of this.#segments.list) {
      while ((this.#snapshots[next] ?? Number.POSITIVE_INFINITY) <= baseOffset) next++;
      const last = this.#snapshots[next - 1];
      if (last !== undefined) needed.add(last);
    }
    return needed;
  }

  /** Durably removes the snapshots above `offset`, because the log will reuse their offsets for different records. */
  async dropSnapshotsAbove(offset: number): Promise<void> {
    const kept = this.#snapshots.filter((snapshot) => snapshot <= offset).length;
    await this.#removeSnapshots(this.#snapshots.splice(kept));
  }

  /**
   * Like `replayProducers`, but leaves `memory` unchanged until everything has been read. Readers and compaction query
   * it for open transactions in the meantime, and an empty state would report none.
   */
  async rebuildProducers(memory: ProducerMemory, upTo: Offset): Promise<void> {
    const found = memory.emptyCopy();
    await replayProducers({ segments: this.#segments, snapshots: this.#snapshots }, found, upTo);
    memory.replaceWith(found);
  }

  /** Like `rebuildProducers`, but it ignores the snapshots above `from`, and then removes them. */
  async rebuildProducersFrom(memory: ProducerMemory, from: number, upTo: Offset): Promise<void> {
    const found = memory.emptyCopy();
    const snapshots = this.#snapshots.filter((snapshot) => snapshot <= from);
    await replayProducers({ segments: this.#segments, snapshots }, found, upTo);
    memory.replaceWith(found);
    await this.dropSnapshotsAbove(from);
    await this.saveProducers(upTo, this.encodeProducers(memory, upTo));
  }

  async #saveEpochs(): Promise<void> {
    if (!this.#epochs.dirty) return;
    const bytes = encodeEpochs(this.#epochs.entries, this.#folder.checksum);
    this.#epochs.dirty = false;
    try {
      await this.#folder.disk.writeFileAtomic(`${this.#folder.path}/${epochsName}`, bytes);
    } catch (error) {
      this.#epochs.dirty = true;
      throw error;
    }
  }

  async #removeSnapshots(offsets: readonly Offset[]): Promise<void> {
    for (const offset of offsets) await this.#folder.disk.remove(this.#snapshotPath(offset));
    if (offsets.length > 0) await this.#folder.disk.syncFolder(this.#folder.path);
  }

  #snapshotPath(offset: Offset): string {
    return `${this.#folder.path}/${fileName(offset, 'producers')}`;
  }
}
