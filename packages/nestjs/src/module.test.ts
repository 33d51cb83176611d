/** Node cannot run decorator syntax, so these tests call the decorators. test/install compiles the guide in real projects. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, beforeEach, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Client, codec, NonRetriableError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { Inject, Module, Scope } from '@nestjs/common';
import { ContextIdFactory, NestFactory, REQUEST } from '@nestjs/core';
import { FleetMQModule, InjectQueue, Processor, queueToken, Workers } from './index.ts';

let fleet: Fleet;
let logs: string[];
before(async () => {
  fleet = await startFleet({ controllers: 1, brokers: 1 });
});
beforeEach(() => {
  logs = [];
});
after(() => fleet[Symbol.asyncDispose]());

const root = (options = {}) => FleetMQModule.forRoot({ url: fleet.url, ...options });
const queue = (name, options = {}) => FleetMQModule.registerQueue(name, { create: true, ...options });

function moduleOf(metadata) {
  class TestModule {}
  Module(metadata)(TestModule);
  return TestModule;
}

/** `parameters` are the decorators of the constructor's parameters. */
function processor(name, type, options = {}, parameters = []) {
  for (const [index, decorate] of parameters.entries()) decorate(type, undefined, index);
  Processor(name, options)(type);
  return type;
}

function idleProcessor(name, options = {}) {
  class Idle {
    process() {}
  }
  return processor(name, Idle, options);
}

async function start(imports, providers = []) {
  const record = (message) => logs.push(String(message));
  const logger = { log() {}, warn: record, error: record };
  const app = await NestFactory.createApplicationContext(moduleOf({ imports, providers }), {
    logger,
    abortOnError: false,
  });
  return { get: (token) => app.get(token), close: () => app.close(), [Symbol.asyncDispose]: () => app.close() };
}

test('a new group starts at the earliest record, and unknown options are refused', async () => {
  assert.throws(() => FleetMQModule.forRootAsync({ useFactory: () => ({}), injects: [] }), /injects/);
  await assert.rejects(start([root({ strict: false })]), /does not accept "strict"/);
  await using app = await start([root()]);
  const client = app.get(Client);
  await client.admin.topics.create('existing');
  await client.producer().send('existing', 'old');
  const consumer = client.consumer({ group: 'new', topic: 'existing', until: 'end', value: codec.string });
  assert.deepEqual(await Array.fromAsync(consumer, ({ value }) => value), ['old']);
});

test('a processor gets JSON values and events, and its queue can be registered in another module', async () => {
  const seen = [];
  class Emails {
    process({ value }) {
      if (value.isBad) throw new NonRetriableError('refused');
      return 'sent';
    }
    onActive = ({ value }) => seen.push(['active', value]);
    onCompleted = (_job, result) => seen.push(['completed', result]);
    onFailed = (_job, error) => seen.push(['failed', error.message]);
  }
  const settings = moduleOf({ providers: [{ provide: 'url', useValue: fleet.url }], exports: ['url'] });
  const connection = FleetMQModule.forRootAsync({
    imports: [settings],
    inject: ['url'],
    useFactory: async (url) => ({ url }),
  });
  const feature = moduleOf({ imports: [queue('emails', { create: { attempts: 7 } })], providers: [Emails] });
  await using app = await start(
    [connection, feature, FleetMQModule.registerQueue('emails')],
    [processor('emails', Emails)],
  );

  await app.get(queueToken('emails')).add({ isBad: false });
  await waitFor('the first job', () => seen.length === 2);
  await app.get(queueToken('emails')).add({ isBad: true });
  await waitFor('the dead job', () => logs.length > 0);
  assert.deepEqual(seen, [
    ['active', { isBad: false }],
    ['completed', 'sent'],
    ['active', { isBad: true }],
    ['failed', 'refused'],
  ]);
  assert.deepEqual(logs, ['job 0:1 of queue emails is dead: refused']);
  assert.equal((await app.get(Client).admin.queues.describe('emails')).settings.attempts, 7);
});

test('handlers and event methods end before any provider is destroyed, and the client closes last', async () => {
  const steps = [];
  const release = Promise.withResolvers();
  class Orders {
    constructor(receipts) {
      this.receipts = receipts;
    }
    async process() {
      steps.push('started');
      await release.promise;
      await this.receipts.add('from the handler');
    }
    async onCompleted() {
      await this.receipts.add('from the event');
      steps.push('completed');
    }
  }
  const pool = {
    provide: 'pool',
    inject: [Workers, queueToken('receipts')],
    useFactory: (workers, receipts) => ({
      onApplicationBootstrap: () => assert.equal(workers.get('orders'), undefined),
      onModuleDestroy: () => steps.push('destroyed'),
      onApplicationShutdown: () => receipts.add('from the last hook'),
    }),
  };
  const global = { module: class Database {}, global: true, providers: [pool] };
  const orders = processor('orders', Orders, {}, [InjectQueue('receipts')]);
  const app = await start([global, root(), queue('orders'), queue('receipts')], [pool, orders]);
  await app.get(queueToken('orders')).add(1);
  await waitFor('the handler', () => steps.length === 1);

  const closed = app.close();
  await setImmediate();
  release.resolve();
  await closed;
  assert.deepEqual([steps, logs], [['started', 'completed', 'destroyed', 'destroyed'], []]);
  assert.equal((await fleet.client.admin.queues.describe('receipts')).waiting, 4);
  assert.equal(app.get(Client).connectionState, 'closed');
});

test('a handler that outlasts closeTimeoutMs is logged, and the shutdown continues', async () => {
  let signal: AbortSignal;
  class Stuck {
    process(job) {
      signal = job.signal;
      return new Promise(() => {});
    }
  }
  const app = await start([root(), queue('stuck')], [processor('stuck', Stuck, { closeTimeoutMs: 1 })]);
  await app.get(queueToken('stuck')).add(1);
  await waitFor('the handler', () => signal !== undefined);
  await app.close();
  assert.deepEqual([signal.aborted, app.get(Client).connectionState], [true, 'closed']);
  assert.match(logs.join(), /closing the worker of queue stuck/);
});

test('each job has its own request-scoped providers, which its events share', async () => {
  const seen = [];
  class Scoped {
    constructor(tenant) {
      this.tenant = tenant;
    }
    process() {
      this.tenant.runs++;
    }
    onCompleted() {
      seen.push(this.tenant);
    }
  }
  const tenant = { provide: 'tenant', inject: [REQUEST], useFactory: (job) => ({ name: job.value, runs: 0 }) };
  await using app = await start(
    [root(), queue('scoped')],
    [tenant, processor('scoped', Scoped, {}, [Inject('tenant')])],
  );
  await app.get(queueToken('scoped')).addMany([{ value: 'a' }, { value: 'b' }]);
  await waitFor('both jobs', () => seen.length === 2);
  assert.deepEqual(seen, [
    { name: 'a', runs: 1 },
    { name: 'b', runs: 1 },
  ]);
});

/** Runs a job for each of the tenants a, a and b. Returns the `REQUEST` of each durable pool, and what each job's event saw. */
async function runTenants(name, strategy) {
  const pools = [];
  const seen = [];
  class Invoices {
    constructor(pool, audit) {
      this.pool = pool;
      this.audit = audit;
    }
    process() {}
    onCompleted(job) {
      seen.push([job.key, job.tenantId, this.pool.number, this.audit.request === job]);
    }
  }
  const scoped = { scope: Scope.REQUEST, inject: [REQUEST] };
  const providers = [
    { ...scoped, provide: 'pool', durable: true, useFactory: (request) => ({ number: pools.push(request) }) },
    { ...scoped, provide: 'audit', useFactory: (request) => ({ request }) },
    processor(name, Invoices, {}, [Inject('pool'), Inject('audit')]),
  ];
  ContextIdFactory.apply(strategy);
  using _reset = { [Symbol.dispose]: () => ContextIdFactory.apply(undefined) };
  await using app = await start([root(), queue(name)], providers);
  await app.get(queueToken(name)).addMany(['a', 'a', 'b'].map((value) => ({ key: 'k', value })));
  await waitFor('three jobs', () => seen.length === 3);
  return { pools, seen };
}

test('a durable provider is created once for each tenant, and never sees a job', async () => {
  const tenants = { a: ContextIdFactory.create(), b: ContextIdFactory.create() };
  const attach = (context, { value }) => ({
    resolve: ({ isTreeDurable }) => (isTreeDurable ? tenants[value] : context),
    payload: { tenantId: value, key: 'other' },
  });
  const { pools, seen } = await runTenants('durable', { attach });
  assert.deepEqual(pools, [
    { tenantId: 'a', key: 'other' },
    { tenantId: 'b', key: 'other' },
  ]);
  assert.deepEqual(seen, [
    ['k', 'a', 1, true],
    ['k', 'a', 1, true],
    ['k', 'b', 2, true],
  ]);
});

test('without a strategy that understands jobs, each job has its own durable providers', async () => {
  const tenants = {};
  const byHeader = (context, { headers }) => {
    const tenantId = headers['x-tenant-id'];
    tenants[tenantId] ??= ContextIdFactory.create();
    return ({ isTreeDurable }) => (isTreeDurable ? tenants[tenantId] : context);
  };
  const strategies = {
    none: undefined,
    http: { attach: (_context, request) => request.get('x-tenant-id') },
    header: { attach: byHeader },
  };
  for (const [name, strategy] of Object.entries(strategies)) {
    const { pools } = await runTenants(name, strategy);
    assert.deepEqual(
      pools.map(({ value }) => value),
      ['a', 'a', 'b'],
    );
  }
  assert.equal(logs.length, 2);
  assert.match(logs[0], /a job of Invoices.*request.get is not a function/);
  assert.match(logs[1], /a job of Invoices.*found no tenant/);
});

test('workers selects the processors that run, and overrides their options', async () => {
  let running = 0;
  const release = Promise.withResolvers();
  class Wide {
    process() {
      running++;
      return release.promise;
    }
  }
  const providers = [processor('wide', Wide, { concurrency: 1 }), idleProcessor('off')];
  await using none = await start([root({ workers: false }), queue('wide')], providers);
  await none.get(queueToken('wide')).addMany([{ value: 1 }, { value: 2 }]);
  assert.equal(none.get(Workers).get('wide'), undefined);

  const workers = (name) => name === 'wide' && { concurrency: 2 };
  await using some = await start([root({ workers }), queue('wide'), queue('off')], providers);
  await waitFor('two jobs at once', () => running === 2).finally(release.resolve);
  assert.equal(some.get(Workers).get('off'), undefined);
});

test('a replaced queue gets no worker', async () => {
  const mock = { provide: queueToken('mocked'), useValue: { add() {} } };
  await using app = await start([root()], [mock, idleProcessor('mocked')]);
  assert.equal(app.get(Workers).get('mocked'), undefined);
});

test('a worker that cannot continue calls onFatalError', async () => {
  const failures = [];
  const onFatalError = (error, name) => failures.push([error.code, name]);
  await using _app = await start(
    [root({ onFatalError }), queue('absent', { create: false })],
    [idleProcessor('absent')],
  );
  await waitFor('the failure', () => failures.length > 0);
  assert.deepEqual(failures, [['TOPIC_NOT_FOUND', 'absent']]);
});

test('without onFatalError, it ends the process', async () => {
  const program = `
    import { NestFactory } from '@nestjs/core';
    import { FleetMQModule, Processor } from './index.ts';
    class Idle { process() {} }
    Processor('absent')(Idle);
    const imports = [FleetMQModule.forRoot({ url: '${fleet.url}' }), FleetMQModule.registerQueue('absent')];
    await NestFactory.createApplicationContext({ module: class App {}, imports, providers: [Idle] });`;
  const run = promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: import.meta.dirname,
  });
  await assert.rejects(run, { code: 1, stderr: /ERROR.*the worker of queue absent has stopped/ });
});

test('mistakes fail the startup, and name their cause', async () => {
  const cases = [
    [/Idle needs its queue: import FleetMQModule.registerQueue\('q'\)/, [root()], [idleProcessor('q')]],
    [/both process queue q/, [root(), queue('q')], [idleProcessor('q'), idleProcessor('q')]],
    [/Empty.process must be a method/, [root(), queue('q')], [processor('q', class Empty {})]],
    [/concurrency/, [root(), queue('q')], [idleProcessor('q', { concurrency: 0 })]],
    [/result of workers\('q'\)/, [root({ workers: async () => false }), queue('q')], [idleProcessor('q')]],
    [/workers must be a boolean or a function, but is 'false'/, [root({ workers: 'false' })]],
    [/"?worker"?/, [root({ worker: false })]],
    [/creat/, [root(), queue('q', { creat: true })]],
    [/imported more than once/, [root(), moduleOf({ imports: [root()] })]],
    [/queue q needs a client/, [queue('q')]],
    [/different "value"/, [root(), queue('q'), queue('q', { value: codec.string })]],
    [/different "create"/, [root(), queue('q'), queue('q', { create: { attempts: 2 } })]],
  ];
  for (const [message, imports, providers] of cases) await assert.rejects(start(imports, providers), { message });
  assert.throws(() => FleetMQModule.registerQueue({ name: 'q' }), /must be a queue's name/);
});
