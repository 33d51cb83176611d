/** Runs examples/browser-tokens in Chromium through outages, slips of the finger and the deletion of an account. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { codec, connect } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import type { Browser } from 'playwright-core';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { newTab } from '../browser/testing/new-tab.ts';
import { startProgram } from './testing/programs.ts';

describe('the team chat', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  const password = 'a password for the test';
  let fleet: Fleet;
  let browser: Browser;
  let url: string;

  before(async () => {
    fleet = stack.use(await startFleet({ controllers: 1, brokers: 1, secure: true }));
    const { caFile, passwordFile } = fleet.security;
    const env = { FLEETMQ_URL: fleet.url, FLEETMQ_TLS_CA: caFile, BACKEND_PASSWORD: password, PORT: '0' };
    const setup = startProgram([process.execPath, 'browser-tokens/setup.ts'], {
      ...env,
      ADMIN_PASSWORD_FILE: passwordFile,
    });
    assert.equal(await setup.exitCode, 0, setup.log);
    const backend = stack.use(startProgram([process.execPath, 'browser-tokens/backend.ts'], env));
    [url] = await backend.until('the backend listens', () => /http:\S+/.exec(backend.lines[0]));
    browser = stack.use(await launchChromium());
  });
  after(() => stack.disposeAsync());

  async function logIn(t, name: string, options = {}) {
    const tab = await newTab(browser, { ignoreHTTPSErrors: true, ...options });
    t.after(() => tab.close());
    tab.setDefaultTimeout(120_000);
    const post = (path: string, form = {}) =>
      tab.request.post(url + path, { headers: { 'x-requested-with': 'test' }, form });
    await post('login', { user: name, password });
    const { id } = await (await post('user')).json();
    await tab.clock.install();
    await tab.goto(url);

    async function shows(selector: string, ...expected: string[]) {
      let found: string[];
      await waitFor(
        () => `${selector} is [${expected}], and not [${found}]`,
        async () => {
          found = (await tab.locator(selector).allTextContents()).map((text) => text.trim());
          return isDeepStrictEqual(found, expected);
        },
      );
    }
    async function enter(label: string, text: string) {
      await tab.getByLabel(label, { exact: true }).fill(text);
      await tab.keyboard.press('Enter');
    }
    const button = (name: string, beside = '') =>
      tab.locator('nav, li').filter({ hasText: beside }).getByRole('button', { name, exact: true });
    /** Clicks the button, answers its question, and returns that question. */
    async function answer(response: 'accept' | 'dismiss', name: string, beside = '') {
      const asked = tab.waitForEvent('dialog').then(async (dialog) => {
        await dialog[response]();
        return dialog.message();
      });
      await button(name, beside).click();
      return asked;
    }
    async function createRoom(roomName: string, ...guests: string[]) {
      const room = await (await post('create', { name: roomName })).text();
      for (const user of guests) await post('invite', { room, user });
      await open(roomName);
      return room;
    }
    async function open(roomName: string) {
      await tab.getByRole('link', { name: roomName }).click();
      await shows('h1', roomName);
    }
    const showsSent = (...texts: string[]) => shows('[role=log] li:not(.sending, .failed) p', ...texts);
    async function say(text: string) {
      await enter('Message', text);
      await tab.locator('[role=log] li:not(.sending, .failed)', { hasText: text }).waitFor();
    }
    /** Moves the page's clock past its timeouts until the element appears. */
    const skipUntil = (selector: string) =>
      waitFor(selector, async () => {
        await tab.clock.fastForward(100_000);
        return tab.locator(selector).first().isVisible();
      });
    return Object.assign(tab, { id, post, shows, showsSent, enter, say, button, answer, createRoom, open, skipUntil });
  }

  const history = async (topic: string, onlyKeys) =>
    (await fleet.client.history({ topic, onlyKeys, value: codec.json() })).records;
  const stores = (room: string, ...texts: string[]) =>
    waitFor(`the room stores [${texts}]`, async () => {
      const records = await history('chat.messages', [room]);
      return isDeepStrictEqual(
        records.map(({ value }) => value.text),
        texts,
      );
    });

  test("a deleted account loses its sessions and its data, and shares nothing with its name's next owner", async (t) => {
    const [ann, phone, bob] = [await logIn(t, 'ann'), await logIn(t, 'ann'), await logIn(t, 'bob')];
    const diary = await ann.createRoom('diary');
    await ann.say('private');
    const left = await bob.createRoom('left', 'ann');
    await ann.open('left');
    await ann.say('before leaving');
    await ann.answer('accept', 'Leave');
    await bob.shows('aside li span', 'bob online');
    await bob.shows('[role=log] b', 'ann');
    const team = await bob.createRoom('team', 'ann');
    await ann.open('team');
    await ann.say('from ann');
    await bob.say('from bob');
    const token = await (await ann.post('token')).text();
    await using client = await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth: { token } });

    assert.match(await ann.answer('accept', 'Delete account'), /cannot be undone/);
    for (const tab of [ann, phone]) await tab.getByLabel('Password').waitFor();
    await assert.rejects(client.whoAmI(), { code: 'UNAUTHENTICATED' });
    await bob.showsSent('from bob');
    await bob.shows('aside li span', 'bob online');
    for (const room of [diary, left]) await stores(room);
    for (const topic of ['chat.rooms', 'chat.read'])
      await waitFor(`${topic} is erased`, async () => (await history(topic, { prefix: `${ann.id}/` })).length === 0);
    assert.deepEqual(
      await history(
        'chat.rosters',
        [diary, left, team].map((room) => `${room}/${ann.id}`),
      ),
      [],
    );
    const members = await fleet.client.table('chat.members');
    assert.deepEqual([...members.keys()].sort(), [`${bob.id}/${left}`, `${bob.id}/${team}`].sort());
    await members.close();

    const next = await logIn(t, 'ann');
    await next.createRoom('new');
    await next.shows('nav a', 'new');
    assert.notEqual(next.id, ann.id);
    for (const tab of [ann, phone]) assert.equal((await tab.post('token')).status(), 401);
  });

  test('the messages of a long outage are kept, and a retry shows each once', async (t) => {
    const tab = await logIn(t, 'cy');
    const room = await tab.createRoom('outage');
    await tab.shows('aside li span', 'cy online');
    await tab.route('**/Publish', (route) => route.abort());
    const texts = ['one', 'two', '<b>three</b>', 'four'];
    for (const text of texts) await tab.enter('Message', text);
    await tab.shows('.sending p', ...texts);
    await tab.skipUntil('.failed:last-child');
    await tab.shows('.failed p', ...texts);
    await tab.unrouteAll();
    await tab.reload();
    await tab.shows('.failed p', ...texts);
    await tab.answer('accept', 'Discard', 'four');
    const [{ id: firstId }, { id: secondId }] = await tab.evaluate(
      (id) => JSON.parse(sessionStorage[`unsent/${id}`]),
      tab.id,
    );
    const arriveLate = (id, text) =>
      fleet.client
        .producer({ value: codec.json() })
        .send('chat.messages', { id, text }, { key: room, headers: { 'fleetmq-subject': tab.id } });

    // A failed message that was stored after all needs no retry, and one that is stored twice appears once.
    await arriveLate(firstId, 'one');
    await tab.shows('.failed p', 'two', '<b>three</b>');
    await tab.button('Retry', 'two').click();
    await tab.showsSent('one', 'two');
    await arriveLate(secondId, 'two');
    await arriveLate('invalid', { text: 'not a string' });
    await tab.button('Retry', 'three').click();
    await tab.showsSent('one', 'two', '<b>three</b>');
    await tab.shows('.sending, .failed');
    await tab.answer('accept', 'Delete', 'two');
    await stores(room, 'one', { text: 'not a string' }, '<b>three</b>');
  });

  test('a page that is loaded during an outage says so, and recovers', async (t) => {
    const tab = await logIn(t, 'dee');
    await tab.createRoom('reloaded');
    await tab.say('hello');
    await tab.route('**/user', (route) => route.fulfill({ status: 503 }));
    await tab.reload();
    await tab.shows('#app', 'The server is unavailable. Trying again…');
    await tab.unrouteAll();
    await tab.showsSent('hello');
  });

  test('Delete, Remove and Leave ask first, and the last member can only delete the room', async (t) => {
    const [eve, fay] = [await logIn(t, 'eve'), await logIn(t, 'fay')];
    const room = await eve.createRoom('careful', 'fay');
    await eve.say('keep');
    const calls = [];
    eve.on('request', (request) =>
      calls.push(
        ...(request
          .url()
          .match(/\/(remove|delete.*)$/)
          ?.slice(1) ?? []),
      ),
    );
    assert.equal(await eve.answer('dismiss', 'Delete'), 'Delete this message?');
    assert.equal(await eve.answer('dismiss', 'Remove'), 'Remove fay from this room?');
    assert.match(await eve.answer('dismiss', 'Leave'), /^Leave this room/);
    assert.equal((await fay.post('delete-room', { room })).status(), 409);
    await eve.answer('accept', 'Remove');
    await eve.shows('aside li button', 'Delete room');
    assert.deepEqual(calls, ['remove']);
    assert.equal((await eve.post('remove', { room, user: eve.id })).status(), 409);
    await stores(room, 'keep');

    await eve.answer('accept', 'Delete room');
    await eve.shows('nav a');
    await stores(room);
    await waitFor(
      'the roster is erased',
      async () => (await history('chat.rosters', { prefix: `${room}/` })).length === 0,
    );
  });

  test('an untrusted certificate is reported as such', async (t) => {
    const tab = await logIn(t, 'gus', { ignoreHTTPSErrors: false });
    // After the page has seen some failures, its last attempt only times out.
    for (let count = 0; count < 3; count++) await tab.waitForEvent('requestfailed');
    await tab.route('**/token', () => undefined);
    await tab.waitForRequest('**/token');
    await tab.clock.fastForward(30_000);
    assert.match(await tab.locator('#error:not(:empty)').textContent(), /check the URL, its certificate/);
  });
});
