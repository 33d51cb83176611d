/**
 * Runs the code of docs/using/nestjs.md in a CommonJS project with the settings of `nest new`, from the archives.
 * prepare-nest.ts downloads each project's libraries.
 */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
import { needsPostgres, startPostgres } from '../../conformance/postgres.ts';
import { blocksToRun } from '../../docs/testing/guide.ts';
import { cache, installCommand, Project } from './user.ts';

const modern = { module: 'nodenext', target: 'ES2023', isolatedModules: true, esModuleInterop: true };

/** Each has the tools of its time, and ts-jest does not accept TypeScript 7. Jest needs a flag for Nest 12, which is an ES module. */
export const nestProjects = {
  10: {
    version: '10.4.22',
    tools: ['typescript@5.9.3', 'jest@29.7.0', '@types/jest@29.5.14'],
    compilerOptions: { module: 'commonjs', target: 'ES2021' },
    jest: 'node',
  },
  11: {
    version: '11.2.16',
    tools: ['typescript@5.9.3', 'jest@30.5.2', '@types/jest@30.0.1'],
    compilerOptions: modern,
    jest: 'node',
  },
  12: {
    version: '12.9.0',
    tools: ['typescript@6.0.3', 'jest@30.5.2', '@types/jest@30.0.1'],
    compilerOptions: { ...modern, types: ['node', 'jest'] },
    jest: 'node --experimental-vm-modules',
  },
};

const jestConfig = {
  moduleFileExtensions: ['js', 'json', 'ts'],
  rootDir: 'src',
  testRegex: '.*\\.spec\\.ts$',
  transform: { '^.+\\.(t|j)s$': 'ts-jest' },
  testEnvironment: 'node',
};

export const librariesOf = (version): string => join(cache, 'test-nest', String(version));

/** The root module and a global one are at the ends of Nest's order, so their hooks are the hardest to precede and follow. */
const main = `
import { Client, type Queue, type RunningJob } from '@fleetmq/client';
import { FleetMQModule, InjectQueue, Processor, Workers } from '@fleetmq/nestjs';
import { Global, Inject, Injectable, Module } from '@nestjs/common';
import { NestFactory, REQUEST } from '@nestjs/core';
import { setTimeout } from 'node:timers/promises';
import { AppModule } from './app.module';
import { Signups } from './emails';

@Injectable()
class Pool {
  constructor(private readonly client: Client, private readonly workers: Workers) {}
  onApplicationBootstrap() { console.log('has a worker:', this.workers.get('orders') !== undefined); }
  onModuleDestroy() { console.log('pool closed'); }
  async onApplicationShutdown() { await this.client.queue('spare').add('1'); }
}

@Processor('orders')
class Orders {
  constructor(@Inject(REQUEST) private readonly job: RunningJob, @InjectQueue('spare') private readonly spare: Queue<string, number>) {}
  async process() {
    process.kill(process.pid, 'SIGTERM');
    await setTimeout(200);
    await this.spare.add(1);
    console.log('finished order', this.job.value);
  }
}

@Global()
@Module({ providers: [Pool] })
class Database {}

@Module({
  imports: [
    Database,
    AppModule,
    FleetMQModule.registerQueue('orders'),
    FleetMQModule.registerQueue('orders', { create: true }),
    FleetMQModule.registerQueue('spare', { create: true }),
  ],
  providers: [Pool, Orders],
})
class Root {}

async function bootstrap() {
  const app = await NestFactory.createApplicationContext(Root, { logger: ['error', 'warn'] });
  app.enableShutdownHooks();
  app.get(Workers).get('emails')?.on('completed', () => app.get(Client).queue('orders').add('7'));
  await app.get(Signups).welcome('ann@example.com');
}
void bootstrap();`;

/** Runs an outbox relay in the hooks that the guide names. `pg` comes from the workspace. */
const relay = `
import { Client } from '@fleetmq/client';
import { Outbox } from '@fleetmq/client/outbox';
import { Workers } from '@fleetmq/nestjs';
import { Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { AppModule } from './app.module';

const { Pool } = require(process.env.CLONE + '/test/node_modules/pg');
const pool = new Pool({ connectionString: process.argv[2] });
const outbox = new Outbox();

@Injectable()
class OutboxRelay {
  private relay?: ReturnType<Outbox['relay']>;
  constructor(private readonly client: Client) {}
  onApplicationBootstrap() { this.relay = outbox.relay({ pool, client: this.client }); }
  async onModuleDestroy() {
    await this.relay?.close();
    console.log('rows left:', (await pool.query('SELECT FROM outbox')).rowCount);
    await pool.end();
  }
}

@Module({ imports: [AppModule], providers: [OutboxRelay] })
class Root {}

async function bootstrap() {
  await pool.query(outbox.schema);
  const app = await NestFactory.createApplicationContext(Root, { logger: ['error', 'warn'] });
  app.enableShutdownHooks();
  app.get(Workers).get('emails')?.on('completed', () => process.kill(process.pid, 'SIGTERM'));
  await outbox.add(pool, 'emails', { to: 'eve@example.com' });
}
void bootstrap();`;

const realSpec = `
import { Workers } from '@fleetmq/nestjs';
import { Test } from '@nestjs/testing';
import { AppModule } from './app.module';
import { Signups } from './emails';

it('runs a job', async () => {
  const app = await (await Test.createTestingModule({ imports: [AppModule] }).compile()).init();
  const completed = new Promise((resolve) => app.get(Workers).get('emails')?.on('completed', (job) => resolve(job.value)));
  await app.get(Signups).welcome('bob@example.com');
  expect(await completed).toEqual({ to: 'bob@example.com' });
  await app.close();
}, 120_000);`;

/** Each version of Nest treats `REQUEST` in a durable provider differently. */
const tenantsSpec = `
import { FleetMQModule, Processor, queueToken } from '@fleetmq/nestjs';
import { startFleet } from '@fleetmq/testkit';
import { Inject, Injectable, Optional, Scope } from '@nestjs/common';
import { REQUEST } from '@nestjs/core';
import { Test } from '@nestjs/testing';
import './tenants';

const pools: object[] = [];
const runs: string[] = [];

@Injectable({ scope: Scope.REQUEST, durable: true })
class Pool {
  constructor(@Inject(REQUEST) readonly request: any) { pools.push(request); }
}

@Processor('durable', { concurrency: 4 })
class Durable {
  constructor(private readonly pool: Pool) {}
  process(job: any) { runs.push(this.pool.request.tenantId + job.value.n); }
}

@Processor('scoped', { concurrency: 4 })
@Injectable({ scope: Scope.REQUEST, durable: false })
class Scoped {
  @Inject(Pool) pool!: Pool;
  constructor(@Optional() @Inject('absent') absent: unknown, @Inject(REQUEST) private readonly job: any) {}
  process() { runs.push(this.pool.request.tenantId + this.job.value.n); }
}

@Processor('implicit', { concurrency: 4 })
class Implicit {
  constructor(private readonly pool: Pool, @Inject(REQUEST) private readonly job: any) {}
  process() { runs.push(this.pool.request.tenantId + this.job.value?.n); }
}

it('creates one pool for each tenant', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1 });
  const tenants = { scoped: 'aaa', durable: 'abb', implicit: 'bcc' };
  const queues = Object.keys(tenants).map((name) => FleetMQModule.registerQueue(name, { create: true }));
  const imports = [FleetMQModule.forRoot({ url: fleet.url }), ...queues];
  const app = await (await Test.createTestingModule({ imports, providers: [Pool, Durable, Scoped, Implicit] }).compile()).init();
  let n = 0;
  for (const [name, ids] of Object.entries(tenants)) {
    await app.get(queueToken(name)).addMany([...ids].map((tenantId) => ({ value: { tenantId, n: n++ } })));
    await fleet.waitForIdleQueue(name);
  }
  await app.close();
  expect(runs.sort().join()).toBe('a0,a1,a2,a3,b4,b5,b6,c7,c8');
  expect(pools).toEqual([{ tenantId: 'a' }, { tenantId: 'b' }, { tenantId: 'c' }]);
}, 120_000);`;

/** Nest 10 warns if a busy machine makes it take over 10 ms to serialize a module. */
const withoutTimingWarnings = (stdout) => stdout.replaceAll(/^.*\[ModuleTokenFactory\].*\n/gm, '');

export function testNestGuide(version: keyof typeof nestProjects): void {
  const { compilerOptions, jest } = nestProjects[version];
  const project = new Project();
  const runJest = (files) => project.run(`${jest} node_modules/jest/bin/jest.js --no-cache ${files}`);

  function writeGuide(url) {
    for (const { text } of blocksToRun('docs/using/nestjs.md')) {
      const [, path] = /^\/\/ (src\/\S+)\n/.exec(text) ?? assert.fail(`this block names no file:\n${text}`);
      project.write(path, text.replace('http://127.0.0.1:7600', url));
    }
  }

  describe(`NestJS ${version}`, () => {
    before(async () => {
      await project.copyLibraries(librariesOf(version));
      await project.run(installCommand('docs/install.md', 'With NestJS'));
      const decorators = { experimentalDecorators: true, emitDecoratorMetadata: true };
      const shared = {
        ...decorators,
        declaration: true,
        strict: true,
        skipLibCheck: true,
        rootDir: 'src',
        outDir: 'dist',
      };
      project.write('tsconfig.json', JSON.stringify({ compilerOptions: { ...shared, ...compilerOptions } }));
      project.write(
        'tsconfig.build.json',
        JSON.stringify({ extends: './tsconfig.json', exclude: ['dist', '**/*spec.ts'] }),
      );
      project.write('jest.config.json', JSON.stringify(jestConfig));
      mkdirSync(join(project.directory, 'src'));
      project.write('src/main.ts', main);
      project.write('src/relay.ts', relay);
      project.write('src/real.spec.ts', realSpec);
    });

    test("the guide's application compiles, runs in Node and Jest, and shuts down in order", async (t) => {
      await using fleet = await startFleet({ controllers: 1, brokers: 1 });
      writeGuide(fleet.url);
      await project.run('node node_modules/typescript/bin/tsc -p tsconfig.build.json');
      const { stdout, stderr } = await project.attempt('exec node dist/main.js');
      assert.equal(stderr, '');
      assert.deepEqual(withoutTimingWarnings(stdout).trimEnd().split('\n'), [
        'has a worker: false',
        'has a worker: false',
        'welcome, ann@example.com',
        'finished order 7',
        'pool closed',
        'pool closed',
      ]);
      assert.equal((await fleet.client.admin.queues.describe('spare')).waiting, 3);
      await runJest('real.spec');

      await t.test('an outbox relay starts and stops with the application', needsPostgres, async () => {
        await using postgres = await startPostgres(join(project.directory, 'postgres.log'));
        const result = await project.attempt(
          `exec node dist/relay.js postgresql://postgres@127.0.0.1:${postgres.port}`,
        );
        assert.equal(result.stderr, '');
        assert.equal(withoutTimingWarnings(result.stdout), 'welcome, eve@example.com\nrows left: 0\n');
      });

      // Its test needs no server.
      await fleet[Symbol.asyncDispose]();
      await runJest('emails.spec');
    });

    test('the test kit runs in Jest, and durable providers are created once for each tenant', async () => {
      await project.run(installCommand('docs/install.md', 'For tests'));
      writeGuide('http://127.0.0.1:7600');
      project.write('src/tenants.spec.ts', tenantsSpec);
      await project.run('node node_modules/typescript/bin/tsc --noEmit');
      await runJest('cluster.spec tenants.spec');
    });
  });
}
