/**
 * The state of one query across the streams that it takes. It builds each request, turns the gateway's messages into
 * results, and decides when the query has stopped. It does no I/O.
 *
 * A gateway bounds every stream, whereas the caller's query stops only at the caller's own limit and budgets. If a
 * stream stops for any other reason, the next one continues from its page token.
 */
import type { QueryDone, QueryProgress as WireProgress } from '@fleetmq/gen/streaming/stream';
import { type Clock, DomainError } from '@fleetmq/shared';
import { AggregateTable } from './aggregate-table.ts';
import type { QueryOptions } from './options.ts';
import { noProgress, type QueryProgress } from './progress.ts';
import { QueryRecord } from './record.ts';
import type { ResumePoint } from './resume-point.ts';
import { type QueryRow, toRow } from './row.ts';
import { type QueryShape, toShape } from './shape.ts';
import type { Attempt, QueryPart } from './wire.ts';

/** Why a query stopped: it read everything, or it reached the option of that name. */
export type StopReason = 'end' | 'limit' | 'scanBytesMax' | 'timeMaxMs';

export type QueryResult = QueryRecord<unknown, unknown> | QueryRow;

/** The most results that one stream may ask for. */
const streamResultsMax = 1_000_000;
/** How often an aggregate may start over without finishing its history. Its token may never last long enough. */
const restartsMax = 5;

export class QueryRun {
  readonly table: AggregateTable = new AggregateTable();
  readonly point: ResumePoint;
  shape: QueryShape | undefined;
  progress: QueryProgress = noProgress;
  stopReason: StopReason | undefined;
  /** Whether the current stream has sent its `started` part. */
  hasStarted = false;
  /** Whether the current stream has read its history, and another one could take its place. */
  canResume = false;
  readonly #options: QueryOptions<unknown, unknown>;
  readonly #clock: Clock;
  #before = noProgress;
  #delivered = 0;
  #restarts = 0;
  /** Whether the gateway ends the current stream exactly at the caller's limit. */
  #isLimitExact = false;
  #startedAtMs: number | undefined;

  constructor(options: QueryOptions<unknown, unknown>, point: ResumePoint, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
    this.point = point;
  }

  /** Returns what the next stream asks for. */
  nextAttempt(): Attempt {
    const { scanBytesMax, timeMaxMs } = this.#options;
    const pageToken = this.point.rewind();
    if (this.hasStarted && pageToken.length === 0) this.#startOver();
    this.hasStarted = false;
    this.canResume = false;
    this.#before = this.shape?.isAggregate ? noProgress : this.progress;
    this.#startedAtMs ??= this.#clock.monotonicMs();
    const elapsedMs = this.#clock.monotonicMs() - this.#startedAtMs;
    return {
      pageToken,
      limit: this.#nextLimit(),
      scanBytesMax: scanBytesMax && Math.max(1, scanBytesMax - this.#before.scannedBytes),
      timeMaxMs: timeMaxMs && Math.max(1, timeMaxMs - elapsedMs),
    };
  }

  /** Takes a message of the current stream, and returns the results to deliver. */
  receive(part: QueryPart): readonly QueryResult[] {
    switch (part.case) {
      case 'started':
        this.hasStarted = true;
        this.shape = toShape(part.value);
        return [];
      case 'match': {
        if (part.value.kind.case !== 'record') return [];
        const record = new QueryRecord(part.value.kind.value, this.#options);
        return this.#accept(record) ? [record] : [];
      }
      case 'row': {
        const row = toRow(part.value, this.shape?.columns ?? []);
        return (row.source === undefined ? this.table.stage(row) : this.#accept(row.source)) ? [row] : [];
      }
      case 'progress':
        this.point.advance(part.value.pageToken);
        this.#report(part.value);
        this.canResume ||= part.value.live && (part.value.pageToken.length > 0 || this.#options.from !== 'latest');
        return part.value.live ? this.#publish() : [];
      case 'done':
        return this.#finish(part.value);
      default:
        return [];
    }
  }

  /**
   * An aggregate refuses any limit, and only the gateway can tell for certain whether a query is one. 0 is its default.
   */
  #nextLimit(): number {
    const { limit, follow, select = [], groupBy, windowMs } = this.#options;
    const left = (limit ?? Number.POSITIVE_INFINITY) - this.#delivered;
    this.#isLimitExact = left <= streamResultsMax && !this.point.expectsRepeats;
    if (this.#isLimitExact) return Math.max(1, left);
    const mayAggregate =
      (groupBy ?? windowMs) !== undefined ||
      /\b(count|sum|min|max|avg|median|(approx_)?(count_distinct|percentile))\s*\(/.test(select.join());
    return limit === undefined && (follow || (this.shape?.isAggregate ?? mayAggregate)) ? 0 : streamResultsMax;
  }

  /** The last stream left no page token, so the next one reads the history again. */
  #startOver(): void {
    if (this.#options.from === 'latest' && this.#options.follow === true) {
      const text = `the connection was lost, and this query cannot find its start again: use a Date instead of "latest"`;
      throw new DomainError('NOT_AVAILABLE', text, { retriable: false });
    }
    if (++this.#restarts > restartsMax) {
      const text = `the connection was lost ${this.#restarts} times before the query had read its history`;
      throw new DomainError('NOT_AVAILABLE', text);
    }
    this.table.restart();
  }

  #accept({ topic, partition, offset }: NonNullable<QueryRow['source']>): boolean {
    const { limit } = this.#options;
    // The limit was reached just before a reconnect.
    if (this.#delivered === limit) this.stopReason = 'limit';
    if (this.#delivered === limit || !this.point.accept(topic, partition, offset)) return false;
    this.progress = { ...this.progress, matchedRecords: ++this.#delivered };
    if (this.#delivered === limit && !this.#isLimitExact) this.stopReason = 'limit';
    return true;
  }

  #report(stream: WireProgress): void {
    const totals = addProgress(this.#before, stream);
    this.progress = this.shape?.isAggregate ? totals : { ...totals, matchedRecords: this.#delivered };
    this.#options.onProgress?.(this.progress);
  }

  #publish(): readonly QueryRow[] {
    this.#restarts = 0;
    return this.table.publish();
  }

  #finish({ reason, progress, pageToken }: QueryDone): readonly QueryRow[] {
    this.point.advance(pageToken);
    if (progress !== undefined) this.#report(progress);
    this.stopReason = this.#stopReasonOf(reason);
    return this.stopReason === undefined ? [] : this.#publish();
  }

  #stopReasonOf(reason: string): StopReason | undefined {
    const { limit, scanBytesMax, timeMaxMs } = this.#options;
    if (reason === 'end') return 'end';
    if (this.#delivered === limit) return 'limit';
    if (reason === 'scan_bytes_max' && scanBytesMax !== undefined) return 'scanBytesMax';
    return reason === 'time_max' && timeMaxMs !== undefined ? 'timeMaxMs' : undefined;
  }
}

/** A gateway counts from zero on each stream, so this adds the totals of the current stream to those `before` it. */
function addProgress(before: QueryProgress, stream: WireProgress): QueryProgress {
  // An aggregate query starts again on each stream, so these have nothing before them.
  const aggregateFailures = stream.aggregateFailures.map(({ column, records, first }) => ({
    column,
    records: Number(records),
    first,
  }));
  return {
    fraction: stream.fraction === 1 ? 1 : before.fraction + (1 - before.fraction) * stream.fraction,
    scannedRecords: before.scannedRecords + Number(stream.scannedRecords),
    scannedBytes: before.scannedBytes + Number(stream.scannedBytes),
    matchedRecords: before.matchedRecords + Number(stream.matchedRecords),
    failedRecords: before.failedRecords + Number(stream.failedRecords),
    firstFailure: before.firstFailure ?? (stream.firstFailure || undefined),
    ...(aggregateFailures.length > 0 && { aggregateFailures }),
    lateRecords: before.lateRecords + Number(stream.lateRecords),
    deletedOffsets: before.deletedOffsets + Number(stream.deletedOffsets),
    isLive: stream.live,
  };
}
