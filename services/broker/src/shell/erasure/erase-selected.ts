/**
 * EraseSelected: the leader searches a part of its log, and appends the markers for the selected records. Readers and the key
 * index find a marker by its key, so a subject's records get one each, and no marker names the subject.
 *
 * The caller holds the search's position, so any call can be repeated, also at another leader. It never erases a record past
 * the end that the search began with.
 */
import { DamagedRangeError, openFrame } from '@fleetmq/log';
import { type BatchHeader, type Erasure, eachRecordOf, FrameCursor, type RecordView } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { Timers } from '@fleetmq/shared';
import { inSlices, nextSlice, StepMeter, toLatin1 } from '@fleetmq/shared';
import type { Selected } from '../../domain/streams/chunk-selection.ts';
import { scanLog } from '../store/runs.ts';
import { type ErasingContext, ErasingLeader, type ErasingParams, type Offsets, only } from './erasing-leader.ts';
import { PendingMarkers } from './pending-markers.ts';

interface Selection {
  select(record: RecordView): Selected;
  /** What the response must list besides, which ends a call as markers do. */
  readonly unownedKeys?: { readonly size: number };
}

export interface EraseSelectedParams extends ErasingParams {
  readonly selection: Selection;
  readonly offsets: Offsets | undefined;
}

/** See EraseSelectedResponse. */
export interface EraseSelectedResult {
  readonly count: number;
  readonly remaining: Offsets | undefined;
  readonly unreadable: Offsets | undefined;
}

/** A call ends once it has read or decompressed this much, or has this many markers to write. */
const stepBytes = 8 * 1024 * 1024;
const stepMarkers = 512;

/** Resolves once the markers are committed. Rejects with the errors of a write, or INVALID_CONFIG. */
export async function eraseSelected(
  context: ErasingContext & { readonly timers: Timers },
  params: EraseSelectedParams,
): Promise<EraseSelectedResult> {
  const { offsets, selection, validateOnly } = params;
  const leader = await ErasingLeader.find(context, params);
  const { startOffset, endOffset } = leader.log;
  if (offsets === undefined || offsets.toOffset > endOffset) await leader.confirmEnd();
  const fromOffset = Math.max(startOffset, offsets?.fromOffset ?? 0);
  const toOffset = Math.min(endOffset, offsets?.toOffset ?? endOffset);
  const step = new SearchStep(leader, selection, { fromOffset, toOffset }, context.timers);
  if (offsets !== undefined) await step.run();
  leader.assertLeading();
  if (!validateOnly) await Promise.all(step.markers.map((marker) => leader.append(marker)));
  return step.result;
}

class SearchStep {
  readonly #leader: ErasingLeader;
  readonly #selection: Selection;
  readonly #timers: Timers;
  readonly #pending: PendingMarkers;
  readonly #endOffset: number;
  /** By their first offset and key, so that a key's ranges from the start of the log share one marker. */
  readonly #markers = new Map<string, Erasure>();
  #nextOffset: number;
  #count = 0;
  #bytes = 0;
  #unreadable: Offsets | undefined;

  constructor(leader: ErasingLeader, selection: Selection, offsets: Offsets, timers: Timers) {
    this.#leader = leader;
    this.#selection = selection;
    this.#timers = timers;
    this.#pending = PendingMarkers.of(leader);
    this.#nextOffset = offsets.fromOffset;
    this.#endOffset = offsets.toOffset;
  }

  get markers(): Erasure[] {
    return [...this.#markers.values()];
  }

  get result(): EraseSelectedResult {
    const remaining = { fromOffset: this.#nextOffset, toOffset: this.#endOffset };
    return { count: this.#count, remaining: this.#hasMore ? remaining : undefined, unreadable: this.#unreadable };
  }

  async run(): Promise<void> {
    await this.#readPendingMarkers();
    const corrupt = await this.#eachFrame(this.#nextOffset, this.#endOffset, (cursor) => this.#search(cursor));
    if (corrupt !== undefined) this.#skipTo(corrupt.resumeOffset);
    this.#pending.release(this.#leader, this.#timers, this.#hasMore);
  }

  get #hasMore(): boolean {
    return this.#nextOffset < this.#endOffset;
  }

  get #isOver(): boolean {
    return this.#bytes >= stepBytes || this.#mustStop;
  }

  /** Otherwise the step finishes what it has read, because the next would have to read that again. */
  get #mustStop(): boolean {
    return this.#bytes >= 4 * stepBytes || this.#isFull || this.#unreadable !== undefined;
  }

  get #isFull(): boolean {
    return this.#markers.size + (this.#selection.unownedKeys?.size ?? 0) >= stepMarkers;
  }

  /** It stops at the search's end, because on a busy partition it might never reach the end of the log. */
  async #readPendingMarkers(): Promise<void> {
    const { log, replica } = this.#leader;
    const pending = this.#pending;
    const { completeTo = 0, markersEnd = 0 } = log.erasures ?? {};
    const from = Math.max(pending.readTo, completeTo, log.startOffset);
    const upTo = Math.min(markersEnd, replica.state.highWatermark, this.#endOffset);
    const corrupt = await this.#eachFrame(from, upTo, (cursor) => pending.add(cursor));
    if (corrupt !== undefined) pending.readTo = corrupt.resumeOffset;
  }

  /** Visits frames until the step is over, or until a corrupt range, which it returns. */
  async #eachFrame(
    from: number,
    upTo: number,
    visit: (cursor: FrameCursor) => Promise<void> | void,
  ): Promise<DamagedRangeError | undefined> {
    if (this.#isOver) return undefined;
    const meter = new StepMeter();
    try {
      for await (const frames of scanLog(this.#leader, from, upTo)) {
        for (const cursor = new FrameCursor(frames); cursor.next() === 'frame' && !this.#mustStop;) {
          await visit(cursor);
          this.#bytes += cursor.end - cursor.start;
          if (meter.add(cursor.end - cursor.start)) await nextSlice(this.#timers);
        }
        if (this.#isOver) break;
      }
    } catch (error) {
      if (error instanceof DamagedRangeError) return error;
      throw error;
    }
    return undefined;
  }

  async #search(cursor: FrameCursor): Promise<void> {
    const { recordCount, endOffset } = cursor.trailer;
    if (recordCount > 0) {
      const batch = await openFrame(cursor, nodeCodecs);
      if (batch === undefined) return this.#skipTo(endOffset);
      await inSlices(
        this.#timers,
        eachRecordOf(batch, (record) => this.#consider(record, batch.header)),
      );
      if (batch.header.compressedEntries > 0) this.#bytes += batch.end - batch.start;
    }
    if (!this.#isFull) this.#nextOffset = endOffset;
  }

  #consider(record: RecordView, header: BatchHeader): void {
    const { offset } = record;
    if (offset < this.#nextOffset || offset >= this.#endOffset || this.#isFull) return;
    this.#nextOffset = offset + 1;
    const selected = this.#selection.select(record);
    if (selected === undefined || this.#pending.erased.has(record)) return;
    const key = Uint8Array.from(record.key ?? []);
    this.#count++;
    const range = this.#rangeOf(record, header, selected);
    this.#markers.set(`${range.fromOffset} ${toLatin1(key)}`, { key, ...range });
  }

  #rangeOf(record: RecordView, header: BatchHeader, selected: Selected): Offsets {
    const { key, offset } = record;
    if (key === undefined) return only(offset);
    if (selected === 'key') return { fromOffset: 0, toOffset: offset + 1 };
    return this.#leader.rangeOf(header, offset);
  }

  #skipTo(toOffset: number): void {
    this.#unreadable = { fromOffset: this.#nextOffset, toOffset };
    this.#nextOffset = toOffset;
  }
}
