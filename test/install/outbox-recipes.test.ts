/** Runs and type-checks the recipes of docs/using/outbox.md with the real libraries, the client's archive and PostgreSQL. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { codec, headerBytes } from '@fleetmq/client';
import { Outbox } from '@fleetmq/client/outbox';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import pg from 'pg';
import { needsPostgres, startPostgres } from '../conformance/postgres.ts';
import { blocksToRun } from '../docs/testing/guide.ts';
import { ormDirectory } from './testing/orms.ts';
import { builtArchives, Project } from './testing/user.ts';

function block(part: string): string {
  const found = blocksToRun('docs/using/outbox.md').filter(({ text }) => text.includes(part));
  assert.equal(found.length, 1, part);
  return found[0].text;
}

/** With these, the tools send no telemetry, and Prisma does not download the engines that these commands do not use. */
const offline = `DO_NOT_TRACK=1 CHECKPOINT_DISABLE=1 PRISMA_DISABLE_TELEMETRY=1 PRISMA_SCHEMA_ENGINE_BINARY=/bin/false PRISMA_QUERY_ENGINE_LIBRARY=/bin/false`;
const printMigration = block('console.log(migration)').split(' > ')[0];
const prismaDeploy = 'node node_modules/prisma-6/build/index.js migrate deploy --config prisma-6.config.mjs';
const drizzleKit = 'node node_modules/drizzle-kit/bin.cjs';
const prismaSchema = (url) => `datasource db {\n provider = "postgresql"\n ${url}\n}
  model orders {\n email String @id\n}\n`;

const files = {
  'outbox.ts': block('export const migration'),
  'schema.prisma': `${prismaSchema('')} generator client {\n provider = "prisma-client"\n output = "generated/prisma"\n importFileExtension = "ts"\n}`,
  'schema-6.prisma': prismaSchema('url = env("DATABASE_URL")'),
  'prisma-6.config.mjs': `import { PrismaPg } from '@prisma/adapter-pg';
    import { defineConfig } from 'prisma-6/config';
    const adapter = async () => new PrismaPg({ connectionString: process.env.DATABASE_URL });
    export default defineConfig({ experimental: { adapter: true }, engine: 'js', schema: 'schema-6.prisma', adapter });`,
  'drizzle.config.js': `export default { dialect: 'postgresql', schema: './tables.js', schemaFilter: ['public'],
    dbCredentials: { url: process.env.DATABASE_URL } };`,
  'tables.js': `import { pgTable, text } from 'drizzle-orm/pg-core';
    export const orders = pgTable('orders', { email: text() });`,
};

/**
 * `migrate` and `open` run before a recipe's block, and `transact` runs `work` as the block does. `synchronize` then makes the
 * database match the application's models, while the jobs are still in the table.
 */
const recipes = {
  prisma: {
    part: '$executeRawUnsafe',
    migrate: `node node_modules/prisma/build/index.js generate && mkdir -p migrations/1_outbox
      ${printMigration} > migrations/1_outbox/migration.sql && ${prismaDeploy}`,
    open: `import { PrismaPg } from '@prisma/adapter-pg';
      import { PrismaClient } from './generated/prisma/client.ts';
      const prisma = new PrismaClient({ adapter: new PrismaPg(pool) });`,
    transact: 'prisma.$transaction((tx) => work(executor(tx)))',
  },
  prisma8: {
    part: 'affectedCount',
    open: `import { defineContract, postgres15, postgresDriver } from '@prisma/orm-postgres/contract-builder';
      import postgres from '@prisma/orm-postgres/runtime';
      const contract = defineContract({ requiredCapabilities: [...postgres15, ...postgresDriver] }, () => ({ models: {} }));
      const db = postgres({ contract, url });
      await pool.query(migration);`,
    transact: 'db.transaction((tx) => work(executor(tx)))',
  },
  drizzle: {
    part: "from 'drizzle-orm'",
    migrate: `${drizzleKit} generate --custom --name outbox && ${printMigration} > drizzle/0000_outbox.sql && ${drizzleKit} migrate`,
    open: `import { drizzle } from 'drizzle-orm/node-postgres';
      const db = drizzle(pool);`,
    transact: 'db.transaction((tx) => work(executor(tx)))',
    synchronize: `${drizzleKit} push --force`,
  },
  kysely: {
    part: 'CompiledQuery',
    open: `import * as kysely from 'kysely';
      import { Migrator } from 'kysely/migration';
      const db = new kysely.Kysely<{ orders: { email: string } }>({ dialect: new kysely.PostgresDialect({ pool }) });
      await new Migrator({ db, provider: { getMigrations: async () => ({ outbox: { up } }) } }).migrateToLatest();`,
    transact: 'db.transaction().execute((tx) => work(executor(tx)))',
  },
  typeorm: {
    part: 'dataSource.transaction',
    open: `import { DataSource, EntitySchema } from 'typeorm';
      ${block('MigrationInterface')}
      const orders = new EntitySchema({ name: 'orders', columns: { email: { type: 'text', primary: true } } });
      const dataSource = new DataSource({ type: 'postgres', url, entities: [orders], migrations: [Outbox1800000000000] });
      await dataSource.initialize();
      await dataSource.runMigrations();
      await dataSource.synchronize();`,
    transact: 'dataSource.transaction(work)',
  },
};

/** The key looks like a date, and the text like SQL, because some libraries guess the types of parameters. */
const key = '2030-01-01T09:00:00.000Z';
const text = "é'$1?\\";

const programOf = ({ part, open, transact }) => `
  import assert from 'node:assert/strict';
  import pg from 'pg';
  import { migration, outbox } from './outbox.ts';
  const url = process.env.DATABASE_URL as string;
  const pool = new pg.Pool({ connectionString: url });
  const email = 'ann@example.com';
  ${open}
  ${block(part)}
  const transact = (work: (on: Parameters<typeof outbox.add>[0]) => Promise<void>) => ${transact};
  await assert.rejects(transact(async (on) => {
    await outbox.add(on, 'receipts', 'rolled back');
    throw new Error('on purpose');
  }), /on purpose/);
  await transact(async (on) => {
    const bytes = Buffer.of(0, 255);
    await outbox.add(on, 'receipts', bytes, { jobId: 'binary', key: '${key}', headers: { bytes } });
    await outbox.add(on, 'receipts', [${JSON.stringify(text)}], { jobId: 'later', delayMs: 3_600_000 });
  });
  process.exit();`;

describe("the outbox's recipes", needsPostgres, () => {
  const stack = new AsyncDisposableStack();
  after(() => stack.disposeAsync());
  const project = new Project();
  let postgres: Awaited<ReturnType<typeof startPostgres>>;
  let fleet: Fleet;

  before(async () => {
    await project.copyLibraries(ormDirectory);
    await project.run(`npm install --ignore-scripts "${builtArchives}"/fleetmq-client-*.tgz`);
    for (const [path, content] of Object.entries(files)) project.write(path, content);
    postgres = stack.use(await startPostgres(join(project.directory, 'postgres.log')));
    fleet = stack.use(await startFleet({ controllers: 1, brokers: 1 }));
  });

  for (const [name, recipe] of Object.entries(recipes)) {
    test(`${name}: only committed jobs arrive, with their bytes and options`, async () => {
      await postgres.sql(`CREATE DATABASE ${name}`);
      const url = `postgresql://postgres@127.0.0.1:${postgres.port}/${name}`;
      const run = (command) => project.run(`set -e; export DATABASE_URL=${url} ${offline}; ${command}`);
      await using own = new AsyncDisposableStack();
      const pool = own.adopt(new pg.Pool({ connectionString: url }), (opened) => opened.end());
      project.write(`${name}.ts`, programOf(recipe));
      if (recipe.migrate) await run(recipe.migrate);
      await run(`node ${name}.ts`);
      if (recipe.synchronize) {
        await pool.query('CREATE TABLE unknown_table (id int); CREATE TABLE orders (email text PRIMARY KEY)');
        await run(recipe.synchronize);
        await assert.rejects(pool.query('SELECT FROM unknown_table'), { code: '42P01' });
      }

      const { client } = fleet;
      await client.admin.queues.create('receipts', { partitions: 1 });
      own.defer(() => client.admin.queues.delete('receipts'));
      const rowCount = async () => (await pool.query('SELECT FROM fleetmq.outbox')).rowCount;
      assert.equal(await rowCount(), 3);
      own.use(new Outbox({ table: 'fleetmq.outbox' }).relay({ pool, client }));
      await waitFor('an empty table', async () => (await rowCount()) === 0);
      const receipts = client.queue('receipts', { value: codec.json() });
      assert.deepEqual((await receipts.job({ partition: 0, offset: 0 })).value, { to: 'ann@example.com' });
      assert.partialDeepStrictEqual(await receipts.job('later'), { state: 'delayed', value: [text] });
      const binary = await client.queue('receipts').job('binary');
      assert.deepEqual([binary.key, ...binary.value, ...headerBytes(binary, 'bytes')], [key, 0, 255, 0, 255]);
    });
  }

  test('the recipes pass a strict type check', async () => {
    const options = '--noEmit --strict --skipLibCheck --module nodenext --allowImportingTsExtensions';
    await project.run(`node node_modules/typescript/bin/tsc ${options} *.ts`);
  });
});
