/** The usual libraries for server-sent events get each chunk of a job once, through heartbeats, cuts and an outage. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { EventSource } from 'eventsource';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { newTab } from '../browser/testing/new-tab.ts';
import { startProxy } from '../browser/testing/proxy.ts';
import { servePage } from '../browser/testing/serve-page.ts';
import { needsPython, pythonEventReader } from '../foreign/toolchains.ts';

function followInNode(url: string, stack: AsyncDisposableStack): string[] {
  const seen = [];
  const source = new EventSource(url);
  stack.defer(() => source.close());
  source.addEventListener('failure', () => seen.push('failure'));
  source.onmessage = ({ data }) => {
    const { messages, outcome } = JSON.parse(data);
    seen.push(...messages.map(({ text }) => text));
    if (outcome) seen.push('outcome');
  };
  return seen;
}

function followInPython(url: string, stack: AsyncDisposableStack): string[] {
  const seen = [];
  const { command, args } = pythonEventReader();
  const child = spawn(command, [...args, url], { stdio: ['ignore', 'pipe', 'inherit'] });
  stack.defer(() => void child.kill());
  createInterface(child.stdout).on('line', (line) => seen.push(line));
  return seen;
}

test('five libraries read each chunk once', { skip: needsChromium.skip || needsPython.skip }, async () => {
  await using stack = new AsyncDisposableStack();
  const fleet = stack.use(await startFleet({ controllers: 1, brokers: 1, topics: { chunks: {} } }));
  await fleet.client.admin.queues.create('answers', {
    keepResultsMs: 3_600_000,
    streamTopic: 'chunks',
    leaseMs: 3_600_000,
  });
  const queue = fleet.client.queue('answers');
  await queue.add('question', { jobId: 'turn' });
  const running = Promise.withResolvers();
  const over = Promise.withResolvers();
  stack.defer(over.resolve);
  const handle = (job) => {
    running.resolve(job);
    return over.promise;
  };
  queue.work(handle, { onError: () => undefined });
  const job = await running.promise;

  const proxy = stack.use(await startProxy(fleet.url));
  const url = `${proxy.url}/fleetmq.v1.MessageService/Watch?topic=answers&job_id=turn&chunks=true`;
  const site = await servePage(new URL('./testing/event-page.ts', import.meta.url));
  stack.defer(() => void site.server.close());
  const tab = await newTab(stack.use(await launchChromium()));
  await tab.goto(site.url);
  await tab.evaluate(`follow('${url}')`);
  const others = { eventsource: followInNode(url, stack), httpx: followInPython(url, stack) };
  const libraries = ['browser', 'polyfill', 'fetch', 'eventsource', 'httpx'];
  const seenByAll = async () => ({ ...(await tab.evaluate('seen')), ...others });
  const allSee = (what: string) =>
    waitFor(`every library sees ${what}`, async () => {
      const seen = await seenByAll();
      return libraries.every((library) => seen[library]?.includes(what));
    });

  await job.write('one');
  await allSee('one');
  // A heartbeat is due.
  fleet.clock.advance(20_000);
  await job.write('two');
  await allSee('two');
  // The only event of the next stream is its failure.
  await proxy.cutDuring(() => fleet.broker(1).stop());
  await allSee('failure');
  await fleet.broker(1).start();
  await job.write('three');
  await allSee('three');
  over.resolve();
  await allSee('outcome');

  const seen = await seenByAll();
  for (const library of libraries) {
    const events = seen[library].filter((each) => each !== 'failure');
    assert.deepEqual(events, ['one', 'two', 'three', 'outcome'], library);
  }
});
