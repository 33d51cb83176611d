/**
 * Moves committed rows to their queues. It deletes a row only after the queue has its job, so it can be killed at any time.
 *
 * Each queue has its own loop, and one relay at a time serves it. A queue that is missing or unavailable therefore keeps the
 * order of its rows, and holds up no other queue. Only a job that is itself refused loses its turn.
 */
import { backoffMs, DomainError, type ErrorName, isDomainError, pause, Semaphore } from '@fleetmq/shared';
import type { Queue } from '../queue/queue.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import { jobOf, type Row } from './row.ts';
import type { Failure, OutboxTable, Queryable } from './table.ts';

/** A pool of the `pg` package, or anything else with these methods. */
export interface Pool extends Queryable {
  connect(): Promise<PooledConnection>;
}

export interface PooledConnection extends Queryable {
  release(isBroken?: boolean): void;
  on?(event: 'error', listener: () => void): unknown;
  off?(event: 'error', listener: () => void): unknown;
}

export interface RelayDeps {
  readonly table: OutboxTable;
  readonly pool: Pool;
  readonly ports: Pick<ClientPorts, 'timers' | 'random'>;
  readonly pollMs: number;
  readonly queueOf: (name: string) => Pick<Queue<string, Uint8Array, string | Uint8Array>, 'add'>;
  readonly onRelayed: (queue: string, count: number) => void;
  readonly onError: (error: DomainError) => void;
  readonly onStopped: () => Promise<void>;
}

const batchRows = 100;
/** The relay takes this many connections for its batches, and one more to look for rows. */
const batchesMax = 3;
const backoff = { baseMs: 500, maxMs: 10_000 };
/** The timeout frees the queue of a relay that hangs. It exceeds the time for which `add` can wait. */
const begin = "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = '1min'";
/** These say nothing about the job. */
const queueErrors: ReadonlySet<ErrorName> = new Set([
  'TIMEOUT',
  'CANCELLED',
  'TOPIC_NOT_FOUND',
  'INVALID_CONFIG',
  'UNAUTHENTICATED',
  'UNAUTHORIZED',
  'DISK_FULL',
]);

/** Create one with `outbox.relay()`. It retries through outages of the database and of the cluster until it is closed. */
export class Relay implements AsyncDisposable {
  readonly #deps: RelayDeps;
  readonly #stopping = new AbortController();
  readonly #batches = new Semaphore(batchesMax);
  readonly #loops = new Map<string, Promise<void>>();
  readonly #stopped: Promise<void>;

  constructor(deps: RelayDeps) {
    this.#deps = deps;
    this.#stopped = this.#run();
  }

  /** Finishes the batches in flight. Call it before you close the pool and the client. */
  close(): Promise<void> {
    this.#stopping.abort();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(): Promise<void> {
    const { table, pool, ports, pollMs, onStopped } = this.#deps;
    await this.#repeat(async () => {
      for (const queue of await table.dueQueues(pool)) this.#serve(queue);
      await pause(ports.timers, pollMs, this.#stopping.signal);
      return true;
    });
    await Promise.all(this.#loops.values());
    await onStopped();
  }

  #serve(queue: string): void {
    if (this.#loops.has(queue)) return;
    const loop = this.#repeat(() => this.#batches.run(() => this.#relayBatch(queue)));
    this.#loops.set(queue, loop);
    void loop.then(() => this.#loops.delete(queue));
  }

  /** Repeats a step until it returns false or the relay stops. Never rejects. */
  async #repeat(step: () => Promise<boolean>): Promise<void> {
    const { timers, random } = this.#deps.ports;
    const { signal } = this.#stopping;
    for (let failures = 0; !signal.aborted; ) {
      try {
        if (!(await step())) return;
        failures = 0;
      } catch (thrown) {
        this.#deps.onError(isDomainError(thrown) ? thrown : databaseError(thrown));
        await pause(timers, backoffMs(++failures, backoff, random), signal);
      }
    }
  }

  /** Returns whether more rows may be ready, and throws if the queue cannot take them. */
  async #relayBatch(queue: string): Promise<boolean> {
    if (this.#stopping.signal.aborted) return false;
    const { table, pool, onRelayed, onError } = this.#deps;
    const { added, failures } = await inTransaction(pool, async (transaction) => {
      const outcome = await this.#addAll(queue, await table.take(transaction, queue, batchRows));
      await table.noteFailures(transaction, outcome.failures);
      await table.remove(transaction, outcome.added);
      return outcome;
    });
    if (added.length > 0) onRelayed(queue, added.length);
    const refused = failures.filter(({ isRefused }) => isRefused);
    const delayed = failures.filter(({ isRefused }) => !isRefused);
    if (refused.length > 0) onError(batchError(queue, refused));
    if (delayed.length > 0) throw batchError(queue, delayed);
    return added.length + failures.length === batchRows;
  }

  /** Unlike `addMany`, separate calls let one job fail alone. The producer still batches them, in this order. */
  async #addAll(queue: string, rows: readonly Row[]): Promise<{ added: string[]; failures: RowFailure[] }> {
    const add = async (row: Row): Promise<unknown> => {
      const { value, options } = jobOf(row);
      return await this.#deps.queueOf(queue).add(value, options);
    };
    const outcomes = await Promise.allSettled(rows.map(add));
    const added: string[] = [];
    const failures: RowFailure[] = [];
    for (const [index, outcome] of outcomes.entries()) {
      const { id } = rows[index] as Row;
      if (outcome.status === 'fulfilled') added.push(id);
      else failures.push(failureOf(id, outcome.reason));
    }
    return { added, failures };
  }
}

interface RowFailure extends Failure {
  readonly code: ErrorName;
}

function failureOf(id: string, thrown: unknown): RowFailure {
  const { code, message, retriable } = isDomainError(thrown)
    ? thrown
    : new DomainError('INVALID_REQUEST', String(thrown));
  return { id, code, error: `${code}: ${message}`, isRefused: !retriable && !queueErrors.has(code) };
}

function batchError(queue: string, failures: readonly RowFailure[]): DomainError {
  const { id, code, error } = failures[0] as RowFailure;
  const others = failures.length > 1 ? ` and ${failures.length - 1} more` : '';
  return new DomainError(code, `could not add row ${id}${others} to the queue ${JSON.stringify(queue)}: ${error}`);
}

/** PostgreSQL's codes for a missing table and a missing column. */
const schemaErrors = ['42P01', '42703'];

function databaseError(cause: unknown): DomainError {
  const { code, message } = Object(cause);
  const advice = schemaErrors.includes(code) ? ': run the SQL in outbox.schema' : '';
  return new DomainError('NOT_AVAILABLE', `the outbox's database failed: ${message || code}${advice}`, { cause });
}

/** After an error the connection is discarded, which also rolls the transaction back. */
async function inTransaction<Result>(pool: Pool, work: (transaction: Queryable) => Promise<Result>): Promise<Result> {
  const connection = await pool.connect();
  // Without a listener, a connection that breaks between two queries would end the process. The next query reports it.
  const ignore = (): void => undefined;
  connection.on?.('error', ignore);
  try {
    await connection.query(begin);
    const result = await work(connection);
    await connection.query('COMMIT');
    connection.off?.('error', ignore);
    connection.release();
    return result;
  } catch (error) {
    connection.release(true);
    throw error;
  }
}
