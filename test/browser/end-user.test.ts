/** A page with an end user's token, which it has to renew. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from './testing/chromium.ts';
import { newTab } from './testing/new-tab.ts';
import { servePage } from './testing/serve-page.ts';

test('a private job and a private feed outlive two tokens', needsChromium, async (t) => {
  await using fleet = await startFleet({
    controllers: 1,
    brokers: 1,
    secure: true,
    topics: { inbox: { partitions: 1 } },
  });
  const backend = fleet.client;
  await backend.admin.queues.create('reports', { keepResultsMs: 600_000 });
  const site = await servePage(new URL('./live-page.ts', import.meta.url));
  t.after(() => site.server.close());
  await using browser = await launchChromium();
  const tab = await newTab(browser, { ignoreHTTPSErrors: true });
  const streamTokens = new Set();
  tab.on(
    'request',
    (request) => request.url().endsWith('/OpenFeeds') && streamTokens.add(request.headers().authorization),
  );
  const scope = ['inbox', 'reports'].map((resourceName) => ({
    operation: 'ALL',
    resourceType: 'key',
    resourceName,
    key: 'ann',
  }));
  await tab.exposeFunction(
    'token',
    async () => (await backend.createToken({ subject: 'ann', scope, lifetimeMs: 2000 })).token,
  );
  await tab.goto(site.url);
  await tab.evaluate(`(async () => {
    const client = await connect({ url: '${fleet.url}', auth: { token: () => token() } });
    follow('inbox', client.consumer({ topic: 'inbox', onlyKeys: ['ann'], from: 'earliest', value: codec.string }), (r) => r.value);
    const reports = client.queue('reports');
    window.result = reports.result(await reports.add('march', { key: 'ann' }), { timeoutMs: 120_000 });
  })()`);
  await waitFor('the third token', () => streamTokens.size >= 3);

  backend.queue('reports').work(async ({ subject }) => {
    for (const key of ['bob', subject]) await backend.producer().send('inbox', `ready for ${key}`, { key });
    return `report of ${subject}`;
  });
  assert.equal(await tab.evaluate('result'), 'report of ann');
  await waitFor('the feed', () => tab.evaluate('seen.inbox.length + errors.length > 0'));
  assert.deepEqual(await tab.evaluate('[seen.inbox, errors]'), [['ready for ann'], []]);
});
