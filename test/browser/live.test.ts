/** Pages keep working with many tabs, through an outage, and with a wrong clock. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import type { Browser } from 'playwright-core';
import { launchChromium, needsChromium } from './testing/chromium.ts';
import { servePage } from './testing/serve-page.ts';

describe('pages that stay live', needsChromium, () => {
  let fleet: TestFleet;
  let browser: Browser;
  let site: Awaited<ReturnType<typeof servePage>>;

  before(async () => {
    fleet = await startTestFleet({ controllers: 1, brokers: 1 });
    site = await servePage(new URL('./live-page.ts', import.meta.url));
    browser = await launchChromium();
  });

  after(async () => {
    await browser.close();
    site.server.close();
    await fleet[Symbol.asyncDispose]();
  });

  async function createTopics(name) {
    await fleet.client.admin.createTopic(name, { partitions: 1, config: { 'cleanup.policy': 'compact' } });
    await fleet.client.admin.queues.create(`${name}-jobs`, { keepResultsMs: 600_000 });
  }

  /** Returns a function that runs statements in a new tab. */
  async function openTab(profile) {
    const tab = await profile.newPage();
    await tab.goto(site.url);
    const run = (body) => tab.evaluate(`(async () => { ${body} })()`);
    await run(`window.client = await connect({ url: '${fleet.url}' })`);
    return run;
  }

  async function assertAllSee(run, values) {
    const isDone = `return errors.length > 0 || Object.values(seen).every((list) => list.includes('${values.at(-1)}'))`;
    await waitFor('every feed has the last value', () => run(isDone));
    assert.deepEqual(await run('return errors'), []);
    for (const [name, list] of Object.entries(await run('return seen'))) assert.deepEqual([name, list], [name, values]);
  }

  const followQuery = (topic) =>
    `follow('query', client.query({ topic: '${topic}', follow: true, value: codec.string }), (r) => r.value);`;

  test('eight tabs without TLS each have feeds, a live query, a table and an awaited job', async () => {
    await createTopics('tabs');
    await using profile = await browser.newContext();
    const [tabs, values] = [[], [...'abcdefgh']];
    for (const value of values) {
      const run = await openTab(profile);
      tabs.push(run);
      await run(`
        followAll(client, 'tabs');
        ${followQuery('tabs')}
        window.table = await client.table('tabs', { value: codec.string });
        await table.set('k', '${value}');
        const queue = client.queue('tabs-jobs');
        window.result = queue.result(await queue.add('job'));`);
    }
    await tabs[0]("client.queue('tabs-jobs').work(() => 'done', { concurrency: 8 })");
    for (const run of tabs) {
      await assertAllSee(run, values);
      assert.deepEqual(await run("await table.sync(); return [table.get('k'), await result]"), ['h', 'done']);
    }
  });

  test('ten minutes on a dead network end nothing but a feed with its own timeout', async () => {
    await createTopics('outage');
    await using profile = await browser.newContext();
    await profile.clock.install();
    const run = await openTab(profile);
    const followGroup = (group) =>
      `follow('${group}', client.consumer({ topic: 'outage', group: '${group}', from: 'earliest', value: codec.string }), (r) => r.value);`;
    await run(`
      followAll(client, 'outage');
      ${followQuery('outage')}
      ${followGroup('early')}
      const limited = client.consumer({ topic: 'outage', unavailableTimeoutMs: 60_000 });
      window.limit = Array.fromAsync(limited).catch(({ code }) => code);
      await limited.start();
      await client.producer().send('outage', 'a', { key: 'k' });`);
    await assertAllSee(run, ['a']);
    // Requests hang while `navigator.onLine` stays true. The event ends the open streams.
    await run(`
      window.realFetch = fetch;
      window.fetch = (_, { signal }) => new Promise((_, reject) => signal.addEventListener('abort', reject));
      dispatchEvent(new Event('online'));
      followAll(client, 'outage', ' opened offline');
      ${followGroup('late')}
      client.queue('outage-jobs').work(() => 'done');`);
    for (let step = 0; step < 120; step++) await profile.clock.fastForward(5000);
    assert.deepEqual(await run('return [client.connectionState, errors, await limit]'), [
      'reconnecting',
      [],
      'NOT_AVAILABLE',
    ]);
    await fleet.client.producer().send('outage', 'b', { key: 'k' });
    await run("window.fetch = realFetch; dispatchEvent(new Event('online'))");
    await assertAllSee(run, ['a', 'b']);
    const queue = fleet.client.queue('outage-jobs');
    assert.equal(await queue.result(await queue.add('job'), { timeoutMs: 60_000 }), 'done');
  });

  test("an idle client's state follows the browser's events", async () => {
    await using profile = await browser.newContext();
    const run = await openTab(profile);
    for (const state of ['reconnecting', 'connected']) {
      await profile.setOffline(state === 'reconnecting');
      await waitFor(state, () => run(`return client.connectionState === '${state}'`));
    }
  });

  test("a wrong or changing clock affects only the application's own timestamps", async () => {
    await createTopics('clock');
    await using profile = await browser.newContext();
    const run = await openTab(profile);
    await run(
      "window.realNow = Date.now; window.producer = client.producer(); window.table = await client.table('clock', { value: codec.string })",
    );
    const writes = [
      "await producer.send('clock', 'v', { key: 'k' })",
      "await table.set('k', 'v')",
      "await table.update('k', (value) => value + 'v')",
      "const [{ offset }] = await client.admin.listOffsets('clock', 'latest'); await client.append('clock', 0, [{ key: 'k', value: 'v' }], { expectedOffset: offset })",
      "await client.queue('clock-jobs').add('job')",
      "await client.load('clock-jobs', new Blob(['{}']), { format: 'ndjson' })",
    ];
    const startMs = Date.now();
    for (const write of writes) {
      for (const hours of [3, -3, 90_000, -90_000, 0])
        await run(`Date.now = () => realNow() + ${hours} * 3600e3; ${write}`);
    }
    const timesOf = (options) =>
      Array.fromAsync(
        fleet.client.consumer({ from: 'earliest', until: 'end', ...options }),
        (record) => record.timestampMs,
      );
    const times = await timesOf({ topics: ['clock', 'clock-jobs'] });
    assert.equal(times.filter((ms) => ms > startMs - 20_000 && ms < Date.now() + 20_000).length, 30);

    await run(`
      Date.now = () => realNow() + 9e9;
      await producer.send('clock', 'v', { key: 'k', timestamp: 1000 });
      const clock = { wallMs: () => 2000, monotonicMs: () => performance.now() };
      await (await connect({ url: '${fleet.url}', clock })).producer().send('clock', 'v', { key: 'k' });`);
    assert.deepEqual((await timesOf({ topic: 'clock' })).slice(-2), [1000, 2000]);
  });
});
