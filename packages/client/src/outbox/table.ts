/**
 * The SQL of an outbox table. It keeps no state in a session, so it also works behind a pooler in transaction mode. Every
 * column is read as text, so the application's type parsers do not matter.
 *
 * A batch must never read the backlog. An outbox is usually empty when it is analyzed, so its statistics say that every plan is
 * free. Each statement of a batch therefore leaves the planner one choice under `plannerSettings`: it finds rows in an order that
 * only one index has, and changes them by their `ctid`.
 */
import { checkArgument } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { highestId, type NewRow, type Row, type RowAddress } from './row.ts';

/** A client or a pool of the `pg` package, or anything else with this method. */
export interface Queryable {
  /** Runs one statement, and resolves with its rows. */
  query(text: string, values?: unknown[]): Promise<{ readonly rows: unknown[] }>;
}

/** Runs one statement, which has `$1`, `$2` and so on once each and in order. The values are strings or null, and the result is ignored. */
export interface Executor {
  /** Runs the statement in your transaction. */
  query(text: string, values: unknown[]): PromiseLike<unknown>;
}

export interface Failure extends RowAddress {
  readonly error: string;
  /** The job itself was refused, so the rows after it may go first. */
  readonly isRefused: boolean;
}

const nameRule = is.rule(
  'a table name in lower case, with an optional schema',
  (value) => typeof value === 'string' && /^([a-z_][a-z\d_]{0,62}\.)?[a-z_][a-z\d_]{0,55}$/.test(value),
);

/** For the transaction of a batch. A plan that cannot avoid a disabled step looks expensive enough to be compiled, hence `jit`. */
export const plannerSettings: string = ['enable_seqscan', 'enable_bitmapscan', 'enable_sort', 'jit']
  .map((setting) => `SET LOCAL ${setting} = off`)
  .join('; ');

/** Matches the rows of `addressesOf`. The partitions of a table repeat each `ctid`, and as text the ID cannot use an index. */
const isAddressed = 'ctid = ANY($1::text::tid[]) AND id::text = ANY($2::text::text[])';
const wasRefused = "retry_at > '-infinity'";
/** A refused row can have a `jobId` that is too long for an index entry. */
const jobHash = "hashtext(queue || (options->>'jobId'))";

export class OutboxTable {
  readonly #name: string;
  /** Without the schema and the quotes. */
  readonly #bareName: string;

  constructor(name: string) {
    checkArgument('table', name, nameRule);
    const parts = name.split('.');
    this.#name = parts.map((part) => `"${part}"`).join('.');
    this.#bareName = parts.at(-1) as string;
  }

  /** The first statement creates the columns of release 0.5.0, so the second one also upgrades the table of any release. */
  get schema(): string {
    return `CREATE TABLE IF NOT EXISTS ${this.#name} (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  -- The default job ID. Another database, or this one after a restore, would repeat the numbers in "id".
  job_id uuid NOT NULL DEFAULT gen_random_uuid(),
  queue text NOT NULL,
  key text,
  value json,
  -- Why the last attempt failed, and when a refused job is tried again.
  error text,
  retry_at timestamptz NOT NULL DEFAULT '-infinity'
);
-- ALTER TABLE and CREATE INDEX lock the table even if they change nothing, so each runs only when it is needed.
-- The semicolons of this block are escaped, for tools that split a migration at each one.
DO ${escapedString(this.#upgrade)};
`;
  }

  get #upgrade(): string {
    return `
DECLARE
  target regclass := '${this.#name}';
  indexes name[] := ARRAY(SELECT relname FROM pg_index JOIN pg_class ON oid = indexrelid WHERE indrelid = target);
BEGIN
  IF (SELECT count(*) FROM pg_attribute WHERE attrelid = target
      AND (attname IN ('bytes', 'options', 'created_at') OR attname = 'value' AND NOT attnotnull)) < 4 THEN
    ALTER TABLE ${this.#name}
      ALTER value DROP NOT NULL,
      -- In place of "value", for a job that is not JSON.
      ADD IF NOT EXISTS bytes bytea CHECK ((bytes IS NULL) <> (value IS NULL)),
      ADD IF NOT EXISTS options jsonb NOT NULL DEFAULT '{}',
      ADD IF NOT EXISTS created_at timestamptz NOT NULL DEFAULT statement_timestamp();
  END IF;
  IF (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
      WHERE adrelid = target AND attname = 'created_at') IS DISTINCT FROM 'clock_timestamp()' THEN
    -- Jobs start in the order of this time, so it must not precede a lock that the inserting statement waits for.
    ALTER TABLE ${this.#name} ALTER created_at SET DEFAULT clock_timestamp();
  END IF;
  IF '${this.#bareName}_by_due' <> ALL(indexes) THEN
    CREATE INDEX IF NOT EXISTS "${this.#bareName}_by_due" ON ${this.#name} (queue, retry_at, id);
  END IF;
  IF '${this.#bareName}_by_job' <> ALL(indexes) THEN
    -- Finds the refused rows that a newer one replaces.
    CREATE INDEX IF NOT EXISTS "${this.#bareName}_by_job" ON ${this.#name} (${jobHash})
      WHERE ${wasRefused};
  END IF;
END`;
  }

  async insert(database: Executor, { queue, key, value, bytes, options }: NewRow): Promise<void> {
    const text = `INSERT INTO ${this.#name} (queue, key, value, bytes, options)
      VALUES ($1, $2, $3::text::json, decode($4, 'base64'), $5::text::jsonb)`;
    await database.query(text, [queue, key, value, bytes, options]);
  }

  /** It steps through the index from one queue to the next, so its cost does not depend on the number of rows. */
  async dueQueues(database: Queryable): Promise<string[]> {
    const first = `SELECT queue, retry_at FROM ${this.#name}`;
    const { rows } = await database.query(`WITH RECURSIVE head AS (
        (${first} ORDER BY queue, retry_at LIMIT 1)
        UNION ALL
        SELECT next.* FROM head, LATERAL (${first} WHERE queue > head.queue ORDER BY queue, retry_at LIMIT 1) next
      )
      SELECT queue FROM head WHERE retry_at <= now()`);
    return (rows as { queue: string }[]).map(({ queue }) => queue);
  }

  /**
   * Locks a queue for this transaction, and returns its next rows, or none if another relay has the lock. New rows come before
   * refused ones. It never continues from an earlier ID, because a transaction can commit after one that has a higher ID.
   */
  async take(transaction: Queryable, queue: string, count: number, maxId?: string): Promise<Row[]> {
    const lock = 'SELECT 1 WHERE pg_try_advisory_xact_lock($1::regclass::oid::int, hashtext($2))';
    if ((await transaction.query(lock, [this.#name, queue])).rows.length === 0) return [];
    const text = `SELECT id::text, ctid::text, job_id::text, key, value::text, encode(bytes, 'base64') AS bytes, options::text,
        ceil(1000 * extract(epoch FROM created_at))::text AS created_ms,
        CASE WHEN options->>'ifPending' = 'replace' THEN options->>'jobId' END AS replaces
      FROM ${this.#name} job WHERE queue = $1 AND retry_at <= now()
      ORDER BY job.retry_at, job.id LIMIT $2 FOR UPDATE SKIP LOCKED`;
    const rows = (await transaction.query(text, [queue, count])).rows as Row[];
    // As a condition of the query, this would make it search the whole backlog for enough rows.
    return rows.filter(({ id }) => maxId === undefined || BigInt(id) <= BigInt(maxId));
  }

  /** A refused row waits as long as it has existed, from a minute to an hour, so that many of them cause few writes. */
  async noteFailures(transaction: Queryable, failures: readonly Failure[]): Promise<void> {
    if (failures.length === 0) return;
    const error = "($3::text::jsonb->id::text->>'error')";
    const isRefused = "($3::text::jsonb->id::text->>'isRefused')::boolean";
    const text = `UPDATE ${this.#name} SET error = ${error}, retry_at = CASE WHEN ${isRefused}
        THEN now() + least(greatest(now() - created_at, '1 minute'), '1 hour') ELSE retry_at END
      WHERE ${isAddressed} AND (${isRefused} OR error IS DISTINCT FROM ${error})`;
    const byId = Object.fromEntries(failures.map((failure) => [failure.id, failure]));
    await transaction.query(text, [...addressesOf(failures), JSON.stringify(byId)]);
  }

  /**
   * Deletes the older rows that have the `jobId` of one of these with `ifPending: 'replace'`, and returns whether there were any.
   * Repeat it until there are none, because a row that another session updates meanwhile gets a new `ctid`, and stays.
   */
  async removeReplaced(transaction: Queryable, queue: string, rows: readonly Row[]): Promise<boolean> {
    const replacing = rows.filter(({ replaces }) => replaces !== null);
    if (replacing.length === 0) return false;
    replacing.sort((left, right) => Number(BigInt(left.id) - BigInt(right.id)));
    const newestIds = Object.fromEntries(replacing.map(({ replaces, id }) => [replaces, id]));
    // With "queue = $1", the planner would drop the queue from the order, which the primary key could then provide.
    const older = `SELECT ctid, id::text FROM ${this.#name} job
      WHERE queue = ANY(ARRAY[$1::text]) AND id < ($2::text::jsonb->>(options->>'jobId'))::bigint`;
    const hashes = 'ARRAY(SELECT hashtext($1 || jsonb_object_keys($2::text::jsonb)))';
    const text = `WITH replaced AS (
        (${older} AND retry_at = '-infinity' AND id < $3::text::bigint ORDER BY queue, job.id)
        UNION ALL
        (${older} AND ${wasRefused} AND ${jobHash} = ANY(${hashes}) ORDER BY ${jobHash})
      ), deleted AS (
        DELETE FROM ${this.#name}
        WHERE ctid = ANY(ARRAY(SELECT ctid FROM replaced)) AND id::text = ANY(ARRAY(SELECT id FROM replaced))
      )
      SELECT 1 FROM replaced LIMIT 1`;
    return (await transaction.query(text, [queue, JSON.stringify(newestIds), highestId(replacing)])).rows.length > 0;
  }

  async remove(transaction: Queryable, rows: readonly RowAddress[]): Promise<void> {
    if (rows.length === 0) return;
    await transaction.query(`DELETE FROM ${this.#name} WHERE ${isAddressed}`, addressesOf(rows));
  }
}

function escapedString(text: string): string {
  return `E'${text.replaceAll("'", "''").replaceAll(';', '\\x3B')}'`;
}

function addressesOf(rows: readonly RowAddress[]): [ctids: string, ids: string] {
  return [`{${rows.map(({ ctid }) => `"${ctid}"`).join()}}`, `{${rows.map(({ id }) => id).join()}}`];
}
