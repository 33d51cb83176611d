/** Runs the JavaScript programs in examples/ as its README describes, against one open cluster. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { codec } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { newTab } from '../browser/testing/new-tab.ts';

const examples = join(import.meta.dirname, '../../examples');
let fleet: Fleet;
let env: NodeJS.ProcessEnv;

before(async () => {
  fleet = await startFleet({ controllers: 1, brokers: 1, topics: { sales: { partitions: 1 } } });
  env = { ...process.env, FLEETMQ_URL: fleet.url, PORT: '0' };
});
after(() => fleet[Symbol.asyncDispose]());

async function run(directory, command, ...args) {
  const { stdout } = await promisify(execFile)(command, args, {
    cwd: join(examples, directory),
    env,
    timeout: 240_000,
  });
  return stdout;
}

function start(t, file, more = {}) {
  const child = spawn(process.execPath, [file], {
    cwd: examples,
    env: { ...env, ...more },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const program = { child, output: '', closed: once(child, 'close') };
  child.stdout.on('data', (chunk) => {
    program.output += chunk;
  });
  t.after(() => child.kill());
  return program;
}

function read(topic, options) {
  const consumer = fleet.client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string, ...options });
  return Array.fromAsync(consumer, ({ value }) => value);
}

test('two workers share the jobs, and the invalid job goes to the dead-letter topic', async (t) => {
  const workers = [start(t, 'worker-group/worker.ts'), start(t, 'worker-group/worker.ts')];
  const isBalanced = async () => {
    const { members } = await fleet.client.admin.groups.describe('resizers');
    return members.filter(({ assignment }) => assignment.length === 3).length === 2;
  };
  await waitFor('each worker has three partitions', isBalanced, { retryErrors: true, intervalMs: 100 });
  await run('worker-group', process.execPath, 'enqueue.ts');
  const resized = ({ output }) => output.match(/^resized .*/gm) ?? [];
  await waitFor('the valid jobs are done', () => new Set(workers.flatMap(resized)).size === 19);
  assert.deepEqual(await read('failed-jobs', { until: { count: 1 } }), ['{"photo":"photo-13.jpg","width":0}']);
  for (const worker of workers) {
    assert.notDeepEqual(resized(worker), []);
    worker.child.kill('SIGINT');
    assert.deepEqual(await worker.closed, [0, null]);
  }
});

test('webhooks reach each endpoint in order, despite a 429, a 503 and a timeout', async (t) => {
  const receiver = start(t, 'queue/receiver.ts');
  const [url] = await waitFor('the receiver listens', () => /http:\S+(?=\n)/.exec(receiver.output));
  const worker = start(t, 'queue/worker.ts');
  const application = start(t, 'queue/add.ts', { RECEIVER_URL: url });
  assert.deepEqual(await application.closed, [0, null]);
  assert.match(application.output, /^gone order.paid: dead \(.*the endpoint is gone\)/m);
  for (const [endpoint, attempt] of Object.entries({ busy: 1, flaky: 2, slow: 2 })) {
    assert.match(application.output, new RegExp(`${endpoint} order.paid: HTTP 204 on attempt ${attempt}`));
    const events = () => receiver.output.match(new RegExp(`(?<=/${endpoint} .*)order\\.\\w+`, 'g'));
    await waitFor("the receiver's output", () => events()?.length >= 2);
    assert.deepEqual(events(), ['order.paid', 'order.shipped']);
  }

  const webhooks = fleet.client.queue('webhooks');
  const [{ id, value }] = await webhooks.schedules();
  await webhooks.schedule(id, { everyMs: 200 }, value);
  await waitFor('a heartbeat', () => receiver.output.includes('/monitor received {"event":"heartbeat"}'));
  await webhooks.unschedule(id);
  worker.child.kill('SIGINT');
  assert.deepEqual(await worker.closed, [0, null]);
});

test('the pipeline writes each invoice once, despite a crash', async () => {
  await fleet.client.producer().send(['coffee', 'tea'].map((value) => ({ topic: 'sales', value })));
  await assert.rejects(run('exactly-once', process.execPath, 'pipeline.ts', '--crash'), { signal: 'SIGKILL' });
  assert.equal(await run('exactly-once', process.execPath, 'pipeline.ts'), 'committed 2 invoices\n');
  assert.deepEqual(await read('invoices'), ['invoice for coffee', 'invoice for tea']);
  assert.equal((await read('invoices', { isolation: 'uncommitted' })).length, 4);
});

test('a chat message reaches another tab as text, over gRPC-Web', needsChromium, async (t) => {
  const server = start(t, 'browser/serve.ts');
  const [url] = await waitFor('the page is served', () => /http:\S+(?=\n)/.exec(server.output));
  await using browser = await launchChromium();
  const [writer, reader] = [await newTab(browser), await newTab(browser)];
  await writer.goto(url);
  // The reader opens the page during an outage that outlasts the client's timeout.
  await reader.clock.install();
  await reader.route(`${fleet.url}/**`, (route) => route.abort());
  await reader.goto(url);
  await waitFor('the outage is reported', async () => {
    await reader.clock.fastForward(60_000);
    return reader.locator('output.failed').isVisible();
  });
  await reader.unrouteAll();
  await reader.getByText('Live').waitFor();
  await writer.getByLabel('Message', { exact: true }).fill('<i>hello</i>');
  const [request] = await Promise.all([writer.waitForRequest(/Produce/), writer.getByText('Send').click()]);
  assert.match(request.headers()['content-type'], /grpc-web/);
  assert.match(await reader.getByRole('listitem').textContent(), /^Ada .* offset 0<i>hello<\/i>$/);
});
