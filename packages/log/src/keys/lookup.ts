/**
 * One lookup in one log. It moves a position through the range, run by run, and has the holes indexed as it reaches
 * them. Invariant: every selected record that the position has passed is in the result, unless it is erased.
 *
 * Within a run, it alternates between the index and the log. It scans the log while matches are dense, and whenever the
 * index has cost many pages without a result, as a wide prefix does. A call therefore costs about as much as the cheaper
 * of the two, without an estimate that skewed keys could defeat.
 */
import { UnreadableFrameError } from '@fleetmq/record';
import { assert, DomainError, isDomainError, nextSlice, StepMeter } from '@fleetmq/shared';
import { type ErasedRanges, Erasures } from './erasures.ts';
import type { KeyIndex } from './key-index.ts';
import { compareKeys, KeyRanges, keyAfter, storedKey } from './key-ranges.ts';
import { type FoundRecord, RecordReader } from './record-reader.ts';
import { LostRunError, type Offsets, type Run } from './run.ts';
import { holesIn } from './run-list.ts';
import { type Candidate, RunSearch, visitEntries } from './search.ts';

export type LookupOrder = 'oldest-first' | 'newest-first' | 'newest-per-key';

/** Where a lookup continues. It refers to no file, so it is valid at every replica. */
export interface LookupPosition {
  /** The next offset, or in descending order the one after it. */
  readonly offset: number;
  /** The number of records that count toward the limit so far. */
  readonly count: number;
  /** With `newest-per-key`, the key that the other fields refer to. All smaller ones are finished. */
  readonly key: Uint8Array;
}

export interface LookupRequest extends Offsets {
  readonly keys: KeyRanges;
  readonly order: LookupOrder;
  readonly limit: number;
  /** If so, nothing is returned before all later offsets are indexed. */
  readonly mayHaveMarkers: boolean;
  readonly position?: LookupPosition | undefined;
}

export interface LookupBudget {
  isLate(): boolean;
  /** Resolves with undefined if the time is over first. */
  wait<Result>(promise: Promise<Result>): Promise<{ readonly value: Result } | undefined>;
  /** Charges for a record, or returns false if it does not fit. */
  admit(record: FoundRecord): boolean;
}

export interface LookupResult {
  readonly records: readonly FoundRecord[];
  /** After an UnreadableFrameError, it is past the frames that could not be read. */
  readonly position: LookupPosition;
  readonly isFinished: boolean;
  /** There are then no records. An error after some records is left to the next call. */
  readonly error: DomainError | undefined;
}

/** The lookup begins to scan once this many entries were, on average, at most `denseGap` offsets apart. */
const denseEntries = 16;
const denseGap = 128;
/** Reading one record costs about as much as scanning this many bytes. */
const bytesPerRead = 16 * 1024;
/** Scanning is this many times more expensive in tiered storage. */
const remoteCost = 16;
/** A search reads a few pages, and often a record. */
const searchesPerStep = 4;
/** Thrown when the time is over or the response is full. */
const interruption = new Error('the lookup was interrupted');

export function lookUp(index: KeyIndex, request: LookupRequest, budget: LookupBudget): Promise<LookupResult> {
  return new Lookup(index, request, budget).run();
}

class Density {
  #firstOffset: number;
  #count = 0;

  constructor(firstOffset: number) {
    this.#firstOffset = firstOffset;
  }

  /** Counts an entry, and returns whether it completes a dense group. */
  isHighAt(offset: number): boolean {
    if (++this.#count < denseEntries) return false;
    const distance = Math.abs(offset - this.#firstOffset);
    this.#firstOffset = offset;
    this.#count = 0;
    return distance <= denseEntries * denseGap;
  }
}

class Lookup {
  readonly #index: KeyIndex;
  readonly #request: LookupRequest;
  readonly #budget: LookupBudget;
  readonly #isDescending: boolean;
  readonly #evictions: number;
  readonly #reader: RecordReader;
  readonly #records: FoundRecord[] = [];
  /** The unreadable runs that have been confirmed in this call. */
  readonly #unreadable = new Map<Run, UnreadableFrameError>();
  readonly #firstOffset: number;
  readonly #meter = new StepMeter(searchesPerStep);
  #offset: number;
  #count: number;
  #key: Uint8Array;
  #canScan = true;
  /** The markers before this offset are taken from the index, and the later ones from `#unstable`. */
  #stableEnd: number;
  #unstable: ErasedRanges = new Map();

  constructor(index: KeyIndex, request: LookupRequest, budget: LookupBudget) {
    const { source, resources } = index;
    const { from, to, position } = request;
    this.#index = index;
    this.#request = request;
    this.#budget = budget;
    this.#isDescending = request.order !== 'oldest-first';
    this.#stableEnd = source.stableEnd();
    this.#evictions = resources.evictions;
    assert(to <= this.#stableEnd, `a lookup up to ${to} would pass the last stable offset`);
    this.#offset = this.#isDescending ? Math.min(position?.offset ?? to, to) : Math.max(position?.offset ?? from, from);
    this.#firstOffset = this.#offset;
    this.#count = position?.count ?? 0;
    this.#key = position?.key ?? new Uint8Array(0);
    const read = (offset: number, maxBytes: number) =>
      offset < source.log.startOffset ? this.#wait(source.read(offset, maxBytes)) : source.read(offset, maxBytes);
    this.#reader = new RecordReader({ log: source.log, read }, request.keys, resources.ports);
  }

  async run(): Promise<LookupResult> {
    try {
      await this.#index.prepare();
      if (this.#request.mayHaveMarkers) await this.#findUnstableMarkers();
      if (this.#request.order === 'newest-per-key') await this.#walkEachKey();
      else await this.#walk(this.#request.keys);
      return this.#result(true, undefined);
    } catch (error) {
      if (error === interruption) return this.#result(false, undefined);
      if (!isDomainError(error)) throw error;
      return this.#result(false, this.#records.length === 0 ? error : undefined);
    }
  }

  async #findUnstableMarkers(): Promise<void> {
    const { source, unstableMarkers } = this.#index;
    const end = source.highWatermark();
    let markers = unstableMarkers.upTo(end);
    for (; markers === undefined; markers = unstableMarkers.upTo(end)) {
      await this.#attempt(() => this.#wait(unstableMarkers.extend()));
    }
    this.#unstable = Map.groupBy(markers, ({ name }) => name);
    this.#stableEnd = source.stableEnd();
  }

  #result(isFinished: boolean, error: DomainError | undefined): LookupResult {
    const position = { offset: this.#offset, count: this.#count, key: this.#key };
    return { records: this.#records, position, isFinished, error };
  }

  /** The offsets that the position has not passed. */
  get #remaining(): Offsets {
    const { from, to } = this.#request;
    if (!this.#isDescending) return { from: this.#offset, to };
    return { from: Math.max(from, this.#index.source.startOffset()), to: this.#offset };
  }

  get #remainingCount(): number {
    return this.#request.limit - this.#count;
  }

  async #walkEachKey(): Promise<void> {
    this.#reader.keepRecords(this.#request.limit);
    for (;;) {
      const range = this.#request.keys.firstEndingAfter(this.#key);
      if (range === undefined) return;
      if (compareKeys(this.#key, range.low) < 0) this.#moveToKey(range.low);
      if (!range.isPrefix) await this.#walkKey(range.low);
      else await this.#attempt(() => this.#walkNextKeyBefore(range.high));
    }
  }

  async #walkNextKeyBefore(high: Uint8Array): Promise<void> {
    const range = { from: this.#remaining.from, to: this.#request.to };
    if (!(await this.#isIndexed(range))) return;
    const { runs } = this.#index;
    let next = high;
    for (const run of runs) {
      const keys = new KeyRanges([{ low: this.#key, high: next, isPrefix: true }]);
      await visitEntries(run, run.summary.records, { ...range, keys }, ({ key, keyLength }) => {
        next = key.slice(0, keyLength);
        return false;
      });
    }
    if (compareKeys(next, this.#key) > 0) this.#moveToKey(next);
    if (next !== high) await this.#walkKey(next);
  }

  async #walkKey(key: Uint8Array): Promise<void> {
    await this.#walk(KeyRanges.of([key]));
    this.#moveToKey(keyAfter(key));
  }

  #moveToKey(key: Uint8Array): void {
    this.#key = key;
    this.#offset = this.#request.to;
    this.#count = 0;
  }

  async #walk(keys: KeyRanges): Promise<void> {
    while (this.#remainingCount > 0 && this.#remaining.from < this.#remaining.to) {
      const start = this.#index.source.startOffset();
      if (this.#remaining.from < start) {
        throw new DomainError('OFFSET_OUT_OF_RANGE', `offset ${this.#offset} is before the log start, ${start}`);
      }
      await this.#attempt(() => this.#step(keys));
    }
  }

  /** Runs a step, which the caller repeats if a run or the start of the log has gone in the meantime. */
  async #attempt(step: () => Promise<void>): Promise<void> {
    const start = this.#index.source.startOffset();
    if (this.#budget.isLate()) throw interruption;
    try {
      await step();
    } catch (error) {
      const isOutOfRange = isDomainError(error) && error.code === 'OFFSET_OUT_OF_RANGE';
      if (error instanceof LostRunError) this.#index.onLost(error);
      else if (!isOutOfRange || this.#index.source.startOffset() === start) throw error;
    }
    if (this.#meter.add()) await nextSlice(this.#index.resources.ports.timers);
  }

  async #step(keys: KeyRanges): Promise<void> {
    const later = { from: this.#offset, to: this.#stableEnd };
    if (this.#request.mayHaveMarkers && !(await this.#isIndexed(later))) return;
    const { runs } = this.#index;
    const remaining = this.#remaining;
    const offset = this.#isDescending ? remaining.to - 1 : remaining.from;
    const run = runs.find(({ from, to }) => from <= offset && offset < to);
    if (run === undefined) {
      const hole = holesIn(runs, remaining).at(this.#isDescending ? -1 : 0);
      if (hole !== undefined) await this.#wait(this.#index.extend(hole, this.#isDescending));
      return;
    }
    const part = { from: Math.max(run.from, remaining.from), to: Math.min(run.to, remaining.to) };
    if (!run.isUnreadable) return this.#walkRun(run, part, keys, new Erasures(runs, this.#unstable, part.from));
    const error = await this.#confirmUnreadable(run);
    if (error !== undefined) this.#failOn(error, part);
  }

  /** Returns whether the range is indexed, as far as it can be read. Otherwise it has made progress toward that. */
  async #isIndexed(range: Offsets): Promise<boolean> {
    const { runs, writeFailure, resources } = this.#index;
    const hole = holesIn(runs, range).at(-1);
    if (hole !== undefined) {
      // The range fits neither on the disk nor into memory.
      if (writeFailure !== undefined && resources.evictions > this.#evictions) throw writeFailure;
      await this.#wait(this.#index.extend(hole, false));
      return false;
    }
    const doubtful = runs.find(
      (run) => run.isUnreadable && run.to > range.from && run.from < range.to && !this.#unreadable.has(run),
    );
    if (doubtful !== undefined) await this.#confirmUnreadable(doubtful);
    return doubtful === undefined;
  }

  /** Returns undefined if the frames have been repaired. Throws if an intact replica may still take over. */
  async #confirmUnreadable(run: Run): Promise<UnreadableFrameError | undefined> {
    try {
      if (!this.#unreadable.has(run)) await this.#reader.find({ offset: run.from, locator: undefined });
    } catch (error) {
      if (!(error instanceof UnreadableFrameError)) throw error;
      this.#unreadable.set(run, error);
    }
    if (!this.#unreadable.has(run)) this.#index.forget(run);
    return this.#unreadable.get(run);
  }

  async #walkRun(run: Run, part: Offsets, keys: KeyRanges, erasures: Erasures): Promise<void> {
    const isDescending = this.#isDescending;
    const isErased = (key: Uint8Array, offsets: Offsets) => erasures.cover(key, offsets);
    const search = new RunSearch(run, { keys, isDescending, includesMarkers: !isDescending, isErased });
    const density = new Density(this.#offset);
    let isScanning = false;
    while (this.#remainingCount > 0) {
      const range = isDescending ? { from: part.from, to: this.#offset } : { from: this.#offset, to: part.to };
      if (range.from >= range.to) return;
      if (isScanning) isScanning = await this.#scan(range, keys, erasures);
      else {
        const next = await search.next(range, this.#pagesMax());
        if (next === 'done') return this.#pass(range);
        const prefersScan = next === 'costly' || ((await this.#take(next, erasures)) && density.isHighAt(next.offset));
        isScanning = prefersScan && this.#canScan;
      }
      if (this.#meter.add()) await nextSlice(this.#index.resources.ports.timers);
      if (this.#remainingCount > 0 && this.#budget.isLate()) throw interruption;
    }
  }

  #pagesMax(): number {
    const { source, resources } = this.#index;
    if (!this.#canScan) return Number.POSITIVE_INFINITY;
    const isRemote = this.#offset - Number(this.#isDescending) < source.log.startOffset;
    return resources.limits.searchPages * (isRemote ? remoteCost : 1);
  }

  /** Returns false if the candidate is erased. */
  async #take(candidate: Candidate, erasures: Erasures): Promise<boolean> {
    const { key, offset, locator } = candidate;
    const offsets = { from: offset, to: offset + 1 };
    assert(
      this.#isDescending ? offset < this.#offset : offset >= this.#offset,
      'a lookup would return an offset twice',
    );
    const isErased = locator !== undefined && (await erasures.cover(key, offsets));
    // If the read is interrupted, the next call need not repeat the search.
    this.#offset = this.#isDescending ? offsets.to : offsets.from;
    try {
      const record = isErased ? undefined : await this.#reader.find(candidate);
      if (record !== undefined) this.#emit(record);
    } catch (error) {
      if (error instanceof UnreadableFrameError) this.#failOn(error, { from: offset, to: error.resumeOffset });
      throw error;
    }
    this.#pass(offsets);
    return !isErased;
  }

  /** Scans one window, and returns whether that was cheaper than reading its matches one by one. */
  async #scan(range: Offsets, keys: KeyRanges, erasures: Erasures): Promise<boolean> {
    const window = await this.#reader.scan(range, this.#isDescending).catch((error: unknown) => {
      if (!isDomainError(error)) throw error;
      return undefined;
    });
    // The index knows whether the frames that cannot be read matter.
    this.#canScan = window !== undefined;
    if (window === undefined) return false;
    let savedBytes = 0;
    for (const record of this.#isDescending ? window.records.toReversed() : window.records) {
      const { offset, isMarker } = record;
      if (offset < range.from || offset >= range.to || (isMarker && this.#isDescending)) continue;
      const key = storedKey(record.key, this.#index.resources.ports.checksum);
      const offsets = { from: offset, to: offset + 1 };
      if (!keys.has(key) || (!isMarker && (await erasures.cover(key, offsets)))) continue;
      this.#emit(record);
      this.#pass(offsets);
      if (this.#remainingCount <= 0) return true;
      savedBytes += bytesPerRead + record.frame.length;
    }
    this.#pass({ from: Math.max(window.from, range.from), to: Math.min(window.to, range.to) });
    return savedBytes >= window.bytes;
  }

  #emit(record: FoundRecord): void {
    if (!this.#budget.admit(record)) throw interruption;
    // The frame shares its memory with the other matches of its batch, in a buffer of the batch's size.
    const { frame } = record;
    this.#records.push(2 * frame.length > frame.buffer.byteLength ? record : { ...record, frame: frame.slice() });
    this.#count++;
  }

  #pass({ from, to }: Offsets): void {
    this.#offset = this.#isDescending ? from : to;
  }

  #failOn(error: UnreadableFrameError, unreadable: Offsets): never {
    // A reader first learns how far it has got, so that the error names only the unreadable offsets.
    if (!this.#isDescending && this.#offset > this.#firstOffset) throw interruption;
    if (this.#records.length === 0) this.#pass(unreadable);
    throw error;
  }

  async #wait<Result>(promise: Promise<Result>): Promise<Result> {
    const outcome = await this.#budget.wait(promise);
    if (outcome === undefined) throw interruption;
    return outcome.value;
  }
}
