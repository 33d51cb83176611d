/** Follows docs/using/outbox.md with a real PostgreSQL server. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { codec } from '@fleetmq/client';
import { Outbox } from '@fleetmq/client/outbox';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import pg from 'pg';
import { needsPostgres, startPostgres } from '../../conformance/postgres.ts';
import { Guide } from '../testing/guide.ts';
import { readPage } from '../testing/markdown.ts';

test('the outbox guide works as written', needsPostgres, async () => {
  await using guide = new Guide('docs/using/outbox.md');
  await using stack = new AsyncDisposableStack();
  const { port } = stack.use(await startPostgres(join(guide.directory, 'postgres.log')));
  const { client } = stack.use(await startFleet({ controllers: 1, brokers: 1 }));
  const pool = new pg.Pool({ host: '127.0.0.1', port, user: 'postgres', query_timeout: 120_000 });
  stack.defer(() => pool.end());
  const database = stack.adopt(await pool.connect(), (connection) => connection.release());
  await database.query(new Outbox().schema);
  await database.query('CREATE TABLE orders (email text)');
  const rowsOf = async (query) => (await pool.query(query)).rows;

  const email = 'ann@example.com';
  await guide.js('outbox.add', { database, email });
  assert.deepEqual(await rowsOf('SELECT * FROM orders'), [{ email }]);

  // The queue is missing at first, so the row stays, and the page's query lists it.
  const [start, shutDown] = guide.take('outbox.relay').split(/^\/\/ At shutdown.*/m);
  await guide.runJs(start, { pool, client });
  stack.defer(() => guide.runJs(shutDown));
  const [failedRows] = /SELECT [^`]*/.exec(readPage('docs/using/outbox.md'));
  const [failed] = await waitFor(
    'a failed row',
    async () => (await rowsOf(failedRows)).length > 0 && rowsOf(failedRows),
  );
  assert.equal(failed.queue, 'receipts');

  await client.admin.queues.create('receipts');
  await waitFor('an empty table', async () => (await rowsOf('SELECT id FROM outbox')).length === 0);
  const receipts = client.queue('receipts', { value: codec.json() });
  const job = await receipts.job({ partition: 0, offset: 0 });
  assert.partialDeepStrictEqual(job, { state: 'delayed', key: email, value: { to: email } });

  // test/install/outbox-recipes.test.ts runs these.
  for (const text of [
    'export const migration',
    'console.log(migration)',
    '$executeRawUnsafe',
    'affectedCount',
    'drizzle-orm',
    'CompiledQuery',
    'dataSource.transaction',
    'MigrationInterface',
  ])
    guide.take(text);
  guide.end();
});
