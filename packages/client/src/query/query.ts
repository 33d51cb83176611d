/** A query as the application sees it. `query-run.ts` holds its rules, and `reconnecting-stream.ts` its connection. */

import { DomainError } from '@fleetmq/shared';
import { checkNoOptions } from '../options/check-options.ts';
import { queryPart } from './on-demand.ts';
import { checkQueryOptions, type QueryOptions, topicsOf } from './options.ts';
import { noProgress, type QueryProgress } from './progress.ts';
import type { QueryRun, StopReason } from './query-run.ts';
import type { Selector } from './read-query.ts';
import { ResumePoint } from './resume-point.ts';
import type { QueryColumn } from './row.ts';
import { type StreamDeps, StreamLifetime } from './stream-lifetime.ts';

export interface QueryDeps extends StreamDeps {
  /** Creates another query on the same client. */
  readonly query: (options: QueryOptions<unknown, unknown>) => Query<unknown>;
}

/**
 * A query that `client.query` created. It starts when it is first read, and can be read once: with `for await`,
 * `toArray` or `tables`. It pauses while the loop asks for no results, and leaving the loop closes it.
 *
 * After a lost gateway or an expired token, it resumes without a gap or a duplicate. An aggregate resumes by reading
 * its history again, and meanwhile keeps its last values.
 */
export class Query<Result> implements AsyncIterable<Result>, AsyncDisposable {
  readonly #options: QueryOptions<unknown, unknown>;
  readonly #deps: QueryDeps;
  readonly #point: ResumePoint;
  readonly #stream: StreamLifetime;
  /** Created when the query is first read. */
  #run: QueryRun | undefined;

  constructor(options: QueryOptions<unknown, unknown>, deps: QueryDeps) {
    this.#options = checkQueryOptions('query()', options, deps.ports);
    if (topicsOf(this.#options).length === 0) throw new DomainError('INVALID_REQUEST', 'query() needs topic or topics');
    this.#deps = deps;
    this.#point = new ResumePoint('pageToken', this.#options.pageToken, this.#options.newestFirst);
    this.#stream = new StreamLifetime(this.#options, deps, this.#options.follow);
  }

  /**
   * The columns of the rows, known from the first result or progress report on. A query that returns records has none.
   */
  get columns(): readonly QueryColumn[] {
    return this.#run?.shape?.columns ?? [];
  }

  /** The totals so far. Check `failedRecords`, or a misspelled field looks like an empty topic. */
  get progress(): QueryProgress {
    return this.#run?.progress ?? noProgress;
  }

  /**
   * Why the query stopped, or undefined if it is running, failed or was closed early. Unless it is `'end'`, there may
   * be more results, and aggregates cover only the records that were read.
   */
  get stopReason(): StopReason | undefined {
    return this.#run?.stopReason;
  }

  /**
   * Continues exactly after the last delivered result when passed as the option `pageToken`, in any process and at any
   * gateway. It is undefined before the first result or progress report, after the end, and for aggregates.
   */
  get pageToken(): string | undefined {
    return this.stopReason === 'end' ? undefined : this.#point.toText();
  }

  /**
   * Yields the records or rows. Each partition's results are in offset order, and partitions are merged by timestamp.
   * An aggregate yields each group once, or with `follow`, again whenever it changes.
   *
   * @throws InvalidExpressionError for a mistake in an expression, before any record is read.
   * @throws TOPIC_NOT_FOUND, UNAUTHORIZED, or LIMIT_EXCEEDED for too many groups, or if the gateway stays busy.
   * @throws NOT_AVAILABLE if no gateway is reachable for `unavailableTimeoutMs`.
   * @throws CANCELLED if the signal aborts, or if a query without `follow` is closed before it has stopped.
   */
  [Symbol.asyncIterator](): AsyncGenerator<Result, void> {
    return this.#read((results) => results as readonly Result[]);
  }

  /**
   * Returns all results. It throws what the loop would.
   *
   * @throws INVALID_REQUEST with `follow`, unless `limit` or `timeMaxMs` ends the query.
   */
  async toArray(none?: undefined): Promise<Result[]> {
    checkNoOptions('toArray()', none);
    const { follow, limit, timeMaxMs } = this.#options;
    if (follow === true && (limit ?? timeMaxMs) === undefined) {
      throw new DomainError('INVALID_REQUEST', 'toArray() would never return: with follow, give limit or timeMaxMs');
    }
    const results: Result[] = [];
    for await (const result of this) results.push(result);
    return results;
  }

  /**
   * Yields all rows of an aggregate, sorted by window and group: once the history has been read, and with `follow`,
   * again after each change. Closed windows leave the table, so it has at most 10,000 rows. It throws what the loop
   * would.
   *
   * @throws INVALID_REQUEST if the query is not an aggregate.
   * @example
   * const query = client.query({ topic: 'orders', groupBy: ['value.country as country'], follow: true });
   * for await (const rows of query.tables()) console.table(rows.map((row) => row.values));
   */
  tables(): AsyncGenerator<Result[], void> {
    return this.#read((_results, isConsistent, run) => {
      if (run.shape?.isAggregate === false) {
        throw new DomainError('INVALID_REQUEST', 'tables() needs groupBy, windowMs or an aggregate function in select');
      }
      if (!isConsistent || !run.table.hasChanged) return [];
      run.table.hasChanged = false;
      return [run.table.sorted(this.columns) as Result[]];
    });
  }

  /**
   * Returns a query for the next page, with the same options and fresh budgets, or undefined if there is no
   * `pageToken`. Nothing stays open at the gateway between pages.
   *
   * @example
   * const first = client.query({ topic: 'logs', newestFirst: true, limit: 50 });
   * show(await first.toArray());
   * const second = first.more();
   */
  more(): Query<Result> | undefined {
    const { pageToken } = this;
    return pageToken === undefined ? undefined : (this.#deps.query({ ...this.#options, pageToken }) as Query<Result>);
  }

  /**
   * Ends the query. A loop over a query with `follow` then ends normally, and any other unfinished loop throws
   * CANCELLED.
   */
  close(): Promise<void> {
    this.#stream.close();
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #read<Item>(select: Selector<Item>): AsyncGenerator<Item, void> {
    return this.#stream.run(this.#items(select), this.#options.follow !== true);
  }

  async *#items<Item>(select: Selector<Item>): AsyncGenerator<Item, void> {
    const code = await this.#stream.load(queryPart);
    if (code === undefined) return;
    const run = new code.QueryRun(this.#options, this.#point, this.#deps.ports.clock);
    this.#run = run;
    yield* code.readQuery(this.#stream, run, this.#options, select);
  }
}
