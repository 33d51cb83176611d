/**
 * The SQL of an outbox table. It keeps no state in a session, so it also works behind a pooler in transaction mode. Every
 * column is read as text, so the application's type parsers do not matter.
 */
import { checkArgument } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { highestId, type NewRow, type Row } from './row.ts';

/** A client or a pool of the `pg` package, or anything else with this method. */
export interface Queryable {
  query(text: string, values?: unknown[]): Promise<{ readonly rows: unknown[] }>;
}

export interface Failure {
  readonly id: string;
  readonly error: string;
  /** The job itself was refused, so the rows after it may go first. */
  readonly isRefused: boolean;
}

const nameRule = is.rule(
  'a table name in lower case, with an optional schema',
  (value) => typeof value === 'string' && /^([a-z_][a-z\d_]{0,62}\.)?[a-z_][a-z\d_]{0,55}$/.test(value),
);

const bigintMax = '9223372036854775807';

export class OutboxTable {
  readonly #name: string;
  readonly #index: string;

  constructor(name: string) {
    checkArgument('table', name, nameRule);
    const parts = name.split('.');
    this.#name = parts.map((part) => `"${part}"`).join('.');
    this.#index = `"${parts.at(-1)}_by_due"`;
  }

  /** The second statement also upgrades a table from the example of release 0.5.0. */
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
ALTER TABLE ${this.#name}
  ALTER value DROP NOT NULL,
  -- In place of "value", for a job that is not JSON.
  ADD IF NOT EXISTS bytes bytea CHECK ((bytes IS NULL) <> (value IS NULL)),
  ADD IF NOT EXISTS options jsonb NOT NULL DEFAULT '{}',
  ADD IF NOT EXISTS created_at timestamptz NOT NULL DEFAULT statement_timestamp();
-- Jobs start in the order of this time, so it must not precede a lock that the inserting statement waits for.
ALTER TABLE ${this.#name} ALTER created_at SET DEFAULT clock_timestamp();
CREATE INDEX IF NOT EXISTS ${this.#index} ON ${this.#name} (queue, retry_at, id);
`;
  }

  async insert(database: Queryable, { queue, key, value, bytes, options }: NewRow): Promise<void> {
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
  async take(transaction: Queryable, queue: string, count: number, maxId: string = bigintMax): Promise<Row[]> {
    const lock = 'SELECT 1 WHERE pg_try_advisory_xact_lock($1::regclass::oid::int, hashtext($2))';
    if ((await transaction.query(lock, [this.#name, queue])).rows.length === 0) return [];
    const text = `SELECT id::text, job_id::text, key, value::text, encode(bytes, 'base64') AS bytes, options::text,
        ceil(1000 * extract(epoch FROM created_at))::text AS created_ms,
        CASE WHEN options->>'ifPending' = 'replace' THEN options->>'jobId' END AS replaces
      FROM ${this.#name} job WHERE queue = $1 AND retry_at <= now() AND id <= $3::text::bigint
      ORDER BY job.retry_at, job.id LIMIT $2 FOR UPDATE SKIP LOCKED`;
    return (await transaction.query(text, [queue, count, maxId])).rows as Row[];
  }

  /** A refused row waits as long as it has existed, from a minute to an hour, so that many of them cause few writes. */
  async noteFailures(transaction: Queryable, failures: readonly Failure[]): Promise<void> {
    if (failures.length === 0) return;
    const text = `UPDATE ${this.#name} job SET error = failure.error, retry_at = CASE WHEN "isRefused"
        THEN now() + least(greatest(now() - created_at, '1 minute'), '1 hour') ELSE retry_at END
      FROM json_to_recordset($1::text::json) AS failure(id bigint, error text, "isRefused" boolean)
      WHERE job.id = failure.id AND ("isRefused" OR job.error IS DISTINCT FROM failure.error)`;
    await transaction.query(text, [JSON.stringify(failures)]);
  }

  /** Deletes the older rows that have the `jobId` of one of these with `ifPending: 'replace'`. Returns whether there were any. */
  async removeReplaced(transaction: Queryable, queue: string, rows: readonly Row[]): Promise<boolean> {
    const replacing = rows.filter(({ replaces }) => replaces !== null).map(({ id, replaces }) => ({ id, replaces }));
    if (replacing.length === 0) return false;
    const text = `WITH replaced AS (
        DELETE FROM ${this.#name} job USING json_to_recordset($2::text::json) AS newer(id bigint, replaces text)
        WHERE job.queue = $1 AND job.id < $3::text::bigint AND job.id < newer.id AND job.options->>'jobId' = newer.replaces
        RETURNING 1
      )
      SELECT 1 FROM replaced LIMIT 1`;
    return (await transaction.query(text, [queue, JSON.stringify(replacing), highestId(rows)])).rows.length > 0;
  }

  async remove(transaction: Queryable, ids: readonly string[]): Promise<void> {
    if (ids.length === 0) return;
    await transaction.query(`DELETE FROM ${this.#name} WHERE id = ANY($1::text::bigint[])`, [`{${ids.join()}}`]);
  }
}
