/**
 * `fleetmq query`. It validates the query first, which reveals its columns and whether it is an aggregate. Records and their
 * projections are printed as they arrive. An aggregate is printed once, or with `--follow`, kept up to date.
 */
import type { Client, Query, QueryOptions, QueryRecord, QueryRow, QueryShape } from '@fleetmq/client';
import { isDomainError } from '@fleetmq/shared';
import type { Position, parseEnd } from '../arguments/parse.ts';
import { UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { printRows } from '../output/print.ts';
import { createFormat, type Format, type FormatName, type Result } from '../query/formats.ts';
import { LiveTable } from '../query/live-table.ts';
import { arrangement } from '../query/order.ts';
import {
  describeGaps,
  describeProgress,
  describeTotals,
  errorIfIncomplete,
  quantity,
  summaryOf,
} from '../query/report.ts';
import { BatchedOutput, canRedraw, StatusLine } from '../query/screen.ts';
import { validate } from '../query/validate.ts';
import { Decoding, type SchemaOption } from '../records/decoding.ts';
import { type ConnectionOptions, withClient } from '../session.ts';
import { type Terminal, write } from '../terminal.ts';

interface CommandOptions extends ConnectionOptions, SchemaOption {
  readonly output: FormatName;
  readonly where?: string;
  readonly select?: readonly string[];
  readonly groupBy?: readonly string[];
  readonly window?: number;
  readonly orderBy?: string;
  readonly follow?: boolean;
  readonly from?: Position;
  readonly until?: ReturnType<typeof parseEnd>;
  readonly partition?: readonly number[];
  readonly newestFirst?: boolean;
  readonly uncommitted?: boolean;
  readonly limit?: number;
  readonly scanMax?: number;
  readonly timeMax?: number;
  readonly pageToken?: string;
  readonly validate?: boolean;
  readonly formulaGuard?: boolean;
}

/** Keeps a forgotten filter from flooding a terminal. Files and pipes get every result. */
const terminalLimit = 1000;

export async function query(terminal: Terminal, topics: readonly string[], options: CommandOptions): Promise<void> {
  const spec = specOf(terminal, topics, options);
  await withClient(terminal, options, async (client) => {
    const shape = await validate(client, spec);
    const printer = new QueryPrinter(terminal, options, shape, client, spec);
    if (options.validate !== true) return await printer.run();
    const format = options.output === 'csv' ? 'table' : options.output;
    if (format !== 'table' || shape.columns.length > 0) {
      await printRows(terminal, format, shape.columns, [{ title: 'COLUMN', value: ({ name }) => name }]);
    }
    await say(terminal, options, 'the query is valid');
  });
}

function specOf(terminal: Terminal, topics: readonly string[], options: CommandOptions): QueryOptions {
  const { where, select, groupBy, follow, from, until, newestFirst, pageToken } = options;
  if (typeof from === typeof until && Number(from) > Number(until)) throw new UsageError('--from is after --until');
  if (options.formulaGuard === false && options.output !== 'csv')
    throw new UsageError('--no-formula-guard needs -o csv');
  if (options.scanMax === 0) throw new UsageError('--scan-max must be at least 1 byte');
  return {
    topics,
    where,
    select,
    groupBy,
    follow,
    from,
    until,
    newestFirst,
    pageToken,
    windowMs: options.window,
    partitions: options.partition,
    isolation: options.uncommitted ? 'uncommitted' : 'committed',
    scanBytesMax: options.scanMax,
    timeMaxMs: options.timeMax,
    unavailableTimeoutMs: options.timeout,
    signal: terminal.interrupted,
  };
}

class QueryPrinter {
  readonly #terminal: Terminal;
  readonly #options: CommandOptions;
  readonly #shape: QueryShape;
  readonly #query: Query<Result>;
  readonly #format: Format;
  readonly #decoding: Decoding;
  readonly #status: StatusLine;
  readonly #output: BatchedOutput<Result>;
  readonly #arrange: (rows: readonly QueryRow[]) => QueryRow[];
  readonly #isLiveTable: boolean;
  #liveTable: LiveTable | undefined;
  #warnings: readonly string[] = [];
  /** All rows of an aggregate that is printed as a whole. */
  #rows: readonly QueryRow[] = [];

  constructor(terminal: Terminal, options: CommandOptions, shape: QueryShape, client: Client, spec: QueryOptions) {
    const { follow = false, orderBy, limit } = options;
    const isScreen = options.output === 'table' && terminal.isOutputTerminal;
    this.#terminal = terminal;
    this.#options = options;
    this.#shape = shape;
    this.#isLiveTable = shape.isAggregate && follow && isScreen && canRedraw(terminal);
    this.#checkCombination();
    this.#arrange = arrangement(shape.columns, orderBy, limit);
    const format = follow && options.output === 'json' ? 'ndjson' : options.output;
    this.#format = createFormat(terminal, format, shape.columns, spec.topics?.length ?? 0, options);
    this.#status = new StatusLine(terminal, options);
    this.#decoding = new Decoding(terminal, client, { ...options, isLive: follow });
    this.#output = new BatchedOutput(async (results) => {
      // Decoding may print a notice.
      this.#status.clear();
      const decoded = shape.columns.length === 0 ? await this.#decoding.decode(results as QueryRecord[]) : [];
      await this.#print(this.#format.next(results, decoded));
      if (terminal.isOutputTerminal) this.#showStatus();
    });
    this.#query = client.query({
      ...spec,
      limit: shape.isAggregate ? undefined : (limit ?? (isScreen && !follow ? terminalLimit : undefined)),
      signal: AbortSignal.any([terminal.interrupted, this.#output.failed]),
      onProgress: () => this.#showStatus(),
      onRetry: (error) => this.#showStatus(`retrying: ${error.message}`),
    });
  }

  async run(): Promise<void> {
    using _ = this.#status;
    const failure = await this.#read().then(
      () => undefined,
      (error: unknown) => (isDomainError(error) && error.code === 'CANCELLED' ? undefined : error),
    );
    await this.#output.flush();
    const shown = this.#arrange(this.#rows);
    const isTrimmed = shown.length < this.#rows.length;
    if (shown.length > 0) await this.#print(this.#format.next(shown));
    const summary = { ...summaryOf(this.#query, isTrimmed), ...(failure !== undefined && { stopReason: 'error' }) };
    await this.#print(this.#format.end(summary));
    this.#status.clear();
    // Records are missing from the result, so this is reported even with --quiet.
    const gaps = describeGaps(this.#query.progress).filter((line) => !this.#warnings.includes(line));
    for (const line of gaps) await say(this.#terminal, {}, line);
    await this.#decoding.report();
    const error = failure ?? errorIfIncomplete(this.#query, this.#shape.isAggregate);
    if (error !== undefined) throw error;
    for (const line of this.#describeOutcome(isTrimmed)) await say(this.#terminal, this.#options, line);
  }

  #checkCombination(): void {
    const { follow, orderBy, limit } = this.#options;
    if (!this.#shape.isAggregate && orderBy !== undefined) {
      throw new UsageError('--order-by sorts only aggregates', 'use --newest-first, or sort the output');
    }
    if (this.#shape.isAggregate && follow && !this.#isLiveTable && (orderBy ?? limit) !== undefined) {
      throw new UsageError('with --follow, an aggregate can have --order-by or --limit only in a table on a terminal');
    }
  }

  async #read(): Promise<void> {
    const { follow, window, orderBy } = this.#options;
    if (!this.#shape.isAggregate || (follow && !this.#isLiveTable)) {
      for await (const result of this.#query) await this.#output.add(result, bytesOf(result));
      return;
    }
    const showsLast = window !== undefined && orderBy === undefined;
    await using liveTable = this.#isLiveTable
      ? new LiveTable(this.#terminal, this.#shape.columns, showsLast)
      : undefined;
    this.#liveTable = liveTable;
    for await (const rows of (this.#query as Query<QueryRow>).tables()) {
      this.#rows = rows;
      liveTable?.setRows(this.#arrange(rows));
    }
  }

  async #print(text: string): Promise<void> {
    if (text === '') return;
    this.#status.clear();
    await write(this.#terminal.stdout, text);
  }

  #showStatus(text = describeProgress(this.#query.progress)): void {
    const { progress } = this.#query;
    const gaps = describeGaps(progress);
    if (this.#liveTable !== undefined) {
      this.#liveTable.setStatus([text, ...gaps]);
      return;
    }
    // A live query may never end, so its first warning cannot wait.
    if (progress.isLive && gaps.length > this.#warnings.length) {
      this.#warnings = gaps;
      this.#status.clear();
      for (const line of gaps) void say(this.#terminal, {}, line);
    }
    // A program that reads the results may print to this terminal too, and would garble a line that stays.
    if (progress.isLive && !this.#terminal.isOutputTerminal) this.#status.clear();
    else this.#status.show(text);
  }

  #describeOutcome(isTrimmed: boolean): string[] {
    const { progress, stopReason, pageToken } = this.#query;
    const { limit } = this.#options;
    const resume = `to continue, add --page-token ${pageToken}`;
    return [
      describeTotals(progress),
      this.#format.hasShortened === true && 'some values are shortened to fit; -o ndjson prints them in full',
      isTrimmed && `--limit shows ${limit} of ${quantity(this.#rows.length, 'row')}`,
      stopReason === 'limit' && `stopped at --limit ${limit ?? terminalLimit}, so there may be more results`,
      pageToken !== undefined && resume,
    ].filter((line) => line !== false);
  }
}

function bytesOf(result: Result): number {
  return 'cells' in result
    ? result.cells.reduce((sum, cell) => sum + cell.length, 0)
    : (result.valueBytes?.length ?? 0);
}
