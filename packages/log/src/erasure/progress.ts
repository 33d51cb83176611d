/**
 * Tracks which erasure markers of a log have been applied (packages/log/README.md, "erasure"). Appends report
 * their markers, so a log without new ones is not read. Only a log that has been asked to apply erasures has the file.
 *
 * Invariant: `stored <= completeTo`. If the file is missing or corrupt, every marker is applied again, which is harmless.
 */
import { assert } from '@fleetmq/shared';
import { erasureName, newEnvelope, openEnvelope, sealEnvelope } from '../files.ts';
import type { LogFolder, Segment } from '../segment.ts';
import type { KeyFilter } from './key-filter.ts';
import { MarkerCounts } from './marker-counts.ts';
import { PendingErasures } from './pending-erasures.ts';

const magic = 'FMQX';

/** Markers that have left a batch intact. Later markers do not wait for them. */
export interface IncompleteErasure {
  /** The offset and the append time of the first of the markers that were applied together. */
  readonly offset: number;
  readonly sinceMs: number;
  readonly triedAtMs: number;
  /** The first offsets of up to 100 batches that could not be thinned. */
  readonly intactOffsets: readonly number[];
}

export class ErasureProgress {
  readonly #folder: LogFolder;
  /** Every marker below this offset has been applied, as far as `incomplete` allows. */
  appliedTo: number;
  incomplete: IncompleteErasure | undefined;
  /** The `appliedTo` that a restart would find. */
  stored: number;
  /** The log has no marker from this offset on. */
  markersEnd: number;
  /** The append time of the marker at `appliedTo`, once a pass has found one there. */
  pendingSinceMs: number | undefined;
  /** Increases whenever frames are replaced, which invalidates what a running pass has read. */
  generation = 0;
  /** The keys of the sealed segments that a pass has read in full. */
  filters = new WeakMap<Segment, KeyFilter>();
  readonly counts: MarkerCounts;
  #pending: PendingErasures;

  private constructor(folder: LogFolder, counts: MarkerCounts, stored: number, endOffset: number) {
    this.#folder = folder;
    this.counts = counts;
    this.#pending = new PendingErasures(stored, endOffset);
    this.appliedTo = stored;
    this.stored = stored;
    this.markersEnd = endOffset;
  }

  static async open(folder: LogFolder, names: readonly string[], endOffset: number): Promise<ErasureProgress> {
    const bytes = names.includes(erasureName) ? await folder.disk.readFile(`${folder.path}/${erasureName}`) : undefined;
    const stored = openEnvelope(bytes, magic, folder.checksum, (reader) => reader.varint());
    const progress = new ErasureProgress(folder, await MarkerCounts.open(folder, names), stored ?? 0, endOffset);
    await progress.rewind(endOffset);
    return progress;
  }

  /** No marker below this offset has to be applied again. */
  get completeTo(): number {
    return Math.min(this.appliedTo, this.incomplete?.offset ?? this.appliedTo);
  }

  get pending(): PendingErasures {
    if (this.#pending.from !== this.completeTo) this.#pending = new PendingErasures(this.completeTo, this.markersEnd);
    return this.#pending;
  }

  onAppended(offset: number): void {
    this.markersEnd = offset + 1;
    this.#pending.onAppended(offset);
  }

  /** Makes the markers from the incomplete ones on pending again. */
  retry({ offset }: IncompleteErasure): void {
    this.appliedTo = Math.min(this.appliedTo, offset);
    this.pendingSinceMs = undefined;
  }

  /** Records that no marker below `offset` remains to be applied. */
  advance(offset: number): void {
    if (offset <= this.appliedTo) return;
    if (this.appliedTo === this.completeTo) this.incomplete = undefined;
    this.appliedTo = offset;
    this.pendingSinceMs = undefined;
  }

  async save(): Promise<void> {
    await this.counts.save();
    await this.#store(this.completeTo);
  }

  /** Call this before the frames from `offset` on are truncated or replaced. */
  async rewind(offset: number): Promise<void> {
    this.generation++;
    this.filters = new WeakMap();
    this.pendingSinceMs = undefined;
    if (this.stored > offset) await this.#store(offset);
    this.appliedTo = Math.min(this.appliedTo, offset);
    this.counts.forgetFrom(offset);
    this.#pending = new PendingErasures(this.completeTo, this.markersEnd);
  }

  async #store(offset: number): Promise<void> {
    assert(offset <= this.completeTo, `erasures are applied up to offset ${this.completeTo}, not ${offset}`);
    const { disk, path, checksum } = this.#folder;
    await disk.writeFileAtomic(`${path}/${erasureName}`, sealEnvelope(newEnvelope(magic).varint(offset), checksum));
    this.stored = offset;
  }
}
