/** Runs examples/outbox against a real PostgreSQL server. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { codec } from '@fleetmq/client';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import pg from 'pg';
import { startPostgres } from '../conformance/postgres.ts';
import { startupCaches } from '../deploy/testing/startup-caches.ts';
import { startProgram } from './testing/programs.ts';

const hasPostgres = spawnSync('sh', ['-c', '"$(pg_config --bindir)/postgres" --version']).status === 0;

describe('the PostgreSQL outbox', { skip: !hasPostgres && "PostgreSQL's server or pg_config is not installed" }, () => {
  const stack = new AsyncDisposableStack();
  let fleet: Fleet;
  let env: Record<string, string>;
  let database: pg.Client;
  /** A second session, for transactions that stay open. */
  let other: pg.Client;

  before(async () => {
    const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'fleetmq-outbox-')));
    const { port } = stack.use(await startPostgres(join(path, 'postgres.log')));
    fleet = stack.use(await startFleet({ controllers: 1, brokers: 1 }));
    env = {
      ...startupCaches,
      FLEETMQ_URL: fleet.url,
      DATABASE_URL: `postgresql://postgres@127.0.0.1:${port}/postgres`,
    };
    const open = async () => {
      const session = new pg.Client({ connectionString: env.DATABASE_URL });
      await session.connect();
      return stack.adopt(session, () => session.end());
    };
    [database, other] = [await open(), await open()];
    await database.query(readFileSync(join(import.meta.dirname, '../../examples/outbox/schema.sql'), 'utf8'));
  });
  after(() => stack.disposeAsync());

  const startRelay = () => startProgram([process.execPath, 'outbox/relay.ts'], env);
  const insert = (session, queue, values) =>
    session.query("INSERT INTO outbox (queue, key, value) SELECT $1, 'k', unnest($2::json[])", [
      queue,
      values.map((value) => JSON.stringify(value)),
    ]);
  const count = async (rows) => Number((await database.query(`SELECT count(*) FROM ${rows}`)).rows[0].count);
  const recordsIn = async (queue) => (await fleet.client.admin.listOffsets(queue, 'latest'))[0].offset;
  const numbers = Array.from({ length: 150 }, (_, index) => index);
  /** This lock lets a relay select rows and add their jobs, but makes its DELETE wait. */
  const blockDeletes = () => other.query('BEGIN; LOCK TABLE outbox IN SHARE MODE');
  const blockedRelays = () => count("pg_locks WHERE relation = 'outbox'::regclass AND NOT granted");

  /** Creates a queue with a worker, and returns the values of the jobs that it runs. */
  async function work(queue, settings = {}) {
    await fleet.client.admin.queues.create(queue, settings);
    const runs = [];
    stack.use(fleet.client.queue(queue, { value: codec.json() }).work(({ value }) => void runs.push(value)));
    return runs;
  }

  test('a rolled-back job never runs, and one that commits late does', async () => {
    const runs = await work('receipts');
    using relay = startRelay();
    await other.query('BEGIN');
    await insert(other, 'receipts', ['rolled back']);
    await other.query('ROLLBACK; BEGIN');
    await insert(other, 'receipts', ['late']);
    using order = startProgram([process.execPath, 'outbox/order.ts', 'b@example.com'], env);
    assert.equal(await order.exitCode, 0, order.log);
    await relay.until('the later row is relayed', () => relay.lines.length > 0);
    await other.query('COMMIT');
    await relay.until('the late job runs', () => runs.includes('late'));
    assert.deepEqual(runs, [{ order: '1', to: 'b@example.com' }, 'late']);
    assert.equal(await relay.stop(), 0);
    assert.equal(await count('outbox'), 0);
  });

  test('a relay that is killed between the add and the delete causes no second run', async () => {
    const runs = await work('crash');
    await insert(database, 'crash', [1, 2, 3]);
    await blockDeletes();
    using killed = startRelay();
    await killed.until('the jobs have run', async () => runs.length === 3 && (await blockedRelays()) === 1);
    await killed.stop('SIGKILL');
    await other.query('COMMIT');
    assert.equal(await count('outbox'), 3);
    using relay = startRelay();
    await relay.until('the rows are deleted', async () => (await count('outbox')) === 0);
    await insert(database, 'crash', ['last']);
    await relay.until('the last job runs', () => runs.includes('last'));
    assert.deepEqual(runs, [1, 2, 3, 'last']);
    assert.equal(await recordsIn('crash'), 7);
    await relay.stop();
  });

  test('two relays take different rows', async () => {
    await fleet.client.admin.queues.create('shared');
    await insert(database, 'shared', numbers);
    await blockDeletes();
    using first = startRelay();
    using second = startRelay();
    await first.until('both have added their jobs', async () => (await blockedRelays()) === 2);
    await other.query('COMMIT');
    assert.deepEqual(await Promise.all([first.stop(), second.stop()]), [0, 0]);
    assert.deepEqual([...first.lines, ...second.lines].sort(), ['relayed 100', 'relayed 50']);
    const records = fleet.client.consumer({ topic: 'shared', from: 'earliest', until: 'end', value: codec.json() });
    assert.deepEqual(
      (await Array.fromAsync(records, ({ value }) => value)).sort((a, b) => a - b),
      numbers,
    );
    assert.equal(await count('outbox'), 0);
  });

  test('refused rows are kept, and the rows after them run in order', async () => {
    const runs = await work('small', { config: { 'max.message.bytes': '4096' } });
    await insert(database, 'missing', numbers);
    await insert(database, 'not a name', [0]);
    await insert(database, 'small', ['first', randomBytes(8192).toString('hex'), ...numbers]);
    using relay = startRelay();
    await relay.until('only refused rows remain', async () => runs.length >= 151 && (await count('outbox')) === 152);
    assert.deepEqual(runs, ['first', ...numbers]);
    assert.equal(await count('outbox WHERE error IS NOT NULL'), 152);

    const late = await work('missing');
    await database.query('UPDATE outbox SET retry_at = now()');
    await relay.until('the rows are retried', async () => late.length >= 150 && (await count('outbox')) === 2);
    assert.deepEqual(late, numbers);
    await relay.stop();
  });
});
