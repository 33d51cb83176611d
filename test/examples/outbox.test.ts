/** Runs `@fleetmq/client/outbox` and its example against a real PostgreSQL server, and behind PgBouncer. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { createConnection, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { after, afterEach, before, describe, test } from 'node:test';
import { codec, headerBytes, headerText } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';
import { Outbox } from '@fleetmq/client/outbox';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import pg from 'pg';
import { freePorts } from '../../bench/targets/server-process.ts';
import { Relay } from '../../packages/client/src/outbox/relay.ts';
import { OutboxTable } from '../../packages/client/src/outbox/table.ts';
import { ambientPorts } from '../../packages/client/src/rpc/ports.ts';
import { needsPostgres, startPgBouncer, startPostgres } from '../conformance/postgres.ts';
import { startupCaches } from '../deploy/testing/startup-caches.ts';
import { longWait, startProgram } from './testing/programs.ts';

const needsPgBouncer = { skip: spawnSync('pgbouncer', ['--version']).status !== 0 && 'PgBouncer is not installed' };
const exampleSchema = readFileSync(join(import.meta.dirname, '../../examples/outbox/schema.sql'), 'utf8');
const outbox = new Outbox();

describe('the PostgreSQL outbox', needsPostgres, () => {
  const stack = new AsyncDisposableStack();
  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'fleetmq-outbox-')));
  let port: number;
  let fleet: Fleet;
  let env: Record<string, string>;
  let database: pg.Client;
  /** A second session, for transactions that stay open. */
  let other: pg.Client;

  before(async () => {
    ({ port } = stack.use(await startPostgres(join(path, 'postgres.log'))));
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
    await database.query(exampleSchema);
  });
  afterEach(() => database.query('DELETE FROM outbox'));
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

  const until = (what, probe) => waitFor(what, probe, longWait);

  /** `beforeQuery` sees the statements of the relay's transactions. */
  function relayInProcess({ of = outbox, url = env.DATABASE_URL, max = 10, client = fleet.client, beforeQuery } = {}) {
    const pool = new pg.Pool({ connectionString: url, max, application_name: 'relay' }).on('error', () => undefined);
    const connectWatched = async () => {
      const connection = await pool.connect();
      const query = async (text, values) => {
        await beforeQuery(text);
        return await connection.query(text, values);
      };
      return { query, release: connection.release };
    };
    const errors = [];
    const relay = of.relay({
      pool: beforeQuery ? { query: pool.query.bind(pool), connect: connectWatched } : pool,
      client,
      pollMs: 20,
      onError: ({ message }) => errors.push(message),
    });
    return { relay, errors, [Symbol.asyncDispose]: () => relay.close().then(() => pool.end()) };
  }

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

  test('several relays add each job once, in the order of its queue', async () => {
    const many = Array.from({ length: 1_000 }, (_, index) => index);
    const runs = await work('shared');
    await insert(database, 'shared', many);
    await using _first = relayInProcess();
    await using _second = relayInProcess();
    await until('the jobs have run', () => runs.length >= many.length);
    assert.deepEqual(runs, many);
    assert.equal(await recordsIn('shared'), many.length);
  });

  test('a refused job steps aside, and a missing queue keeps its order and holds up no other', async () => {
    const runs = await work('small', { config: { 'max.message.bytes': '4096' } });
    await insert(database, 'missing', numbers);
    await insert(database, 'not a name', [0]);
    await insert(database, 'small', ['first', randomBytes(8192).toString('hex'), ...numbers]);
    await database.query(`INSERT INTO outbox (queue, value, options) VALUES ('small', '0', '{"delay": 1}')`);
    await using relay = relayInProcess({ max: 1 });
    await until('only failed rows remain', async () => runs.length >= 151 && (await count('outbox')) === 153);
    assert.deepEqual(runs, ['first', ...numbers]);
    await until('the refusals', async () => (await count('outbox WHERE retry_at > now()')) === 3);
    assert.equal(await count("outbox WHERE error LIKE '%use delayMs%'"), 1);
    await until('the error', () => relay.errors.some((text) => /and 99 more .* "missing": TOPIC_NOT_FOUND/.test(text)));

    await insert(database, 'missing', ['newer']);
    const late = await work('missing');
    await until('the rows are retried', () => late.length >= 151);
    assert.deepEqual(late, [...numbers, 'newer']);
  });

  test('a new row goes before any number of refused ones', async () => {
    const runs = await work('starved');
    await database.query(`INSERT INTO outbox (queue, value, options, error, retry_at)
      SELECT 'starved', '{}', '[]', 'earlier', now() FROM generate_series(1, 40000)`);
    await insert(database, 'starved', ['new']);
    // The relay can then finish only one batch.
    await blockDeletes();
    await using _relay = relayInProcess();
    await until('the new job', () => runs.length === 1).finally(() => other.query('COMMIT'));
  });

  test('a job that breaks the schema does not keep the others of its batch from running', async () => {
    const runs = await work('typed');
    await fleet.client.admin.schemas.set('typed', { jsonSchema: { type: 'number' } });
    await fleet.client.admin.topics.configure('typed', { config: { 'schema.enforce': 'true' } });
    await insert(database, 'typed', [1, 'two', 3]);
    await using _relay = relayInProcess();
    await until('the valid jobs', async () => runs.length === 2 && (await count('outbox')) === 1);
    assert.deepEqual(runs, [1, 3]);
  });

  test('a row for a plain topic stays, with the reason', async () => {
    await fleet.client.admin.topics.create('plain');
    await insert(database, 'plain', [1]);
    await using _relay = relayInProcess();
    await until('the reason', async () => (await count("outbox WHERE error LIKE '%plain is not a queue%'")) === 1);
    assert.equal(await recordsIn('plain'), 0);
  });

  test('every option of add reaches the job', async () => {
    const { queues } = fleet.client.admin;
    await queues.create('options', { priorityLevels: 2 });
    const add = (value, options) => outbox.add(database, 'options', value, options);
    const bytes = Uint8Array.of(0, 255);
    await add('last', { delayMs: 3_600_000 });
    await database.query("UPDATE outbox SET created_at = now() - interval '1 hour'");
    await add('replaced', { jobId: 'id', ifPending: 'replace', priority: 1 });
    const headers = { text: 'é', bytes };
    await add(bytes, { jobId: 'id', ifPending: 'replace', priority: 1, key: 'k', headers, attempts: 2, backoff: 1 });
    await add('later', { at: new Date(Date.now() + 3_600_000) });
    await add('later', { jobId: 'debounced', ifPending: 'replace', delayMs: 7_200_000, maxWaitMs: 3_600_000 });
    await using relay = relayInProcess();
    await until('the delayed jobs', async () => (await queues.describe('options')).delayed === 2);
    const debounced = await fleet.client.queue('options').job('debounced');
    assert.equal(debounced.dueAtMs - debounced.addedAtMs, 3_600_000);

    const jobs = [];
    await using _worker = fleet.client.queue('options').work((job) => {
      jobs.push(job);
      if (job.id === 'id') throw new Error('failed');
    });
    await until('three runs', async () => jobs.length === 3 && (await queues.describe('options')).dead === 1);
    const [first] = jobs;
    assert.deepEqual([first.id, first.key, [...first.value]], ['id', 'k', [...bytes]]);
    assert.deepEqual([headerText(first, 'text'), [...headerBytes(first, 'bytes')]], ['é', [...bytes]]);
    assert.equal(codec.string.decode(jobs.find(({ id }) => id !== 'id').value), '"last"');
    assert.deepEqual(relay.errors, []);

    for (const options of [
      { delay: 1 },
      { ifPending: 'keep' },
      { maxWaitMs: 1 },
      { key: 7 },
      { at: 'soon' },
      { headers: 1 },
    ])
      await assert.rejects(add('invalid', options), { code: 'INVALID_REQUEST' }, JSON.stringify(options));
    await assert.rejects(add(undefined), { code: 'INVALID_REQUEST' });
  });

  test('rows that have waited in the table run in the order of their due times', async () => {
    await fleet.client.admin.queues.create('overdue');
    for (const minutes of [0, 30, 10, 20])
      await outbox.add(database, 'overdue', minutes, { key: 'k', ...(minutes > 0 && { delayMs: minutes * 60_000 }) });
    await database.query("UPDATE outbox SET created_at = created_at - interval '1 hour'");
    await using _relay = relayInProcess();
    await until('the relay', async () => (await count('outbox')) === 0);
    const runs = [];
    await using _worker = fleet.client.queue('overdue', { value: codec.json() }).work((job) => runs.push(job.value));
    await until('four runs', () => runs.length === 4);
    assert.deepEqual(runs, [0, 10, 20, 30]);
  });

  test('a refused job cannot come back after a newer one has replaced it', async () => {
    const runs = await work('replace', { config: { 'max.message.bytes': '4096' } });
    const large = randomBytes(8192).toString('hex');
    await outbox.add(database, 'replace', large, { jobId: 'other', ifPending: 'replace' });
    await outbox.add(database, 'replace', large, { jobId: 'id', ifPending: 'replace' });
    await using _relay = relayInProcess();
    await until('the refusals', async () => (await count('outbox WHERE error IS NOT NULL')) === 2);
    await outbox.add(database, 'replace', 'newer', { jobId: 'id', ifPending: 'replace' });
    // The relay deletes the replaced row and the newer one in separate transactions.
    await until('the newer job', async () => runs.length === 1 && (await count('outbox')) < 2);
    assert.deepEqual((await database.query('SELECT options FROM outbox')).rows, [
      { options: { jobId: 'other', ifPending: 'replace' } },
    ]);
  });

  const replacing = { jobId: 'id', ifPending: 'replace' };

  /** The values of all the jobs that a queue was sent. */
  async function sentTo(queue) {
    const records = fleet.client.consumer({ topic: queue, from: 'earliest', until: 'end', value: codec.json() });
    return (await Array.fromAsync(records)).map(({ value }) => value);
  }

  test('a refused row that is due again does not follow the row that replaces it', async () => {
    await fleet.client.admin.queues.create('due');
    await outbox.add(database, 'due', 'older', replacing);
    await outbox.add(database, 'due', 'unrelated', { jobId: 'other' });
    await database.query("UPDATE outbox SET error = 'refused', retry_at = now()");
    await outbox.add(database, 'due', 'newer', replacing);
    await using _relay = relayInProcess();
    await until('an empty table', async () => (await count('outbox')) === 0);
    assert.deepEqual(await sentTo('due'), ['newer', 'unrelated']);
  });

  test('a batch that is sent again does not repeat a replaced row', async () => {
    await fleet.client.admin.queues.create('resent');
    await outbox.add(database, 'resent', 'older', replacing);
    await outbox.add(database, 'resent', 'newer', replacing);
    let hasFailed = false;
    await using _relay = relayInProcess({
      async beforeQuery(text) {
        if (text !== 'COMMIT' || hasFailed || (await recordsIn('resent')) === 0) return;
        hasFailed = true;
        throw new Error('the commit has failed');
      },
    });
    await until('an empty table', async () => (await count('outbox')) === 0);
    assert.deepEqual(await sentTo('resent'), ['newer', 'newer']);
  });

  test('an ID that is replaced during every transaction of the relay still reaches its queue', async () => {
    await fleet.client.admin.queues.create('busy');
    let version = 0;
    const replace = () => outbox.add(database, 'busy', version++, replacing);
    await replace();
    await using _relay = relayInProcess({ beforeQuery: (text) => text.startsWith('BEGIN') && replace() });
    await until('several jobs', async () => (await recordsIn('busy')) >= 3);
  });

  test('a relay that has lost its connection does not send its batch after that of the next relay', async () => {
    await fleet.client.admin.queues.create('takeover');
    await outbox.add(database, 'takeover', 'older', replacing);
    // The first relay cannot reach the cluster yet, so its producer keeps retrying.
    const [late] = await freePorts(1);
    await using client = await connect({ url: `127.0.0.1:${late}`, ping: false });
    await using first = relayInProcess({ client });
    const sending = "pg_stat_activity WHERE state = 'idle in transaction' AND query LIKE 'WITH replaced%'";
    await until('the first batch', async () => (await count(sending)) === 1);
    await database.query(`SELECT pg_terminate_backend(pid) FROM ${sending}`);
    await until('the lost lock', async () => (await count("pg_locks WHERE locktype = 'advisory'")) === 0);
    const stopped = first.relay.close();

    await outbox.add(database, 'takeover', 'newer', replacing);
    await using _second = relayInProcess();
    await until('an empty table', async () => (await count('outbox')) === 0);
    const gateway = Number(new URL(fleet.url).port);
    await using _proxy = createServer((socket) =>
      pipeline(socket, createConnection(gateway, '127.0.0.1'), socket, () => {}),
    ).listen(late, '127.0.0.1');
    await stopped;
    await client.close();
    assert.deepEqual(await sentTo('takeover'), ['newer']);
  });

  test('a relay that was suspended after it read its rows does not send them', async () => {
    await insert(database, 'suspended', [1]);
    let nowMs = 0;
    const errors = [];
    const pool = new pg.Pool({ connectionString: env.DATABASE_URL });
    const relay = new Relay({
      table: new OutboxTable('outbox'),
      pool,
      ports: { ...ambientPorts, clock: { wallMs: Date.now, monotonicMs: () => (nowMs += 60_000) } },
      pollMs: 20,
      openProducer: () => assert.fail('it has sent a job'),
      onError: ({ message }) => errors.push(message),
    });
    await until('an error', () => errors.length > 0);
    await relay.close();
    await pool.end();
    assert.match(errors[0], /reading the rows of the queue "suspended" took over/);
  });

  test('a relay continues after the database has ended its connections', async () => {
    const runs = await work('restart');
    await insert(database, 'restart', [1]);
    await blockDeletes();
    await using relay = relayInProcess();
    await until('a blocked batch', async () => (await blockedRelays()) === 1);
    await database.query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'relay'");
    await other.query('COMMIT');
    await insert(database, 'restart', [2]);
    await until('both jobs', async () => runs.includes(2) && (await count('outbox')) === 0);
    assert.deepEqual(runs, [1, 2]);
    assert.match(relay.errors[0], /the outbox's database failed/);
  });

  test("the schema is the example's, and upgrades a table of release 0.5.0 as the error advises", async () => {
    assert.ok(exampleSchema.includes(outbox.schema));
    const runs = await work('old');
    const old = new Outbox({ table: 'app.order' });
    const [create] = old.schema.split(';');
    await database.query(`CREATE SCHEMA app; ${create.replace('value json', 'value json NOT NULL')}`);
    await database.query(`INSERT INTO app."order" (queue, value) VALUES ('old', '1')`);
    await using relay = relayInProcess({ of: old });
    await until('the advice', () => relay.errors.some((text) => text.endsWith('run the SQL in outbox.schema')));
    await database.query(old.schema + old.schema);
    await old.add(database, 'old', new TextEncoder().encode('2'));
    await until('both jobs', () => runs.length === 2);
    assert.deepEqual(runs, [1, 2]);
    assert.throws(() => new Outbox({ table: 'outbox; --' }), { code: 'INVALID_REQUEST' });
  });

  test('the example works behind PgBouncer in transaction mode', needsPgBouncer, async () => {
    const runs = await work('pooled');
    await using pooler = await startPgBouncer(port, join(path, 'pgbouncer.log'));
    const DATABASE_URL = `postgresql://postgres@127.0.0.1:${pooler.port}/postgres`;
    await insert(database, 'pooled', numbers);
    using relay = startProgram([process.execPath, 'outbox/relay.ts'], { ...env, DATABASE_URL });
    await relay.until('the jobs have run', () => runs.length >= numbers.length);
    assert.equal(await relay.stop(), 0);
    assert.deepEqual([runs, relay.log], [numbers, '']);
  });
});
