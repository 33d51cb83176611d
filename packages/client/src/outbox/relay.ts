/**
 * Moves committed rows to their queues. It deletes a row only after the queue has its job, so it can be killed at any time.
 *
 * Each queue has its own loop, and one relay at a time serves it. A queue that is missing or unavailable therefore keeps the
 * order of its rows, and holds up no other queue. Only a job that is itself refused loses its turn.
 *
 * A replaced value must never come back. A row with `ifPending: 'replace'` is therefore sent only after the deletion of the
 * older rows with its ID has committed, and a relay stops sending once it may have lost its queue to another.
 */

import { backoffMs, DomainError, type ErrorName, isDomainError, pause, Semaphore, whenAborted } from '@fleetmq/shared';
import type { Producer } from '../producer/producer.ts';
import type { Queue } from '../queues/queue.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import { highestId, jobOf, type Row } from './row.ts';
import { type Failure, type OutboxTable, plannerSettings, type Queryable } from './table.ts';

/** A pool of the `pg` package, or anything else with these methods. */
export interface Pool extends Queryable {
  /** Takes a connection from the pool. */
  connect(): Promise<PooledConnection>;
}

export interface PooledConnection extends Queryable {
  /** Returns the connection to its pool. */
  release(isBroken?: boolean): void;
  on?(event: 'error', listener: () => void): unknown;
  off?(event: 'error', listener: () => void): unknown;
}

export interface RelayDeps {
  readonly table: OutboxTable;
  readonly pool: Pool;
  readonly ports: Pick<ClientPorts, 'clock' | 'timers' | 'random'>;
  readonly pollMs: number;
  readonly openProducer: () => Producer;
  readonly queueOf: (name: string, producer: Producer) => Pick<Queue<string, Uint8Array, string | Uint8Array>, 'add'>;
  readonly onRelayed: (queue: string, count: number) => void;
  readonly onError: (error: DomainError) => void;
}

const batchRows = 100;
/** The relay takes this many connections for its batches, and one more to look for rows. */
const batchesMax = 3;
const backoff = { baseMs: 500, maxMs: 10_000 };
/** The timeout frees the queue of a relay that hangs. It exceeds the time for which `add` can wait. */
const begin = "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = '1min'";
/** After this, the minute above might end while `add` still waits, for example because the process was suspended. */
const staleMs = 40_000;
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
  #producer: Producer | undefined;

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
    const { table, pool, ports, pollMs } = this.#deps;
    await this.#repeat(async () => {
      for (const queue of await table.dueQueues(pool)) this.#serve(queue);
      await pause(ports.timers, pollMs, this.#stopping.signal);
      return true;
    });
    await Promise.all(this.#loops.values());
    await this.#producer?.close();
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
    for (let failures = 0; !signal.aborted;) {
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
    const { pool, onRelayed, onError } = this.#deps;
    let step: Step = {};
    let rounds = 0;
    while (step.outcome === undefined) {
      if (this.#stopping.signal.aborted) return false;
      const { maxId } = step;
      step = await inTransaction(pool, (transaction, lost) => this.#step(transaction, lost, queue, maxId));
      rounds++;
    }
    const { added, failures } = step.outcome;
    if (added.length > 0) onRelayed(queue, added.length);
    const refused = failures.filter(({ isRefused }) => isRefused);
    const delayed = failures.filter(({ isRefused }) => !isRefused);
    if (refused.length > 0) onError(batchError(queue, refused));
    if (delayed.length > 0) throw batchError(queue, delayed);
    return rounds > 1 || added.length + failures.length === batchRows;
  }

  async #step(transaction: Queryable, lost: AbortSignal, queue: string, maxId: string | undefined): Promise<Step> {
    const { table, ports } = this.#deps;
    const startedAtMs = ports.clock.monotonicMs();
    const rows = await table.take(transaction, queue, batchRows, maxId);
    if (await table.removeReplaced(transaction, queue, rows)) return { maxId: highestId(rows) };
    lost.throwIfAborted();
    if (ports.clock.monotonicMs() - startedAtMs > staleMs) {
      throw new DomainError(
        'TIMEOUT',
        `reading the rows of the queue ${JSON.stringify(queue)} took over ${staleMs} ms`,
      );
    }
    const stopListening = whenAborted(lost, () => this.#abandonSends());
    const outcome = await this.#addAll(queue, rows).finally(stopListening);
    lost.throwIfAborted();
    await table.noteFailures(transaction, outcome.failures);
    await table.remove(transaction, outcome.added);
    return { outcome };
  }

  /** A retry could land after the newer jobs of the next relay. The batches of other queues fail too, and are repeated. */
  #abandonSends(): void {
    this.#producer?.close({ signal: AbortSignal.abort() }).catch(() => undefined);
    this.#producer = undefined;
  }

  /** Unlike `addMany`, separate calls let one job fail alone. The producer still batches them, in this order. */
  async #addAll(queue: string, rows: readonly Row[]): Promise<Outcome> {
    const { openProducer, queueOf, ports } = this.#deps;
    const nowMs = ports.clock.wallMs();
    const add = async (row: Row): Promise<unknown> => {
      const { value, options } = jobOf(row, nowMs);
      this.#producer ??= openProducer();
      return await queueOf(queue, this.#producer).add(value, options);
    };
    const outcomes = await Promise.allSettled(rows.map(add));
    const added: Row[] = [];
    const failures: RowFailure[] = [];
    for (const [index, outcome] of outcomes.entries()) {
      const row = rows[index] as Row;
      if (outcome.status === 'fulfilled') added.push(row);
      else failures.push(failureOf(row, outcome.reason));
    }
    return { added, failures };
  }
}

interface Outcome {
  readonly added: readonly Row[];
  readonly failures: readonly RowFailure[];
}

/** A transaction either adds jobs, or only deletes replaced rows. */
interface Step {
  readonly outcome?: Outcome;
  /** The next transaction ignores later rows, or an ID that is replaced all the time would keep it from adding any job. */
  readonly maxId?: string;
}

interface RowFailure extends Failure {
  readonly code: ErrorName;
}

function failureOf({ id, ctid }: Row, thrown: unknown): RowFailure {
  const { code, message, retriable } = isDomainError(thrown)
    ? thrown
    : new DomainError('INVALID_REQUEST', String(thrown));
  return { id, ctid, code, error: `${code}: ${message}`, isRefused: !retriable && !queueErrors.has(code) };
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

/** After an error the connection is discarded, which also rolls the transaction back. `lost` aborts if it breaks. */
async function inTransaction<Result>(
  pool: Pool,
  work: (transaction: Queryable, lost: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const connection = await pool.connect();
  // Without a listener, a connection that breaks between two queries would end the process.
  const lost = new AbortController();
  const onError = (error?: unknown): void => lost.abort(error);
  connection.on?.('error', onError);
  try {
    await connection.query(`${begin}; ${plannerSettings}`);
    const result = await work(connection, lost.signal);
    await connection.query('COMMIT');
    connection.off?.('error', onError);
    connection.release();
    return result;
  } catch (error) {
    connection.release(true);
    throw error;
  }
}
