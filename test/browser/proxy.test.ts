/** Pages behind a proxy that has TLS but not HTTP/2, as nginx has by default. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type * as http from 'node:http';
import * as https from 'node:https';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from './testing/chromium.ts';
import { newTab } from './testing/new-tab.ts';
import { servePage } from './testing/serve-page.ts';

test('five tabs with up to 300 rooms and three tables each, then two more', needsChromium, async (t) => {
  await using fleet = await startFleet({ secure: true, brokers: 1 });
  const { client: backend, security } = fleet;
  const site = await servePage(new URL('./live-page.ts', import.meta.url));
  t.after(() => site.server.close());
  const streams = new Set<http.ServerResponse>();
  const certificate = await security.issue({ node: { role: 'gateway' }, hosts: ['127.0.0.1'] });
  const proxy = https.createServer(certificate, (request, response) => {
    const { method, url, headers } = request;
    const upstream = https.request(fleet.url + url, { method, headers, ca: security.ca }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    });
    request.pipe(upstream.on('error', () => response.destroy()));
    if (/Subscribe|OpenFeeds/.test(url)) streams.add(response);
    response.on('close', () => {
      streams.delete(response);
      upstream.destroy();
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close().closeAllConnections());
  const url = `https://127.0.0.1:${proxy.address().port}`;

  const tables = ['a', 'b', 'c'];
  const rooms = Array.from({ length: 300 }, (_, index) => `room/${index}`);
  await backend.admin.topics.create('chat', { partitions: 3 });
  for (const name of tables) await backend.admin.topics.create(name, { config: { 'cleanup.policy': 'compact' } });
  const say = (value) => backend.producer().send(rooms.map((key) => ({ topic: 'chat', key, value })));
  await say('old');
  const scope = [
    { operation: 'ALL', resourceType: 'key', resourceName: 'chat', keyPrefix: 'room/' },
    ...tables.map((resourceName) => ({ operation: 'READ', resourceType: 'topic', resourceName })),
  ];
  const { token } = await backend.createToken({ subject: 'ann', scope });

  await using browser = await launchChromium();
  const profile = await browser.newContext({ ignoreHTTPSErrors: true });
  const warnings = [];
  profile.on('console', (message) => message.type() === 'warning' && warnings.push(message.text()));
  // The tabs' lookups share the one connection that their streams leave free, which is slow on a busy machine.
  const timeoutMs = 600_000;
  const timeouts = `requestTimeoutMs: ${timeoutMs}, unavailableTimeoutMs: ${timeoutMs}`;
  const feed = `topic: 'chat', from: { last: 20 }, value: codec.string, ${timeouts}`;
  const openTab = async (followed) => {
    const tab = await newTab(profile);
    await tab.goto(site.url);
    const run = (body) => tab.evaluate(`(async () => { ${body} })()`);
    await run(`
      window.client = await connect({ url: '${url}', auth: { token: () => '${token}' } });
      window.states = [];
      client.on('connection', (state) => states.push(state));
      for (const room of ${JSON.stringify(followed)})
        follow(room, client.consumer({ ${feed}, onlyKeys: [room] }), (r) => r.value);
      await Promise.all(${JSON.stringify(tables)}.map((name) => client.table(name, { timeoutMs: ${timeoutMs} })));`);
    return run;
  };
  const assertAllSee = async (tabs, values) => {
    for (const run of tabs) {
      const isDone = `return errors.length > 0 || Object.values(seen).every((list) => list.length >= ${values.length})`;
      await waitFor(`every room has "${values.at(-1)}"`, () => run(isDone));
      const seen = await run('return [errors, [...new Set(Object.values(seen).map(String))]]');
      assert.deepEqual(seen, [[], [String(values)]]);
    }
  };
  const assertAllSend = async (tabs) => {
    for (const run of tabs) await run("await client.producer().send('chat', 'hi', { key: 'room/other' })");
  };

  const tabs = await Promise.all([300, 10, 10, 10, 10].map((count) => openTab(rooms.slice(0, count))));
  await assertAllSee(tabs, ['old']);
  await waitFor('a stream for each tab', () => streams.size === 5);
  await assertAllSend(tabs);
  assert.deepEqual(
    warnings.filter((text) => text.includes('take turns')),
    [],
  );

  await say('new');
  await assertAllSee(tabs, ['old', 'new']);

  for (const _ of [6, 7]) tabs.push(await openTab(rooms.slice(0, 3)));
  await assertAllSend(tabs);
  await say('crowded');
  await assertAllSee(tabs, ['old', 'new', 'crowded']);

  // A navigation aborts a page's calls in the same way. The gateway still responds, so that is no outage.
  const last = tabs.pop();
  for (const run of tabs) await run('await client.close()');
  await waitFor('the stream of the last tab', () => streams.size === 1);
  await last('states.length = 0');
  for (const stream of streams) stream.destroy();
  await say('cut');
  await assertAllSee([last], ['old', 'new', 'crowded', 'cut']);
  assert.deepEqual(await last('return states'), []);

  proxy.close().closeAllConnections();
  await waitFor('the outage', () => last("return states.includes('reconnecting')"));
});
