/** Sends the results and progress of a valid query, until it ends, is closed or reaches one of its budgets. */

import { type AggregateRow, GroupTable, type Match, type QueryPlan } from '@fleetmq/query';
import type { RawContext } from '@fleetmq/rpc';
import type { TopicPartitionName } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared';
import { assertRecordFits } from '../../wire/oversized-result.ts';
import { encodeQueryResponse, encodeResult, type QueryResponseInit } from '../../wire/query.ts';
import { drained, type OpenCall, type Queries } from './queries.ts';
import type { QueryControl } from './query-control.ts';
import type { Budgets } from './query-spec.ts';
import type { Scanner } from './scanner.ts';

export interface QueryRunOptions {
  readonly queries: Queries;
  readonly context: RawContext;
  readonly call: OpenCall;
  readonly control: QueryControl;
  readonly scanner: Scanner;
  readonly plan: QueryPlan;
  readonly budgets: Budgets;
  readonly follows: boolean;
  readonly windowMs: number;
}

type StopReason = 'end' | 'closed' | 'limit' | 'scan_bytes_max' | 'time_max';

/** Live progress is checked between polls, so an idle query sends it every 4 s or so. */
const intervalMs = { historyProgress: 250, liveProgress: 3_000, rows: 1_000, poll: 2_000 };

export class QueryRun {
  readonly #options: QueryRunOptions;
  readonly #groups: GroupTable | undefined;
  #sent = 0;
  #resultsMax: number;
  #scannedBytesMax = 0;
  #deadlineMs = 0;
  #progressDueMs: number;
  #rowsDueMs: number;

  constructor(options: QueryRunOptions) {
    this.#options = options;
    this.#groups = options.plan.isAggregate ? new GroupTable(options.plan) : undefined;
    this.#resultsMax = options.budgets.results;
    this.#progressDueMs = this.#nowMs() + intervalMs.historyProgress;
    this.#rowsDueMs = this.#nowMs() + intervalMs.rows;
    this.#renewBudgets();
  }

  async *responses(): AsyncGenerator<Uint8Array> {
    const { control, scanner } = this.#options;
    for (;;) {
      const reason = yield* this.#runUntilStopped();
      this.#refusePartialAggregate(reason);
      yield* this.#rows(this.#groups?.takeChanges());
      const pageToken = reason === 'end' ? new Uint8Array(0) : this.#token();
      yield this.#encode({ case: 'done', value: { reason, progress: this.#totals(), pageToken } });
      if (reason === 'end' || reason === 'closed') return;
      this.#options.call.hold(scanner.bufferedBytes + (this.#groups?.bytes ?? 0));
      yield* this.#waitUntil(() => control.more > 0 || !control.staysOpen);
      if (control.more === 0 && !control.staysOpen) return;
    }
  }

  async *#runUntilStopped(): AsyncGenerator<Uint8Array, StopReason> {
    const { control, scanner, context, follows } = this.#options;
    for (;;) {
      context.signal.throwIfAborted();
      if (control.closing.aborted) return 'closed';
      if (context.draining.aborted) {
        yield this.#progress();
        throw drained();
      }
      if (control.isPaused) {
        yield* this.#pause();
        continue;
      }
      if (control.more > 0) this.#renewBudgets();
      const next = this.#sent < this.#resultsMax ? scanner.take() : undefined;
      if (next !== undefined) {
        this.#sent++;
        // The token that follows a live burst lets the caller resume without duplicates.
        if (scanner.isLive) this.#progressDueMs = 0;
        yield this.#result(next.source, next.match);
      } else if (scanner.isAtEnd) {
        if (!follows) return 'end';
        scanner.goLive();
        yield* this.#rows(this.#groups?.takeChanges());
        yield this.#progress();
      } else {
        const reason = this.#exhaustedBudget();
        if (reason !== undefined) return reason;
        yield* this.#dueUpdates();
        yield* this.#rows(await this.#read());
      }
    }
  }

  #exhaustedBudget(): StopReason | undefined {
    const { scanner } = this.#options;
    if (this.#sent >= this.#resultsMax) return 'limit';
    if (this.#nowMs() >= this.#deadlineMs) return 'time_max';
    // If a page could end before every partition had been read, the next page might end at the same position.
    const isOver = !scanner.isLive && scanner.budgetedBytes >= this.#scannedBytesMax && scanner.hasReadAll;
    return isOver ? 'scan_bytes_max' : undefined;
  }

  /** A caller that set no budget expects totals, and might not check why the query stopped. */
  #refusePartialAggregate(reason: StopReason): void {
    const { budgets, scanner } = this.#options;
    if (this.#groups === undefined || (reason !== 'scan_bytes_max' && reason !== 'time_max')) return;
    if (budgets.isRequested[reason]) return;
    const limit = reason === 'time_max' ? '10 minutes' : `${budgets.scanBytes} bytes (see query.scan-bytes)`;
    const text = `the aggregate reached the limit of ${limit} after ${Math.floor(scanner.fraction * 100)}% of its records`;
    throw new LimitExceeded(`${text}: start later, or end at an offset`, {
      retriable: false,
      setting: reason === 'time_max' ? undefined : 'query.scan-bytes',
    });
  }

  #renewBudgets(): void {
    const { control, scanner, budgets } = this.#options;
    this.#resultsMax += control.more;
    control.more = 0;
    this.#scannedBytesMax = scanner.budgetedBytes + budgets.scanBytes;
    this.#deadlineMs = this.#nowMs() + budgets.timeMs;
  }

  async *#pause(): AsyncGenerator<Uint8Array> {
    const { control } = this.#options;
    const pausedAtMs = this.#nowMs();
    yield this.#progress();
    yield* this.#waitUntil(() => !control.isPaused);
    this.#deadlineMs += this.#nowMs() - pausedAtMs;
  }

  async *#waitUntil(isMet: () => boolean): AsyncGenerator<Uint8Array> {
    const { control, queries, context } = this.#options;
    for await (const _ of control.waitUntil(isMet, queries.deps.upstreams, context)) yield this.#progress();
  }

  *#dueUpdates(): Generator<Uint8Array> {
    if (this.#options.follows && this.#groups?.hasChanges === true && this.#nowMs() >= this.#rowsDueMs) {
      this.#rowsDueMs = this.#nowMs() + intervalMs.rows;
      this.#progressDueMs = 0;
      yield* this.#rows(this.#groups.takeChanges());
    }
    if (this.#nowMs() >= this.#progressDueMs) yield this.#progress();
  }

  /** Returns the rows of the windows that had to be closed. */
  async #read(): Promise<readonly AggregateRow[]> {
    const { scanner, queries, call, control, follows, windowMs } = this.#options;
    const groups = this.#groups;
    const dueMs = Math.min(this.#deadlineMs, groups?.hasChanges === true ? this.#rowsDueMs : Number.POSITIVE_INFINITY);
    const waitMs = Math.max(0, Math.min(intervalMs.poll, dueMs - this.#nowMs()));
    const heldBytes = () => scanner.bufferedBytes + (groups?.bytes ?? 0);
    call.hold(heldBytes());
    try {
      const matchesMax = (): number => this.#resultsMax - this.#sent;
      const results = await scanner.read({ matchesMax, waitMs, parallelism: queries.parallelism });
      for (const result of results) groups?.merge(result.groups, result.aggregateFailures);
    } catch (error) {
      if (error !== control.closing.reason) throw error;
    }
    // While reading history, only windows that every partition has passed are closed, so that no historical record is
    // late.
    const closed = groups?.makeRoom(follows ? scanner.watermarkMs - windowMs : Number.NEGATIVE_INFINITY);
    call.hold(heldBytes());
    return closed ?? [];
  }

  /** The generator must not keep the result in a variable, which would hold its memory for as long as the stream is quiet. */
  #result(source: TopicPartitionName, match: Match): Uint8Array {
    const { call, control, queries } = this.#options;
    const result = encodeResult(control.id, source, match);
    assertRecordFits(source, match.offset, result.length, queries.deps.config.limits['message-bytes']);
    return call.metered(result);
  }

  *#rows(rows: readonly AggregateRow[] = []): Generator<Uint8Array> {
    for (const { key, cells, isClosed } of rows) {
      yield this.#options.call.metered(
        this.#encode({ case: 'row', value: { key, cells: [...cells], closed: isClosed } }),
      );
    }
  }

  #progress(): Uint8Array {
    const { isLive } = this.#options.scanner;
    this.#progressDueMs = this.#nowMs() + (isLive ? intervalMs.liveProgress : intervalMs.historyProgress);
    return this.#encode({ case: 'progress', value: { ...this.#totals(), pageToken: this.#token() } });
  }

  #totals() {
    const { totals, fraction, isLive } = this.#options.scanner;
    return {
      scannedRecords: BigInt(totals.scannedRecords),
      scannedBytes: BigInt(totals.scannedBytes),
      matchedRecords: BigInt(this.#groups?.records ?? this.#sent),
      fraction,
      failedRecords: BigInt(totals.failedRecords + (this.#groups?.failedRecords ?? 0)),
      firstFailure: totals.firstFailure || (this.#groups?.firstFailure ?? ''),
      aggregateFailures:
        this.#groups?.failures.map((failure) => ({ ...failure, records: BigInt(failure.records) })) ?? [],
      lateRecords: BigInt(this.#groups?.lateRecords ?? 0),
      deletedOffsets: BigInt(totals.deletedOffsets),
      live: isLive,
    };
  }

  #token(): Uint8Array {
    return this.#groups === undefined ? this.#options.scanner.token() : new Uint8Array(0);
  }

  #encode(part: NonNullable<QueryResponseInit['part']>): Uint8Array {
    return encodeQueryResponse({ queryId: this.#options.control.id, part });
  }

  #nowMs(): number {
    return this.#options.queries.deps.upstreams.clock.monotonicMs();
  }
}
