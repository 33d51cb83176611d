/** Pages keep working with many tabs, through an outage, behind a proxy that buffers, and with a wrong clock. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import type { Browser } from 'playwright-core';
import { launchChromium, needsChromium } from './testing/chromium.ts';
import { newTab } from './testing/new-tab.ts';
import { startProxy } from './testing/proxy.ts';
import { servePage } from './testing/serve-page.ts';

/** Requests hang while `navigator.onLine` stays true. The event ends the open streams. */
const killNetwork = `
  window.realFetch = fetch;
  window.fetch = (_, { signal }) => new Promise((_, reject) => signal.addEventListener('abort', reject));
  dispatchEvent(new Event('online'));`;
const restoreNetwork = "window.fetch = realFetch; dispatchEvent(new Event('online'))";

describe('pages that stay live', needsChromium, () => {
  let fleet: TestFleet;
  let browser: Browser;
  const sites: Record<string, Awaited<ReturnType<typeof servePage>>> = {};

  before(async () => {
    fleet = await startTestFleet({ controllers: 1, brokers: 1 });
    sites.full = await servePage(new URL('./live-page.ts', import.meta.url));
    sites.small = await servePage(new URL('./small-page.ts', import.meta.url));
    browser = await launchChromium();
  });

  after(async () => {
    await browser.close();
    for (const { server } of Object.values(sites)) server.close();
    await fleet[Symbol.asyncDispose]();
  });

  async function createTopics(name) {
    await fleet.client.admin.topics.create(name, { partitions: 1, config: { 'cleanup.policy': 'compact' } });
    await fleet.client.admin.queues.create(`${name}-jobs`, { keepResultsMs: 600_000 });
  }

  /** Returns a function that runs statements in a new tab. */
  async function openTab(profile, client = 'full', url = fleet.url) {
    const tab = await newTab(profile);
    await tab.goto(sites[client].url);
    const run = (body) => tab.evaluate(`(async () => { ${body} })()`);
    await run(`window.client = await connect({ url: '${url}' })`);
    return run;
  }

  async function assertAllSee(run, values) {
    let errors: string[];
    let seen: Record<string, string[]>;
    const isDone = async () => {
      [errors, seen] = await run('return [errors, seen]');
      return errors.length > 0 || Object.values(seen).every((list) => list.includes(values.at(-1)));
    };
    await waitFor(() => `every feed has "${values.at(-1)}": ${JSON.stringify(seen)}`, isDone);
    assert.deepEqual(errors, []);
    for (const [name, list] of Object.entries(seen)) assert.deepEqual([name, list], [name, values]);
  }

  const waitForState = (run, state) =>
    waitFor(`the state ${state}`, () => run(`return client.connectionState === '${state}'`));

  const followQuery = (topic) =>
    `follow('query', client.query({ topic: '${topic}', follow: true, value: codec.string }), (r) => r.value);`;

  for (const client of ['full', 'small']) {
    const isFull = client === 'full';

    test(`${client} client: eight tabs over HTTP/1.1 each follow a topic, await a job, and can still send`, async () => {
      const topic = `tabs-${client}`;
      await createTopics(topic);
      await using profile = await browser.newContext();
      const [tabs, values] = [[], [...'abcdefgh']];
      const send = (run, value) =>
        run(
          isFull
            ? `await table.set('k', '${value}')`
            : `await client.producer().send('${topic}', '${value}', { key: 'k' })`,
        );
      for (const value of values) {
        const run = await openTab(profile, client);
        tabs.push(run);
        await run(`followAll(client, '${topic}')`);
        if (isFull)
          await run(`${followQuery(topic)} window.table = await client.table('${topic}', { value: codec.string })`);
        await send(run, value);
        await run(`const queue = client.queue('${topic}-jobs'); window.result = queue.result(await queue.add('job'))`);
      }
      const protocols = `performance.getEntriesByType('resource').filter(({ name }) => name.startsWith('${fleet.url}')).map((each) => each.nextHopProtocol)`;
      assert.ok(await tabs[0](`return ${protocols}.includes('http/1.1')`));
      const work = `client.queue('${topic}-jobs').work(() => 'done', { concurrency: 8 })`;
      if (isFull) await tabs[0](work);
      await using _worker = isFull ? undefined : fleet.client.queue(`${topic}-jobs`).work(() => 'done');
      for (const run of tabs) {
        await assertAllSee(run, values);
        assert.equal(await run('return result'), 'done');
        if (isFull) assert.equal(await run("await table.sync(); return table.get('k')"), 'h');
      }

      // By now, every tab wants a connection for its stream.
      for (const [index, run] of tabs.entries()) {
        values.push(`again ${index}`);
        await send(run, values.at(-1));
      }
      for (const run of tabs) await assertAllSee(run, values);
    });

    test(`${client} client: a page that was offline catches up, and sends what it could not`, async () => {
      const topic = `offline-${client}`;
      await createTopics(topic);
      using proxy = await startProxy(fleet.url);
      await using profile = await browser.newContext();
      const run = await openTab(profile, client, proxy.url);
      await run(`followAll(client, '${topic}'); await client.producer().send('${topic}', 'a', { key: 'k' })`);
      await assertAllSee(run, ['a']);
      await profile.setOffline(true);
      // Chromium's emulation leaves requests in flight alone, and they can reach the proxy on a new connection.
      await proxy.cutDuring(async () => {
        await waitForState(run, 'reconnecting');
        await run(`window.sent = client.producer().send('${topic}', 'c', { key: 'k' })`);
        await fleet.client.producer().send(topic, 'b', { key: 'k' });
        await assertAllSee(run, ['a']);
      });
      await profile.setOffline(false);
      await run('await sent');
      await assertAllSee(run, ['a', 'b', 'c']);
      await waitForState(run, 'connected');
    });

    test(`${client} client: the state of an idle page follows the browser's events`, async () => {
      await using profile = await browser.newContext();
      const run = await openTab(profile, client);
      for (const state of ['reconnecting', 'connected']) {
        await profile.setOffline(state === 'reconnecting');
        await waitForState(run, state);
      }
    });
  }

  test('small client: a page stays live behind a proxy that buffers', async () => {
    await createTopics('buffered');
    using proxy = await startProxy(fleet.url, { buffers: true });
    await using profile = await browser.newContext();
    const run = await openTab(profile, 'small', proxy.url);
    await run("followAll(client, 'buffered')");
    const values = [];
    for (const value of 'abc') {
      values.push(value);
      await run(`await client.producer().send('buffered', '${value}', { key: 'k' })`);
      await assertAllSee(run, values);
    }
  });

  test('small client: ten minutes on a dead network end no view and no wait for a job', async () => {
    await createTopics('dead');
    await using profile = await browser.newContext();
    await profile.clock.install();
    const run = await openTab(profile, 'small');
    await run(`
      followAll(client, 'dead');
      await client.producer().send('dead', 'a', { key: 'k' });
      const queue = client.queue('dead-jobs');
      window.result = queue.result(await queue.add('job'), { timeoutMs: 3_600_000 });`);
    await assertAllSee(run, ['a']);
    await run(`${killNetwork} followAll(client, 'dead', ' opened offline');`);
    for (let step = 0; step < 120; step++) await profile.clock.fastForward(5000);
    assert.deepEqual(await run('return [client.connectionState, errors]'), ['reconnecting', []]);
    await fleet.client.producer().send('dead', 'b', { key: 'k' });
    await using _worker = fleet.client.queue('dead-jobs').work(() => 'done');
    await run(restoreNetwork);
    await assertAllSee(run, ['a', 'b']);
    assert.equal(await run('return result'), 'done');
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
    await run(`
      ${killNetwork}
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
    await run(restoreNetwork);
    await assertAllSee(run, ['a', 'b']);
    const queue = fleet.client.queue('outage-jobs');
    assert.equal(await queue.result(await queue.add('job'), { timeoutMs: 60_000 }), 'done');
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
    assert.equal(times.filter((ms) => ms > startMs - 3_600_000 && ms < Date.now() + 3_600_000).length, 30);

    await run(`
      Date.now = () => realNow() + 9e9;
      await producer.send('clock', 'v', { key: 'k', timestamp: 1000 });
      const clock = { wallMs: () => 2000, monotonicMs: () => performance.now() };
      await (await connect({ url: '${fleet.url}', clock })).producer().send('clock', 'v', { key: 'k' });`);
    assert.deepEqual((await timesOf({ topic: 'clock' })).slice(-2), [1000, 2000]);
  });
});
