/**
 * Reads partitions for a query or subscription, has the evaluator scan them, and returns the matches. It reads only on
 * demand, so a slow or paused caller costs nothing but the matches that are already buffered.
 *
 * History and live data differ only in how they are fetched. Both advance the same offsets, so no record can be missed
 * or duplicated between them, and a failed fetch, as in a leader change, is simply retried from those offsets.
 */
import { isTiered, newestSchema } from '@fleetmq/metadata';
import type { Chunk, Evaluator, Match, QueryPlan, QueryText, ScanResult } from '@fleetmq/query';
import { DomainError, isDomainError, whenAborted } from '@fleetmq/shared';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import { firstInOrder, PartitionScan } from '../../domain/query/partition-scan.ts';
import type { FetchContext } from '../fetch/fetch-calls.ts';
import { fetchRanges } from './fetch-ranges.ts';
import { Selection, type SelectionDeps, type SelectionParams } from './selection.ts';

export interface ScannerDeps extends SelectionDeps {
  readonly evaluator: Evaluator;
}

export interface ScannerCall {
  readonly context: FetchContext;
  readonly clientId: string;
  /** Accounts for bytes that were read but will not be sent, and returns how long to wait before reading more. */
  readonly charge: (bytes: number) => number;
}

export interface ReadOptions {
  /** Called when the records have arrived, which may be after a long wait. */
  readonly matchesMax: () => number;
  /** Counts the matches above `matchesMax` in `skippedRecords`, instead of leaving them for the next read. */
  readonly skipsExcess?: boolean;
  /** How long to wait for new records when live. */
  readonly waitMs: number;
  /** How many partitions of the history to read at once. Default: 1. */
  readonly parallelism?: number;
}

/** The approximate limits on buffered matches, per partition and in total. */
const matchBytes = { partition: 4 * 1024 * 1024, total: 16 * 1024 * 1024 };
/** Every open query and subscription can be fetching at once, for example after a burst of records. */
const fetchBytesMax = (): number => scaleToMemory(1024, 128) * 1024;
/** The fetches of a scan's tiered partitions share a total, so that a broker's cache can hold what each is reading. */
const tieredBytes = { total: (): number => scaleToMemory(12 * 1024, 2 * 1024) * 1024, min: 16 * 1024 };
/** A scanner that is keeping up waits this long between fetches, so that frequent small writes are read together. */
const lingerMs = 20;
/** How long a fetch of the history waits for records that the leader is loading from tiered storage. */
const historyWaitMs = 1_000;
const retryMs = 100;
/** How long a partition may be unreadable before the scan fails. A failover takes much less. */
const outageMaxMs = 30_000;

/** Checks a query, including its fields if all its topics have schemas. Rejects as `Evaluator.run` does. */
export function planQuery(
  { evaluator, upstreams }: ScannerDeps,
  text: QueryText,
  topics: readonly string[],
): Promise<QueryPlan> {
  const schemas = [...new Set(topics)].map((topic) => newestSchema(upstreams.image.topicByName(topic)));
  return evaluator.run('plan', { ...text, schemas: schemas.every((each) => each !== undefined) ? schemas : undefined });
}

export class Scanner {
  readonly totals = {
    scannedRecords: 0,
    scannedBytes: 0,
    skippedRecords: 0,
    failedRecords: 0,
    deletedOffsets: 0,
    firstFailure: '',
  };
  /**
   * The bytes that count against the scan budget. An end time makes a scan search the rest of the log for late records,
   * and a read that finds none is free, or a short range at the start of a long log could never be queried.
   */
  budgetedBytes = 0;
  isLive: boolean;
  readonly #deps: ScannerDeps;
  readonly #call: ScannerCall;
  readonly #query: QueryText;
  readonly #selection: Selection;
  readonly #scans: PartitionScan[];
  readonly #historyOffsets: number;
  readonly #fetchBytesMax = fetchBytesMax();
  readonly #unreadableSinceMs = new Map<PartitionScan, number>();
  #delayMs = 0;

  private constructor(
    deps: ScannerDeps,
    call: ScannerCall,
    query: QueryText,
    selection: Selection,
    scans: PartitionScan[],
  ) {
    this.#deps = deps;
    this.#call = call;
    this.#query = query;
    this.#selection = selection;
    this.#scans = scans;
    this.isLive = selection.params.mode === 'live';
    this.#historyOffsets = this.#remainingOffsets();
  }

  static async open(deps: ScannerDeps, call: ScannerCall, query: QueryText, params: SelectionParams): Promise<Scanner> {
    const selection = await Selection.of(deps, params, call.context);
    const isBackward = params.mode === 'backward';
    const ranges = await selection.initialRanges();
    const tiered = new Set(
      ranges.filter(({ topic }) => isTiered(deps.upstreams.image.topicByName(topic)?.config ?? new Map())),
    );
    const fullBytes = fetchBytesMax();
    const shareBytes = Math.min(fullBytes, Math.max(tieredBytes.min, Math.floor(tieredBytes.total() / tiered.size)));
    const scans = ranges.map(
      (range) => new PartitionScan(range, isBackward, tiered.has(range) ? shareBytes : fullBytes),
    );
    // Equal timestamps are ordered by partition, and a backward scan reverses that too.
    return new Scanner(deps, call, query, selection, isBackward ? scans.reverse() : scans);
  }

  /** Whether the history has been read and all its matches have been taken. */
  get isAtEnd(): boolean {
    return !this.isLive && this.#scans.every((scan) => scan.isFinished);
  }

  /** Whether every partition has returned a record or has ended. Before that, no match can be known to be the first. */
  get hasReadAll(): boolean {
    return this.#scans.every((scan) => scan.isFinished || scan.lastTimestampMs !== undefined);
  }

  /** The time up to which the history of every partition has been read. */
  get watermarkMs(): number {
    return (this.isLive ? undefined : firstInOrder(this.#scans)?.rank) ?? Number.POSITIVE_INFINITY;
  }

  get fraction(): number {
    return this.isLive || this.#historyOffsets === 0 ? 1 : 1 - this.#remainingOffsets() / this.#historyOffsets;
  }

  get bufferedBytes(): number {
    return this.#scans.reduce((sum, scan) => sum + scan.bufferedBytes, 0);
  }

  /** The value that was passed to `token`, if this scanner has resumed from that token. */
  get unusedSinceMs(): number | undefined {
    return this.#selection.unusedSinceMs;
  }

  /** Returns a token that resumes after the matches that have been taken. */
  token(unusedSinceMs?: number): Uint8Array {
    const ranges = this.#scans.map((scan) => scan.remainder);
    return this.#selection.tokenOf(
      this.#selection.params.mode === 'backward' ? ranges.reverse() : ranges,
      unusedSinceMs,
    );
  }

  /** Switches to live data. Call it when `isAtEnd` is true. */
  goLive(): void {
    this.isLive = true;
    for (const scan of this.#scans) scan.high = Number.POSITIVE_INFINITY;
  }

  /** Returns the next match, or undefined if a read is needed first. Live matches do not wait for other partitions. */
  take(): { readonly source: PartitionScan; readonly match: Match } | undefined {
    const source = firstInOrder(this.isLive ? this.#scans.filter((scan) => scan.hasMatches) : this.#scans);
    const match = source?.take();
    return source && match && { source, match };
  }

  /** Call when `take` has returned undefined. It may read nothing. Returns the results of the scans that ran. */
  async read(options: ReadOptions): Promise<ScanResult[]> {
    const quotaMs = this.#call.charge(0);
    if (this.isLive) this.#addPartitions();
    // A long wait is split up, so that the caller can send progress and check its limits.
    if (quotaMs > 1_000 || this.#scans.length === 0) {
      await this.#pause(this.isLive ? options.waitMs : 1_000);
      return [];
    }
    if (quotaMs + this.#delayMs > 0) await this.#pause(Math.max(quotaMs, this.#delayMs));
    this.#delayMs = 0;
    if (this.isLive) {
      // The order rotates, so that the same partitions are not starved whenever the evaluator stops early.
      const first = this.#deps.upstreams.nextTurn() % this.#scans.length;
      return this.#readFrom([...this.#scans.slice(first), ...this.#scans.slice(0, first)], options);
    }
    const waiting = this.#scans.filter((scan) => !scan.isFinished && !scan.hasMatches);
    const next = waiting.sort((left, right) => left.rank - right.rank || 0).slice(0, options.parallelism ?? 1);
    return (await Promise.all(next.map((scan) => this.#readFrom([scan], options)))).flat();
  }

  async #readFrom(scans: readonly PartitionScan[], options: ReadOptions): Promise<ScanResult[]> {
    const { context, clientId, charge } = this.#call;
    const { isolationLevel } = this.#selection.params;
    const ranges = scans.map((scan) => scan.nextFetch());
    const maxBytes = this.isLive ? this.#fetchBytesMax : (ranges[0]?.maxBytes ?? 0);
    const request = {
      ranges,
      maxBytes,
      waitMs: this.isLive ? options.waitMs : historyWaitMs,
      isolationLevel,
      clientId,
    };
    using fetched = await fetchRanges(this.#deps.upstreams, request, context);
    this.#selection.checkTopics();
    const chunks = new Map<PartitionScan, Chunk>();
    let bytes = 0;
    for (const [index, scan] of scans.entries()) {
      const frames = await this.#framesOf(scan, fetched.results[index] as Uint8Array | DomainError);
      const chunk = frames && scan.chunkOf(frames);
      if (chunk !== undefined) chunks.set(scan, chunk);
      bytes += frames?.length ?? 0;
    }
    this.totals.scannedBytes += bytes;
    if (this.isLive && bytes < this.#fetchBytesMax / 16) this.#delayMs ||= lingerMs;
    const result = chunks.size === 0 ? undefined : await this.#evaluate(chunks, options);
    if (this.#selection.times.untilMs === undefined || (result?.scannedRecords ?? 0) > 0) this.budgetedBytes += bytes;
    charge(Math.max(0, bytes - scans.reduce((sum, scan) => sum + scan.bufferedBytes, 0)));
    return result === undefined ? [] : [result];
  }

  async #evaluate(chunks: ReadonlyMap<PartitionScan, Chunk>, options: ReadOptions): Promise<ScanResult> {
    const { image } = this.#deps.upstreams;
    const sharers = this.isLive ? 1 : this.#scans.length;
    const matchBytesMax = Math.min(matchBytes.partition, matchBytes.total / sharers);
    const result = await this.#deps.evaluator.run('scan', {
      query: this.#query,
      chunks: [...chunks.values()].map((chunk) => ({ ...chunk, schema: newestSchema(image.topicByName(chunk.topic)) })),
      times: this.#selection.times,
      isBackward: this.#selection.params.mode === 'backward',
      matchesMax: options.matchesMax(),
      skipsExcess: options.skipsExcess === true,
      matchBytesMax,
    });
    for (const [index, [scan, chunk]] of [...chunks].entries()) {
      const scanned = result.chunks[index];
      if (scanned !== undefined) scan.advance(chunk, scanned, matchBytesMax);
    }
    const { totals } = this;
    totals.scannedRecords += result.scannedRecords;
    totals.skippedRecords += result.skippedRecords;
    totals.failedRecords += result.failedRecords;
    totals.firstFailure ||= result.firstFailure;
    return result;
  }

  /** Returns the batches if there are any. Throws an error that is permanent, or that has lasted too long. */
  async #framesOf(scan: PartitionScan, result: Uint8Array | DomainError): Promise<Uint8Array | undefined> {
    if (!isDomainError(result) && (result.length > 0 || this.isLive)) {
      this.#unreadableSinceMs.delete(scan);
      return result.length > 0 ? result : undefined;
    }
    // A new leader's high watermark can briefly be lower than the end of the history.
    const error = isDomainError(result)
      ? result
      : new DomainError('NOT_AVAILABLE', `the leader of ${scan.topic}-${scan.partition} returns no records: try again`);
    if (error.code === 'OFFSET_OUT_OF_RANGE') {
      const [logStartOffset = 0] = await this.#selection.offsetsAt([scan], undefined);
      const skipped = scan.skipTo(logStartOffset);
      this.totals.deletedOffsets += skipped;
      if (skipped > 0) return undefined;
    }
    const nowMs = this.#deps.upstreams.clock.monotonicMs();
    const sinceMs = this.#unreadableSinceMs.get(scan) ?? nowMs;
    if (!error.retriable || nowMs - sinceMs >= outageMaxMs) throw error;
    this.#unreadableSinceMs.set(scan, sinceMs);
    this.#delayMs = retryMs;
    return undefined;
  }

  #addPartitions(): void {
    for (const target of this.#selection.addedPartitions()) {
      this.#scans.push(new PartitionScan({ ...target, low: 0, high: Number.POSITIVE_INFINITY }, false));
    }
  }

  #remainingOffsets(): number {
    return this.#scans.reduce((sum, { remainder }) => sum + remainder.high - remainder.low, 0);
  }

  async #pause(delayMs: number): Promise<void> {
    const { signal, draining } = this.#call.context;
    if (!draining.aborted) await this.#deps.upstreams.pause(delayMs, signal, (wake) => whenAborted(draining, wake));
    signal.throwIfAborted();
  }
}
