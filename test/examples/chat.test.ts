/** Runs examples/browser-tokens on a secured cluster, behind nginx with the example's configuration, in two browsers. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import type { Browser, BrowserContext, Page } from 'puppeteer-core';
import { freePorts } from '../../bench/targets/server-process.ts';
import { needsChromium } from '../browser/testing/chromium.ts';
import { launchBrowser, needsFirefox } from './testing/browsers.ts';
import { needsNginx, startNginx } from './testing/nginx.ts';
import { startProgram } from './testing/programs.ts';

const numbered = (prefix: string, count: number) => Array.from({ length: count }, (_, index) => `${prefix}${index}`);

describe('the team chat', { skip: needsNginx.skip || needsChromium.skip || needsFirefox.skip }, () => {
  const stack = new AsyncDisposableStack();
  let fleet: Fleet;
  let nginx: Awaited<ReturnType<typeof startNginx>>;
  let url: string;
  let backendUrl: string;
  let browsers: Record<string, Browser>;

  before(async () => {
    const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'fleetmq-chat-')));
    fleet = stack.use(await startFleet({ controllers: 1, brokers: 1, secure: true }));
    const { security } = fleet;
    const [port] = await freePorts(1);
    // A gateway allows every origin on localhost, so that name would not show that the example needs no CORS setting.
    url = `https://chat.test:${port}`;
    const env = {
      FLEETMQ_URL: fleet.url,
      FLEETMQ_TLS_CA: security.caFile,
      ADMIN_PASSWORD_FILE: security.passwordFile,
      BACKEND_PASSWORD: 'a password for the test',
      GATEWAY_URL: url,
      PORT: '0',
    };
    const setup = startProgram([process.execPath, 'browser-tokens/setup.ts'], env);
    assert.equal(await setup.exitCode, 0, setup.log);
    const backend = stack.use(startProgram([process.execPath, 'browser-tokens/backend.ts'], env));
    [backendUrl] = await backend.until('the backend listens', () => /http:\S+\d/.exec(backend.lines[0]));

    const { cert, key } = await security.issue({ node: { role: 'gateway' }, hosts: ['chat.test'] });
    writeFileSync(join(path, 'chat.pem'), `${cert}\n${key}`);
    const server = readFileSync(join(import.meta.dirname, '../../examples/browser-tokens/nginx.conf'), 'utf8')
      .replace('listen 443', `listen 127.0.0.1:${port}`)
      .replaceAll(/\/etc\/ssl\/chat\.\w+/g, join(path, 'chat.pem'))
      .replace('/etc/ssl/fleetmq-ca.crt', security.caFile)
      .replace('http://127.0.0.1:8000', backendUrl)
      .replace('127.0.0.1:7600', new URL(fleet.url).host);
    nginx = stack.use(await startNginx(path, server));
    const launch = async (name) => stack.use(await launchBrowser(name, 'chat.test'));
    const [chromium, firefox] = await Promise.all([launch('chromium'), launch('firefox')]);
    browsers = { chromium, firefox };
  });
  after(() => stack.disposeAsync());

  async function newProfile(t, browser: Browser): Promise<BrowserContext> {
    const profile = await browser.createBrowserContext();
    t.after(() => profile.close());
    return profile;
  }

  /** Each tab gets a window of its own, so that all of them are visible. */
  async function openTab(profile: BrowserContext, address: string): Promise<Page> {
    const page = await profile.newPage({ type: 'window' });
    page.on('dialog', (dialog) => dialog.accept());
    await page.goto(address, { timeout: 0 });
    return page;
  }

  async function logIn(profile: BrowserContext, user: string): Promise<Page> {
    const page = await openTab(profile, url);
    await (await find(page, '//input[@name="user"]')).type(user);
    await enter(page, 'Password', `${user}'s password`);
    await shows(page, 'nav h2, [role=status]', [user, 'connected']);
    return page;
  }

  async function enter(page: Page, label: string, text: string): Promise<void> {
    const field = await find(page, `//input[@aria-label="${label}"]`);
    await field.focus();
    await page.keyboard.type(`${text}\n`);
  }

  const find = (page: Page, xpath: string) =>
    waitFor(xpath, () => page.$(`xpath/${xpath}`), { retryErrors: true, intervalMs: 50 });
  const click = async (page: Page, xpath: string) => (await find(page, xpath)).click();
  const openRoom = (page: Page, name: string) => click(page, `//nav//a[contains(., "${name}")]`);
  /** Clicks the button in the list item that has this text. */
  const clickBeside = (page: Page, text: string, button: string) =>
    click(page, `//li[contains(., "${text}")]//button[.="${button}"]`);

  /** Waits until the elements have exactly these texts. An error banner counts as one of them. */
  async function shows(page: Page, selector: string, expected: string[]): Promise<void> {
    let texts: string[];
    const hasThem = async () => {
      const read = (query) => Array.from(document.querySelectorAll(query), ({ textContent }) => textContent.trim());
      texts = await page.evaluate(read, `${selector}, #error:not(:empty)`);
      return isDeepStrictEqual(texts, expected);
    };
    const what = () => `${selector} is [${expected}], and not [${texts}]\n${nginx.log}`;
    await waitFor(what, hasThem, { retryErrors: true, intervalMs: 50 });
  }
  const showsRooms = (page: Page, rooms: string[]) => shows(page, 'nav a', rooms);
  const showsMessages = (page: Page, messages: string[]) =>
    shows(page, '[role=log] li:not(.sending, .failed) p', messages);
  const showsMembers = (page: Page, members: string[]) => shows(page, 'aside li span', members);

  async function createRoom(page: Page, name: string, guest: string): Promise<string> {
    await enter(page, 'New room', name);
    await shows(page, 'h1', [name]);
    await enter(page, 'User to invite', guest);
    await find(page, `//aside//li[contains(., "${guest}")]`);
    return page.evaluate('location.hash.slice(1)');
  }

  /** Calls the backend with the page's session, and returns the status. */
  function post(page: Page, path: string, fields: object): Promise<number> {
    const send = ([path, fields]) =>
      fetch(path, { method: 'POST', headers: { 'x-requested-with': '1' }, body: new URLSearchParams(fields) }).then(
        ({ status }) => status,
      );
    return page.evaluate(send, [path, fields]);
  }

  const idOf = (page: Page): Promise<string> =>
    page.evaluate(async () => {
      const response = await fetch('/user', { method: 'POST', headers: { 'x-requested-with': '1' } });
      return (await response.json()).id;
    });

  const message = (text: string) => JSON.stringify({ id: text, text });
  const write = (topic: string, rows: [key: string, value: string][]) =>
    fleet.client.producer().send(rows.map(([key, value]) => ({ topic, key, value })));

  test("a page reloads instead of using another user's token", async (t) => {
    const page = await logIn(await newProfile(t, browsers.chromium), 'first');
    const subject = await idOf(page);
    assert.equal(await post(page, '/login', { user: 'second', password: "second's password" }), 200);
    // The revocation makes the page ask for a token now, instead of in some minutes.
    const auth = { username: 'backend', password: 'a password for the test' };
    await using backend = await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth });
    await backend.revokeTokens({ subject });
    await shows(page, 'nav h2, [role=status]', ['second', 'connected']);
  });

  for (const [hosts, guests] of [
    ['chromium', 'firefox'],
    ['firefox', 'chromium'],
  ]) {
    test(`a user in ${hosts} invites, talks to and removes one in ${guests}`, async (t) => {
      const [hostName, guestName] = [`ann-${hosts}`, `bob-${guests}`];
      const host = await logIn(await newProfile(t, browsers[hosts]), hostName);
      const guest = await logIn(await newProfile(t, browsers[guests]), guestName);
      const guestId = await idOf(guest);
      const lunch = await createRoom(host, 'lunch', guestName);
      const plans = await createRoom(host, '<b>plans</b>', guestName);
      await showsRooms(guest, ['<b>plans</b>', 'lunch']);
      await showsMembers(host, [`${hostName} online`, guestName]);

      // Unread counts follow posts and deletions, and survive a reload.
      const old = numbered('old ', 60);
      await write(
        'chat.messages',
        old.map((text) => [lunch, message(text)]),
      );
      for (const text of ['<img src=x>', 'oops', 'hello']) await enter(host, 'Message', text);
      await showsRooms(guest, ['<b>plans</b> 3', 'lunch 9+']);
      await clickBeside(host, 'oops', 'Delete');
      await showsRooms(guest, ['<b>plans</b> 2', 'lunch 9+']);
      await openRoom(guest, 'lunch');
      await showsMessages(guest, old.slice(10));
      await click(guest, '//button[.="Load older"]');
      await showsMessages(guest, old);
      await shows(guest, '[role=log] > button', []);
      await showsRooms(guest, ['<b>plans</b> 2', 'lunch']);
      await guest.goto(url);
      await showsRooms(guest, ['<b>plans</b> 2', 'lunch']);

      await openRoom(guest, 'plans');
      await showsMessages(guest, ['<img src=x>', 'hello']);
      await showsMembers(host, [`${hostName} online`, `${guestName} online`]);
      await enter(guest, 'Message', 'hi');
      await showsMessages(host, ['<img src=x>', 'hello', 'hi']);
      await shows(host, '[role=log] b', [hostName, hostName, guestName]);
      await clickBeside(host, 'hello', 'Delete');
      await showsMessages(guest, ['<img src=x>', 'hi']);
      const [{ partition, offset }] = (await fleet.client.history({ topic: 'chat.messages', onlyKeys: [plans] }))
        .records;
      assert.equal(await post(guest, '/delete', { room: plans, partition, offset }), 403);
      assert.equal(await post(host, '/delete', { room: plans, offset }), 400);

      // A logout on another device revokes this page's token too, and the page continues with a new one.
      const body = new URLSearchParams({ user: hostName, password: `${hostName}'s password` });
      const login = await fetch(`${backendUrl}/login`, { method: 'POST', headers: { 'x-requested-with': '1' }, body });
      const headers = { 'x-requested-with': '1', cookie: login.headers.get('set-cookie') };
      assert.equal((await fetch(`${backendUrl}/logout`, { method: 'POST', headers })).status, 200);

      // The removed user cannot come back, and keeps its other room.
      await clickBeside(host, guestName, 'Remove');
      await showsMembers(host, [`${hostName} online`]);
      await showsRooms(guest, ['lunch']);
      await showsMessages(guest, []);
      assert.equal(await post(guest, '/invite', { room: plans, user: guestName }), 403);
      await openRoom(host, 'lunch');
      await showsMessages(host, old.slice(10));
      await enter(host, 'Message', 'noon?');
      await showsRooms(guest, ['lunch 1']);

      const token = await guest.evaluate(
        "fetch('/token', { method: 'POST', headers: { 'x-requested-with': '1' } }).then((r) => r.text())",
      );
      await using client = await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth: { token } });
      const denied = { code: 'UNAUTHORIZED' };
      const send = (topic: string, key: string) => client.producer().send(topic, 'true', { key });
      await assert.rejects(send('chat.presence', plans), denied);
      await assert.rejects(send('chat.members', `${guestId}/${plans}`), denied);
      await assert.rejects(send('chat.rooms', `${guestId}/${plans}`), denied);
      await assert.rejects(client.history({ topic: 'chat.messages', onlyKeys: [plans] }), denied);
      await assert.rejects(client.history({ topic: 'chat.presence', onlyKeys: [plans] }), denied);

      // A second invitation brings the room back.
      await openRoom(host, 'plans');
      await shows(host, 'h1', ['<b>plans</b>']);
      await enter(host, 'User to invite', guestName);
      await showsMessages(guest, ['<img src=x>', 'hi']);
      await showsMembers(host, [`${hostName} online`, `${guestName} online`]);

      await click(guest, '//button[.="Log out"]');
      await shows(guest, 'h1', ['Team chat']);
      const isRevoked = () =>
        client.whoAmI().then(
          () => false,
          ({ code }) => code === 'UNAUTHENTICATED',
        );
      await waitFor('the token is revoked', isRevoked);
      assert.equal(await post(guest, '/login', { user: guestName, password: 'a wrong password' }), 403);
    });
  }

  test('five tabs, with 300 rooms each, use one stream each over HTTP/1.1', async (t) => {
    const user = 'cat';
    const rooms = numbered('room-', 300);
    const profile = await newProfile(t, browsers.chromium);
    const tabs = [await logIn(profile, user)];
    const id = await idOf(tabs[0]);
    const rows = rooms.map((room) => [`${id}/${room}`, JSON.stringify(room)]);
    for (const topic of ['chat.members', 'chat.rooms']) await write(topic, rows);
    await write('chat.rosters', [[`${rooms[0]}/${id}`, JSON.stringify({ name: user, isMember: true })]]);
    await write(
      'chat.messages',
      rooms.map((room) => [room, message('old')]),
    );
    await tabs[0].goto(url);
    await openRoom(tabs[0], rooms[0]);
    for (let index = 0; index < 5; index++) {
      tabs[index] ??= await openTab(profile, `${url}/#${rooms[0]}`);
      const tab = tabs[index];
      await showsMessages(tab, ['old']);
      await showsMembers(tab, [`${user} online`]);
      await shows(tab, 'nav b', Array(299).fill('1'));
      await waitFor(`${index + 1} streams`, async () => (await nginx.openRequests()) === index + 1);
    }
    assert.equal(await tabs[0].evaluate("performance.getEntriesByType('navigation')[0].nextHopProtocol"), 'http/1.1');

    const sent = numbered('from tab ', 5);
    for (const [index, tab] of tabs.entries()) {
      await enter(tab, 'Message', sent[index]);
      await showsMessages(tab, ['old', ...sent.slice(0, index + 1)]);
    }
    await write(
      'chat.messages',
      rooms.slice(1).map((room) => [room, message('new')]),
    );
    for (const tab of tabs) {
      await showsMessages(tab, ['old', ...sent]);
      await shows(tab, 'nav b', Array(299).fill('2'));
    }
  });

  test('a phone shows the rooms, the messages or the members', async (t) => {
    const page = await logIn(await newProfile(t, browsers.chromium), 'fay');
    await page.setViewport({ width: 390, height: 760 });
    const visible =
      "['nav', '.history', 'aside'].filter((name) => document.querySelector(name)?.checkVisibility()).join()";
    const showsOnly = (name) => waitFor(`only ${name}`, async () => (await page.evaluate(visible)) === name);
    await showsOnly('nav');
    await enter(page, 'New room', 'w'.repeat(60));
    await showsOnly('.history');
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 390);
    await click(page, '//button[.="Members"]');
    await showsOnly('aside');
    await click(page, '//button[@aria-label="All rooms"]');
    await showsOnly('nav');
  });

  for (const name of ['chromium', 'firefox']) {
    test(`a user in ${name} types, and leaves by switching rooms, navigating and closing the tab`, async (t) => {
      const user = `eve-${name}`;
      const profile = await newProfile(t, browsers[name]);
      const guest = await logIn(profile, user);
      const host = await logIn(await newProfile(t, browsers.chromium), `dan-${name}`);
      await createRoom(host, 'other', user);
      const room = await createRoom(host, 'quiet', user);
      const showsGuest = (suffix) => showsMembers(host, [`dan-${name} online`, user + suffix]);
      // A heartbeat would also expire, so only the topic shows that the leave was sent.
      const hasLeft = (count) =>
        waitFor(`leave ${count}`, async () => {
          const options = { topic: 'chat.presence', onlyKeys: [room], limit: 1000, value: codec.json() };
          const { records } = await fleet.client.history(options);
          return new Set(records.flatMap(({ value }) => (value.ttlMs === 0 ? value.tab : []))).size === count;
        });

      await openRoom(guest, 'quiet');
      await waitFor('the host sees the typing', async () => {
        await (await find(guest, '//input[@aria-label="Message"]')).type('a');
        return host.$(`xpath///small[contains(., "${user} is typing")]`);
      });
      await shows(guest, '.typing', ['']);
      await guest.keyboard.type('\n');
      await shows(host, '.typing', ['']);

      await openRoom(guest, 'other');
      await hasLeft(1);
      await showsGuest('');
      await openRoom(guest, 'quiet');
      await showsGuest(' online');
      await guest.goto(`${url}/style.css`);
      await hasLeft(2);
      await showsGuest('');
      const tab = await openTab(profile, `${url}/#${room}`);
      await showsGuest(' online');
      await tab.close();
      await hasLeft(3);
      await showsGuest('');
    });
  }
});
