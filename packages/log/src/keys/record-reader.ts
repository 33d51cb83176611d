/**
 * Reads the selected records for one lookup, either one by one or by scanning. Every record comes from the log and is
 * verified there, so an index entry whose record has been removed finds nothing.
 */
import type { OpenBatch } from '@fleetmq/record';
import { singleRecordsOf } from '@fleetmq/record';
import { StepMeter, toLatin1 } from '@fleetmq/shared';
import { type KeyRanges, storedKey } from './key-ranges.ts';
import { readLocated } from './locator.ts';
import type { KeyIndexPorts } from './resources.ts';
import type { Offsets } from './run.ts';
import type { Candidate } from './search.ts';
import { type IndexSource, visitBatches } from './source.ts';

export interface FoundRecord {
  readonly key: Uint8Array;
  readonly offset: number;
  readonly appendTimeMs: number;
  /** See `SingleRecord.frame`. */
  readonly frame: Uint8Array;
  readonly isMarker: boolean;
}

/** Consecutive frames, with all of their selected records and markers in ascending order. */
export interface Window extends Offsets {
  readonly records: readonly FoundRecord[];
  readonly bytes: number;
}

const windowBytesMin = 64 * 1024;
const windowBytesMax = 1024 * 1024;
const keptBytesMax = 2 * 1024 * 1024;
/** What a kept record takes besides its frame. */
const keptRecordBytes = 256;

export class RecordReader {
  readonly #source: Pick<IndexSource, 'log' | 'read'>;
  readonly #keys: KeyRanges;
  readonly #ports: KeyIndexPorts;
  readonly #meter = new StepMeter();
  #last: Window = { from: 0, to: 0, records: [], bytes: 0 };
  #lastByOffset: Map<number, FoundRecord> | undefined;
  #windowBytes = windowBytesMin;
  /** The selected records of earlier windows, by offset, if `keepRecords` was called. */
  #kept: Map<number, FoundRecord> | undefined;
  #keptBytes = 0;
  #keptPerKey = 0;

  constructor(source: Pick<IndexSource, 'log' | 'read'>, keys: KeyRanges, ports: KeyIndexPorts) {
    this.#source = source;
    this.#keys = keys;
    this.#ports = ports;
  }

  /** For a lookup that goes key by key, which would otherwise read a compressed or thinned batch once for each of its keys. */
  keepRecords(perKey: number): void {
    this.#keptPerKey = perKey;
    this.#kept ??= new Map();
  }

  async find({ offset, locator }: Pick<Candidate, 'offset' | 'locator'>): Promise<FoundRecord | undefined> {
    const kept = this.#kept?.get(offset);
    if (kept !== undefined) return kept;
    if (!contains(this.#last, offset)) {
      const batch = locator && (await readLocated(this.#source.log, offset, locator, this.#ports.checksum));
      if (batch !== undefined) return this.#selected(batch)[0];
      await this.#read(offset, 1);
    }
    this.#lastByOffset ??= new Map(this.#last.records.map((record) => [record.offset, record]));
    return this.#lastByOffset.get(offset);
  }

  /** Returns a window that includes the first offset of the range in this direction. Each is larger than the last. */
  async scan({ from, to }: Offsets, isDescending: boolean): Promise<Window> {
    const offset = isDescending ? to - 1 : from;
    if (contains(this.#last, offset)) return this.#last;
    const bytes = this.#windowBytes;
    this.#windowBytes = Math.min(2 * bytes, windowBytesMax);
    if (!isDescending) return this.#read(offset, bytes);
    // A log can only be read forward, so the start is a guess from the last window. If it is too early, one frame will do.
    const last = this.#last;
    const span = Math.floor((0.75 * bytes * (last.to - last.from)) / Math.max(1, last.bytes));
    const window = span > 1 ? await this.#read(Math.max(from, to - span), bytes, to) : last;
    return contains(window, offset) ? window : this.#read(offset, 1);
  }

  async #read(offset: number, maxBytes: number, to: number = Number.POSITIVE_INFINITY): Promise<Window> {
    const frames = await this.#source.read(offset, maxBytes);
    const records: FoundRecord[] = [];
    let bytes = 0;
    const meter = this.#meter;
    const selected = (batch: OpenBatch): FoundRecord[] => this.#selected(batch);
    const end = await visitBatches(frames, this.#ports, function* (batch, frame) {
      const size = Math.max(frame.end - frame.start, batch === undefined ? 0 : batch.end - batch.start);
      if (meter.add(size)) yield;
      bytes += size;
      if (batch !== undefined) for (const record of selected(batch)) records.push(record);
      return frame.trailer.endOffset < to && bytes < maxBytes;
    });
    this.#keep(this.#last.records);
    this.#last = { from: frames.baseOffset, to: end, records, bytes };
    this.#lastByOffset = undefined;
    return this.#last;
  }

  #keep(records: readonly FoundRecord[]): void {
    const kept = this.#kept;
    if (kept === undefined) return;
    // Only each key's newest, so that one busy key does not take all the memory.
    const byKey = Map.groupBy(records, ({ key }) => toLatin1(key));
    for (const record of [...byKey.values()].flatMap((own) => own.slice(-this.#keptPerKey))) {
      if (this.#keptBytes >= keptBytesMax) return;
      // The frame is a view of a buffer of the batch's size.
      kept.set(record.offset, { ...record, frame: record.frame.slice() });
      this.#keptBytes += keptRecordBytes + record.frame.length;
    }
  }

  #selected(batch: OpenBatch): FoundRecord[] {
    const isSelected = (key: Uint8Array | undefined): boolean =>
      key !== undefined && this.#keys.has(storedKey(key, this.#ports.checksum));
    const { appendTimeMs } = batch.header;
    const found: FoundRecord[] = [];
    for (const { key, offset, frame, erasure } of singleRecordsOf(batch, 0, isSelected)) {
      found.push({ key: new Uint8Array(key ?? []), offset, appendTimeMs, frame, isMarker: erasure !== undefined });
    }
    return found;
  }
}

function contains({ from, to }: Offsets, offset: number): boolean {
  return from <= offset && offset < to;
}
