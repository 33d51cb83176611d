/** Checks what the outbox's SQL costs a real PostgreSQL server: the pages that a batch reads, and the locks of its schema. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { Outbox } from '@fleetmq/client/outbox';
import { waitFor } from '@fleetmq/shared/testing/wait';
import pg from 'pg';
import { Relay } from '../../packages/client/src/outbox/relay.ts';
import { OutboxTable } from '../../packages/client/src/outbox/table.ts';
import { ambientPorts } from '../../packages/client/src/rpc/ports.ts';
import { needsPostgres, startPostgres } from '../conformance/postgres.ts';

const outbox = new Outbox();
const table = new OutboxTable('outbox');
const replacing = { jobId: 'id', ifPending: 'replace' };

const firstSchema = `CREATE TABLE outbox (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, job_id uuid NOT NULL DEFAULT gen_random_uuid(), queue text NOT NULL,
  key text, value json NOT NULL, error text, retry_at timestamptz NOT NULL DEFAULT '-infinity');`;
const secondSchema = `${firstSchema}
  ALTER TABLE outbox ALTER value DROP NOT NULL, ADD bytes bytea CHECK ((bytes IS NULL) <> (value IS NULL)),
    ADD options jsonb NOT NULL DEFAULT '{}', ADD created_at timestamptz NOT NULL DEFAULT clock_timestamp();
  CREATE INDEX outbox_by_due ON outbox (queue, retry_at, id);`;
const releasedSchemas = {
  '0.5.0': firstSchema,
  '0.6.0': secondSchema,
  '0.7.0': `${secondSchema}
    CREATE INDEX outbox_by_job ON outbox (hashtext(queue || (options->>'jobId'))) WHERE retry_at > '-infinity';`,
};

const fill = (count, queue, retryAt = '-infinity') => `INSERT INTO outbox (queue, value, options, retry_at)
  SELECT '${queue}', '0', jsonb_build_object('jobId', gen_random_uuid(), 'ifPending', 'replace'), '${retryAt}'
  FROM generate_series(1, ${count});`;

/** What runs before and after the backlog is inserted. */
const statistics = {
  missing: ['', ''],
  'of an emptied table': [`${fill(2_000, 'q')} DELETE FROM outbox; ANALYZE outbox`, ''],
  'of one row': [`${fill(2_000, 'q')} DELETE FROM outbox WHERE id > 1; ANALYZE outbox; DELETE FROM outbox`, ''],
  'of another queue': [`${fill(2_000, 'other')} ANALYZE outbox`, ''],
  current: ['', 'ANALYZE outbox'],
};

function scansOf(plan) {
  const isScan = plan['Node Type'].endsWith('Scan') && plan['Relation Name'] === 'outbox';
  return [...(isScan ? [plan] : []), ...(plan.Plans ?? []).flatMap(scansOf)];
}

describe("the outbox's table", needsPostgres, () => {
  const stack = new AsyncDisposableStack();
  let pool: pg.Pool;

  before(async () => {
    const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'fleetmq-outbox-')));
    const { port } = stack.use(await startPostgres(join(path, 'postgres.log')));
    pool = new pg.Pool({ host: '127.0.0.1', port, user: 'postgres' }).on('error', () => undefined);
    stack.defer(() => pool.end());
  });
  afterEach(() => pool.query('DROP TABLE outbox'));
  after(() => stack.disposeAsync());

  async function begin() {
    const session = await pool.connect();
    await session.query('BEGIN');
    return { query: session.query.bind(session), [Symbol.dispose]: () => session.release(true) };
  }

  /** Runs a relay for one batch. Returns the values that it sent, and how each statement scanned the table. */
  async function relayOneBatch() {
    const sent = [];
    const scans = [];
    const explained = (session) => async (text, values) => {
      if (text.includes('"outbox"')) {
        if (session !== pool) await session.query('SAVEPOINT explained');
        const { rows } = await session.query(`EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) ${text}`, values);
        if (session !== pool) await session.query('ROLLBACK TO explained');
        scans.push(...scansOf(rows[0]['QUERY PLAN'][0].Plan).map((scan) => ({ text, scan })));
      }
      return await session.query(text, values);
    };
    const connect = async () => {
      const session = await pool.connect();
      return { query: explained(session), release: session.release };
    };
    const ended = Promise.withResolvers();
    await using relay = new Relay({
      table,
      pool: { query: explained(pool), connect },
      ports: ambientPorts,
      pollMs: 3_600_000,
      openProducer: () => ({ close() {} }),
      queueOf: () => ({ add: (value) => sent.push(value) }),
      onRelayed: (queue) => queue === 'q' && ended.resolve(relay.close()),
      onError: ended.reject,
    });
    await ended.promise;
    return { sent, scans };
  }

  /** The batch of these rows needs every statement. */
  async function addMixedRows() {
    await outbox.add(pool, 'q', 'refused', replacing);
    await pool.query(`UPDATE outbox SET retry_at = 'infinity' WHERE value::text = '"refused"'`);
    await outbox.add(pool, 'q', 'older', replacing);
    await outbox.add(pool, 'q', 'newer', replacing);
    await pool.query("INSERT INTO outbox (queue, value, options) VALUES ('q', '0', '[]')");
  }

  for (const [name, [earlier, later]] of Object.entries(statistics)) {
    test(`a batch reads only its own rows when the statistics are ${name}`, async () => {
      await pool.query(`${outbox.schema} ALTER TABLE outbox SET (autovacuum_enabled = off); ${earlier}`);
      // This removes the deleted rows from the index, and keeps the statistics.
      await pool.query(`SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off;
        SELECT value FROM outbox ORDER BY queue, retry_at`);
      await pool.query(fill(3_000, 'q', 'infinity') + fill(3_000, 'other'));
      await addMixedRows();
      await pool.query(fill(60_000, 'q') + later);
      const { scans } = await relayOneBatch();
      assert.equal(new Set(scans.map(({ text }) => text)).size, 5);
      for (const { text, scan } of scans) {
        const rows = (scan['Actual Rows'] + (scan['Rows Removed by Filter'] ?? 0)) * scan['Actual Loops'];
        // Only the pages show the entries that a scan skips within an index. A batch's 100 lookups take two pages each.
        const pages = scan['Shared Hit Blocks'] + scan['Shared Read Blocks'];
        assert.ok(rows <= 100 && pages <= 250, `${rows} rows and ${pages} pages:\n${text}\n${JSON.stringify(scan)}`);
      }
    });
  }

  test('a relay works on the table of release 0.6.0 as it is', async () => {
    await pool.query(releasedSchemas['0.6.0']);
    await addMixedRows();
    assert.deepEqual((await relayOneBatch()).sent, ['"newer"']);
    assert.deepEqual((await pool.query('SELECT options FROM outbox')).rows, [{ options: [] }]);
  });

  test('a replaced row that another session updates during its deletion is still deleted', async () => {
    await pool.query(outbox.schema);
    await outbox.add(pool, 'q', 'older', replacing);
    await outbox.add(pool, 'q', 'newer', replacing);
    using operator = await begin();
    await operator.query("UPDATE outbox SET retry_at = 'infinity' WHERE id = 1");
    using batch = await begin();
    const rows = await table.take(batch, 'q', 100);
    const removing = table.removeReplaced(batch, 'q', rows);
    await waitFor(
      'the deletion',
      async () => (await pool.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount > 0,
    );
    await operator.query('COMMIT');
    assert.equal(await removing, true);
    await table.removeReplaced(batch, 'q', rows);
    assert.deepEqual((await batch.query('SELECT value FROM outbox')).rows, [{ value: 'newer' }]);
  });

  async function definition() {
    const { rows } = await pool.query(`
      SELECT concat_ws(' ', column_name, data_type, is_nullable, column_default)
        FROM information_schema.columns WHERE table_name = 'outbox'
      UNION ALL SELECT indexdef FROM pg_indexes WHERE tablename = 'outbox'
      UNION ALL SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'outbox'::regclass
      ORDER BY 1`);
    return rows;
  }

  for (const [release, schema] of Object.entries(releasedSchemas)) {
    test(`the schema upgrades the table of release ${release}, and then locks out nobody`, async () => {
      await pool.query(outbox.schema);
      const expected = await definition();
      await pool.query(`DROP TABLE outbox; ${schema} INSERT INTO outbox (queue, value) VALUES ('q', '1')`);
      for (const statement of outbox.schema.split(';')) await pool.query(statement);
      assert.deepEqual(await definition(), expected);

      // This conflicts with every lock except that of a plain SELECT.
      using other = await begin();
      await other.query('LOCK TABLE outbox IN EXCLUSIVE MODE');
      await pool.query(`SET LOCAL lock_timeout = '5s'; ${outbox.schema}`);
    });
  }
});
