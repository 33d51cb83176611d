/** Indexes the start of a range of offsets, as far as one run in memory goes. Aborted and keyless records get no entry. */
import {
  erasureOf,
  type FrameCursor,
  type OpenBatch,
  RecordCursor,
  recordBytesField,
  recordField,
} from '@fleetmq/record';
import { inSlices, isDomainError, StepMeter, type Steps, WireWriter } from '@fleetmq/shared';
import { storedKey } from './key-ranges.ts';
import { locatorWriter } from './locator.ts';
import { Entry, type PageRef, TreeWriter } from './pages.ts';
import type { KeyIndexResources } from './resources.ts';
import { type Offsets, Run } from './run.ts';
import { sortedIndexes } from './sort.ts';
import { endOfUnreadable, epochAt, type IndexSource, visitBatches } from './source.ts';

const readBytes = 1024 * 1024;
export const scanBytesMax: number = 8 * 1024 * 1024;
const entryBytesMax = 2 * 1024 * 1024;

/** The run is unreadable if the first frame is. Throws the other errors of the first read. */
export async function scanRun(source: IndexSource, range: Offsets, resources: KeyIndexResources): Promise<Run> {
  const scan = new Scan(range, resources);
  let next = range.from;
  let isUnreadable = false;
  try {
    while (next < range.to && !scan.isFull) {
      const frames = await source.read(next, readBytes);
      resources.ports.onScanned(frames.bytes.length);
      next = await visitBatches(frames, resources.ports, (batch, frame) => scan.visit(batch, frame));
    }
  } catch (error) {
    if (!isDomainError(error)) throw error;
    // After some progress, the error is left to the next scan.
    isUnreadable = next === range.from;
    if (isUnreadable) next = endOfUnreadable(error) ?? next;
    if (next <= range.from) throw error;
  }
  const to = Math.min(next, range.to);
  const lastEpoch = epochAt(source.log, to - 1);
  const writer = new TreeWriter(resources.ports.checksum, resources.limits.pageBytes);
  const records = await inSlices(resources.ports.timers, scan.records.writeTree(writer));
  const markers = await inSlices(resources.ports.timers, scan.markers.writeTree(writer));
  const summary = { from: range.from, to, lastEpoch, logBytes: scan.logBytes, records, markers };
  const run = new Run(resources, summary, writer.take().slice());
  run.isUnreadable = isUnreadable;
  return run;
}

class Scan {
  readonly records = new UnsortedEntries();
  readonly markers = new UnsortedEntries();
  logBytes = 0;
  #decodedBytes = 0;
  readonly #meter = new StepMeter();
  readonly #range: Offsets;
  readonly #resources: KeyIndexResources;

  constructor(range: Offsets, resources: KeyIndexResources) {
    this.#range = range;
    this.#resources = resources;
  }

  get isFull(): boolean {
    const { records, markers } = this;
    if (records.count + markers.count >= this.#resources.limits.scanEntries) return true;
    if (records.writer.length + markers.writer.length >= entryBytesMax) return true;
    return Math.max(this.logBytes, this.#decodedBytes) >= scanBytesMax;
  }

  *visit(batch: OpenBatch | undefined, frame: FrameCursor): Steps<boolean> {
    if (this.#meter.add()) yield;
    // A frame that two runs share counts for the first.
    if (frame.trailer.baseOffset >= this.#range.from) this.logBytes += frame.end - frame.start;
    if (batch !== undefined) yield* this.#add(batch, frame);
    return frame.trailer.endOffset < this.#range.to && !this.isFull;
  }

  *#add(batch: OpenBatch, frame: FrameCursor): Steps<void> {
    const { records, markers } = this;
    const { from, to } = this.#range;
    const { checksum } = this.#resources.ports;
    const erasure = erasureOf(batch.header);
    if (erasure !== undefined) {
      if (erasure.key.length === 0) return;
      markers.add(storedKey(erasure.key, checksum), batch.baseOffset);
      markers.writer.varint(erasure.fromOffset).varint(erasure.toOffset);
      return;
    }
    this.#decodedBytes += batch.end - batch.start;
    const isLarge = frame.end - frame.start >= this.#resources.limits.largeFrameBytes;
    const writeLocator = isLarge ? locatorWriter(batch, frame, checksum) : undefined;
    for (const record = new RecordCursor(batch); record.next() && record.offset < to;) {
      if (record.offset < from) continue;
      if (this.#meter.add(record.end - record.start)) yield;
      const key = recordBytesField(batch, record.start, record.end, recordField.key);
      if (key === undefined || key.length === 0) continue;
      records.add(storedKey(key, checksum), record.offset);
      writeLocator?.(records.writer, record);
    }
  }
}

/** Entries in the order of their offsets. Their keys and payloads share one buffer. */
class UnsortedEntries {
  /** An entry's payload is whatever is written here before the next entry is added. */
  readonly writer = new WireWriter();
  readonly #starts: number[] = [];
  readonly #keyLengths: number[] = [];
  readonly #offsets: number[] = [];

  get count(): number {
    return this.#offsets.length;
  }

  add(key: Uint8Array, offset: number): void {
    this.#starts.push(this.writer.length);
    this.#keyLengths.push(key.length);
    this.#offsets.push(offset);
    this.writer.raw(key);
  }

  *writeTree(tree: TreeWriter): Steps<PageRef | undefined> {
    const meter = new StepMeter();
    const bytes = this.writer.finish();
    const entry = new Entry().open(bytes);
    for (const index of yield* this.#sorted(bytes)) {
      const start = this.#starts[index] as number;
      entry.keyLength = this.#keyLengths[index] as number;
      for (let at = 0; at < entry.keyLength; at++) entry.key[at] = bytes[start + at] as number;
      entry.offset = this.#offsets[index] as number;
      entry.payloadStart = start + entry.keyLength;
      entry.payloadEnd = this.#starts[index + 1] ?? bytes.length;
      tree.add(entry);
      if (meter.add()) yield;
    }
    return tree.endTree();
  }

  #sorted(bytes: Uint8Array): Steps<Uint32Array> {
    const starts = this.#starts;
    const lengths = this.#keyLengths;
    return sortedIndexes(starts.length, (a, b) => {
      const aStart = starts[a] as number;
      const bStart = starts[b] as number;
      const length = Math.min(lengths[a] as number, lengths[b] as number);
      for (let at = 0; at < length; at++) {
        const difference = (bytes[aStart + at] as number) - (bytes[bStart + at] as number);
        if (difference !== 0) return difference;
      }
      return (lengths[a] as number) - (lengths[b] as number);
    });
  }
}
