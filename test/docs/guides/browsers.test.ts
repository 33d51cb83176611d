/** Follows docs/using/browsers.md and the README's browser code. A page's fragments run in Chromium, and the backend's here. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { codec } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { build } from 'esbuild';
import { launchChromium, needsChromium } from '../../browser/testing/chromium.ts';
import { newTab } from '../../browser/testing/new-tab.ts';
import { blocksToRun, fragmentFunction, Guide, readyLineOf } from '../testing/guide.ts';

const html = `<!doctype html><script type="importmap">{"imports": {"@fleetmq/client": "/full.js", "@fleetmq/client/page": "/page.js"}}</script>
<script>
  const [shown, hidden, rendered] = [[], [], []];
  const [show, hide, render] = [shown, hidden, rendered].map((list) => (value) => list.push(value));
  const renderRooms = (records) => (window.lastMessages = records.map(({ key, value }) => key + ' ' + value.text).join());
  const renderInbox = (records) => (window.inboxValues = records.map(({ value }) => value).join());
  const renderMembers = (members) => (window.present = members);
  let inFragment = (code) => eval(code);
</script><body><p id="banner" hidden></p><button id="olderButton"></button><input id="input"><p id="answer"></p>`;

const bundles = new Map();
for (const [name, entry] of Object.entries({ full: '@fleetmq/client', page: '@fleetmq/client/page' })) {
  const stdin = { contents: `export * from '${entry}'`, resolveDir: import.meta.dirname };
  const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', target: 'es2022', write: false });
  bundles.set(`/${name}.js`, outputFiles[0].text);
}

/** Opens a page that has the client, and whose backend responds to `/token` with the result of `issueToken`. */
async function openPage(stack, browser, issueToken) {
  const server = createServer(async ({ url }, response) => {
    response.setHeader('connection', 'close');
    if (url === '/token') response.end(await issueToken());
    else if (bundles.has(url)) response.setHeader('content-type', 'text/javascript').end(bundles.get(url));
    else response.setHeader('content-type', 'text/html').end(html);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stack.defer(() => server.close().closeAllConnections());
  // The reader accepts the browser's warning about the private CA.
  const tab = await newTab(browser, { ignoreHTTPSErrors: true });
  await tab.goto(`http://localhost:${server.address().port}/`);
  const value = (code) => tab.evaluate(`inFragment(${JSON.stringify(code)})`);
  const run = (fragment, scope = {}) =>
    value(`${fragmentFunction(fragment, Object.keys(scope))}(${JSON.stringify(scope)}, (next) => (inFragment = next))`);
  let failure: Error | undefined;
  return {
    tab,
    value,
    run,
    /** Starts a fragment that never ends. Its error fails the next `until`. */
    start: (fragment, scope) => void run(fragment, scope).catch((error) => (failure = error)),
    until: (condition) => waitFor(condition, () => (failure ? Promise.reject(failure) : value(condition))),
  };
}

const numbers = (from, until) => Array.from({ length: until - from }, (_, index) => from + index);

test('the browser guide works as written', needsChromium, async (t) => {
  await using guide = new Guide('docs/using/browsers.md');
  await using stack = new AsyncDisposableStack();
  const browser = stack.use(await launchChromium());
  await t.test('the first example needs no login', async () => {
    const [commands, source] = [guide.take('topic create news'), guide.take("topic: 'news'")];
    await using fleet = await startFleet({ controllers: 1, brokers: 1 });
    await guide.run(`(export FLEETMQ_URL=${fleet.url}\n${commands})`);
    const news = await openPage(stack, browser);
    news.start(source.replace('http://127.0.0.1:7600', fleet.url));
    await news.until("document.body.textContent === 'We are open'");
    await news.tab.close();
  });

  const server = guide.start('fleetmq server --security.mode secured --listen.client.port 0');
  const address = new URL((await readyLineOf(server)).url).host;
  guide.replace['127.0.0.1:7600'] = address;
  await guide.run(guide.take('fleetmq login').replace('fleetmq login', `$& --url ${address}`));
  await guide.js('const backend');
  const backend = stack.use(guide.value('backend'));
  const producer = backend.producer({ value: codec.json() });

  const user = { id: 'ann' };
  const tokenFrom = async (fragment) => {
    await guide.runJs(fragment, { codec, user });
    return guide.value('token');
  };
  const createToken = guide.take('createToken');
  const connect = guide.take("fetch('/token'");
  const page = await openPage(stack, browser, () => tokenFrom(createToken));
  await page.run(connect, { userId: user.id });

  // The view has the user's last 50 records, and never another user's.
  await producer.send(numbers(0, 120).map((value) => ({ topic: 'inbox', key: value < 60 ? 'ann' : 'bob', value })));
  await page.run(guide.take("topic: 'inbox'"));
  await page.until(`window.inboxValues === '${numbers(10, 60)}'`);
  await producer.send('inbox', 120, { key: 'everyone' });
  await page.until(`inboxValues === '${numbers(11, 60)},120'`);

  // Rooms. The backend's fragment ends by leaving the room.
  const room = 'lobby';
  const liveList = guide.take('view.loadOlder');
  await guide.sh('topic create messages');
  await guide.js('keysFrom', { room });
  const scope = guide.value('scope');
  const chat = await openPage(stack, browser, async () => (await backend.createToken({ subject: 'ann', scope })).token);
  await chat.run(connect, { room, userId: user.id });
  await assert.rejects(chat.run(liveList), /lobby/);
  await chat.value('unsubscribe()');
  await guide.value('members').set('ann/lobby', {});
  await producer.send(numbers(0, 120).map((text) => ({ topic: 'messages', key: room, value: { text } })));
  const lists = (texts) => chat.until(`rendered.at(-1).map(({ value }) => value.text).join() === '${texts}'`);
  await chat.run(liveList);
  await lists([...numbers(71, 120), 'hello']);
  await chat.tab.click('#olderButton');
  await lists([...numbers(21, 120), 'hello']);
  await chat.value('unsubscribe()');

  await chat.run(guide.take('setKeys'), { roomNames: [room] });
  await chat.until("lastMessages === 'lobby hello'");
  await producer.send('messages', { text: 'welcome' }, { key: 'hall' });
  await guide.value('members').set('ann/hall', {});
  await chat.value("latest.setKeys(['lobby', 'hall'])");
  await chat.until("lastMessages === 'lobby hello,hall welcome'");

  await chat.run(guide.take('idOf'));
  await lists([...numbers(71, 120), 'hello']);
  for (const text of ['hullo', 'hi']) {
    await chat.value(`edit(rendered.at(-1).at(-1), '${text}')`);
    await lists([...numbers(71, 120), text]);
  }
  const erase = guide.take('admin.erase');
  const [theirs, mine] = await chat.value('rendered.at(-1).slice(-2).map(versionsOf)');
  await assert.rejects(guide.runJs(erase, { versions: theirs }), { code: 'INVALID_REQUEST' });
  await guide.runJs(erase, { versions: mine.slice(0, 1) });
  await lists(numbers(70, 120));
  await guide.runJs(erase, { versions: mine });
  await chat.until("lastMessages === 'lobby 119,hall welcome'");

  await guide.sh('topic create presence');
  await guide.js("resourceName: 'presence'");
  await chat.value('page.renewToken()');
  await chat.run(guide.take('page.presence'));
  await chat.until("present[0]?.subject === 'ann'");
  await chat.until("input.oninput(), present[0].state === 'typing'");

  backend.queue('reports', { value: codec.json() }).work((job) => `/${job.subject}/${job.value.month}.pdf`);
  await page.run(guide.take('reports.result'));
  assert.equal(await page.value('url'), '/ann/3.pdf');

  await guide.sh('topic create chunks');
  const askModel = (question) => [`${question} `, 'Because.'];
  await guide.js('job.write', { askModel });
  await chat.run(guide.take('answers.stream'), { chatId: 1, turnId: 'turn-1' });
  assert.equal(await chat.value('answer.textContent'), 'Why is the sky blue? Because.');

  await page.run(guide.take('banner.hidden'));
  await page.tab.context().setOffline(true);
  await page.until('!banner.hidden');
  await producer.send('inbox', 121, { key: 'ann' });
  await page.tab.context().setOffline(false);
  await page.until("banner.hidden && inboxValues.endsWith(',59,120,121')");

  const connectFull = guide.take('connectFull');
  await producer.send('todos', { title: 'private' }, { key: 'bob/1' });
  await page.run(connectFull);
  await page.run(guide.take("client.table('todos'"));
  assert.deepEqual(await page.value('[[...todos], rendered.length]'), [
    [['ann/1', { title: 'buy milk', done: true }]],
    2,
  ]);

  await chat.run(connectFull);
  chat.start(guide.take('before: older'));
  await chat.until('(() => { try { return earlier; } catch {} })()?.records.length');
  assert.deepEqual(
    await chat.value('[...earlier.records, ...records].map(({ value }) => value.text)'),
    numbers(20, 120),
  );
  const sent = await chat.value("producer.send('messages', 120, { key: room })");
  await chat.until("shown.join() === '120'");
  await guide.runJs(erase, { versions: [sent] });
  await chat.until('hidden.length');
  assert.partialDeepStrictEqual(await chat.value('hidden[0]'), { fromOffset: sent.offset, toOffset: sent.offset + 1 });

  await chat.tab.close({ runBeforeUnload: true });
  await waitFor('the leave', async () => {
    const { records } = await backend.history({ topic: 'presence', onlyKeys: [room], value: codec.json() });
    return records.some(({ value }) => value.ttlMs === 0);
  });

  // After partitions were added, two messages of a room can have the same offset.
  const added = (await backend.admin.listOffsets('messages', 'latest')).length;
  await guide.run(`fleetmq topic grow messages ${added + 2}`);
  const byAnn = { key: 'moved', headers: { 'fleetmq-subject': 'ann' } };
  await producer.send('messages', 'old', { ...byAnn, partition: added });
  await producer.send('messages', 'new', { ...byAnn, partition: added + 1 });
  await guide.runJs(erase, { room: 'moved', versions: [{ partition: added, offset: 0 }] });
  const remaining = async () =>
    (await backend.history({ topic: 'messages', onlyKeys: ['moved'], value: codec.json() })).records;
  await waitFor('the erasure', async () => (await remaining()).length < 2);
  assert.deepEqual(
    (await remaining()).map(({ value }) => value),
    ['new'],
  );

  guide.end();

  await t.test('the examples of Watch need no client', async () => {
    await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { messages: {} } });
    const send = (text) => fleet.client.producer().send('messages', text, { key: 'lobby' });
    await send('one ');
    let sent = 'one ';
    for (const { text } of blocksToRun('docs/reference/watch.md')) {
      const contents = text
        .replace('http://127.0.0.1:7600', fleet.url)
        .replace(/\.\/gen\/(.*)_pb.js/, '@fleetmq/gen/$1');
      const stdin = { contents, resolveDir: import.meta.dirname };
      const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', write: false });
      const { tab, until } = await openPage(stack, browser);
      await tab.addScriptTag({ content: outputFiles[0].text, type: 'module' });
      await until(`document.body.textContent === '${sent}'`);
      await send('more ');
      sent += 'more ';
      await until(`document.body.textContent === '${sent}'`);
      await tab.close();
    }
  });

  const [view] = blocksToRun('README.md').filter(({ language }) => language === 'js');
  await t.test("the README's page shows a live view", async () => {
    await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: {} } });
    await fleet.client.producer().send('orders', 'one coffee', { key: 'table-7' });
    const orders = await openPage(stack, browser);
    orders.start(view.text.replace('http://127.0.0.1:7600', fleet.url));
    await orders.until("document.body.textContent === 'one coffee'");
    await fleet.client.producer().send('orders', 'two teas', { key: 'table-7' });
    await orders.until("document.body.textContent === 'one coffee, two teas'");
    await orders.tab.close();
  });
});
