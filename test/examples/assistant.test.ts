/** Runs examples/assistant in Chromium: first with its commands, and then with a model that writes only when the test tells it to. */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { type Client, connect } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import type { Browser, BrowserContext } from 'playwright-core';
import { startBackend } from '../../examples/assistant/backend.ts';
import { startWorker } from '../../examples/assistant/worker.ts';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { newTab } from '../browser/testing/new-tab.ts';
import { startProgram } from './testing/programs.ts';

describe('the assistant', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  const password = 'a password for the test';
  const headers = { 'x-requested-with': 'test' };
  let fleet: Fleet;
  let browser: Browser;
  let env: Record<string, string>;
  let backend: Client;
  let url: string;

  before(async () => {
    fleet = stack.use(await startFleet({ controllers: 1, brokers: 1, secure: true }));
    const { ca, caFile, passwordFile } = fleet.security;
    env = { FLEETMQ_URL: fleet.url, FLEETMQ_TLS_CA: caFile, BACKEND_PASSWORD: password, PORT: '0' };
    const setup = startProgram([process.execPath, 'assistant/setup.ts'], { ...env, ADMIN_PASSWORD_FILE: passwordFile });
    assert.equal(await setup.exitCode, 0, setup.log);
    backend = stack.use(await connect({ url: fleet.url, tls: { ca }, auth: { username: 'assistant', password } }));
    ({ url } = stack.use(await startBackend(backend, fleet.url, 0)));
    browser = stack.use(await launchChromium());
  });
  after(() => stack.disposeAsync());

  async function openTab(profile: BrowserContext, address: string) {
    const tab = await newTab(profile);
    tab.setDefaultTimeout(120_000);
    await tab.goto(address);
    const button = (name: string) => tab.getByRole('button', { name });
    async function ask(question: string) {
      await tab.getByLabel('Question').fill(question);
      await button('Ask').click();
    }
    async function has(selector: string, read, expected: string[]) {
      let found: string[];
      await waitFor(
        () => `[${expected}], and not [${found}]`,
        async () => {
          found = await tab.locator(selector).evaluateAll(read);
          return isDeepStrictEqual(found, expected);
        },
      );
    }
    const texts = (items) => items.map((item) => item.textContent);
    const turns = (items) =>
      items.map(
        (item) => `${item.className}: ${Array.from(item.querySelectorAll('p'), (p) => p.textContent).join(' -> ')}`,
      );
    return Object.assign(tab, {
      ask,
      button,
      /** Each turn is given as "STATE: QUESTION -> ANSWER". */
      shows: (...expected: string[]) => has('ol li', turns, expected),
      showsMessages: (...expected: string[]) => has('ol li', texts, expected),
      lists: (...expected: string[]) => has('nav a', texts, expected),
    });
  }

  async function logIn(t, user: string, address = url, options = {}) {
    const profile = await browser.newContext({ ignoreHTTPSErrors: true, ...options });
    t.after(() => profile.close());
    const tab = await openTab(profile, address);
    await tab.getByLabel('Name').fill(user);
    await tab.getByLabel('Password').fill(password);
    await tab.button('Log in').click();
    await tab.getByLabel('Question').waitFor();
    return tab;
  }

  /** Each run of the model is a stream that the test writes to. */
  function startModel(t, concurrency = 4) {
    const runs = [];
    const all = [];
    function model({ question, earlier, signal }) {
      const output = new PassThrough({ objectMode: true, signal });
      runs.push(Object.assign(output, { question, signal, earlier: earlier.map(({ answer }) => answer) }));
      all.push(output);
      return output;
    }
    const worker = startWorker(backend, model, concurrency);
    t.after(() => {
      for (const run of all) run.end();
      return worker.close();
    });
    return { runs, nextRun: () => waitFor('a call of the model', () => runs.shift()) };
  }

  test('its command serves a page whose suggestions restart and fail as they promise', async (t) => {
    using program = startProgram([process.execPath, 'assistant/main.ts'], env);
    const [address] = await program.until('the page is served', () => /http:\S+/.exec(program.lines[0]));
    const tab = await logIn(t, 'ann', address);
    await tab.button('restart').click();
    assert.match(await tab.locator('.answered .answer').textContent(), /^My first attempt .* crashes\.$/);
    assert.deepEqual(program.lines.slice(1), ['attempt 1 has failed: Error: the model is overloaded']);

    await tab.button('New conversation').click();
    await tab.button('fails').click();
    await tab.shows('failed: What if every attempt fails? -> There is no answer. Error: the model is overloaded');
    await tab.ask('Why?');
    await tab.shows(
      'failed: What if every attempt fails? -> There is no answer. Error: the model is overloaded',
      'answered: Why? -> I am only a script, so I cannot answer "Why?". That was question 1 of this conversation.',
    );
    await tab.lists('What if every attempt fails?', 'What if the job has to restart?');
    await waitFor('the last job to complete', async () => {
      const { running } = await fleet.client.admin.queues.describe('assistant.questions');
      return running === 0;
    });
    await program.stop();
  });

  test('an answer grows, and survives a reload, a restart and a failure', async (t) => {
    const { runs, nextRun } = startModel(t);
    const tab = await logIn(t, 'bob');
    await tab.ask('<b>first</b>');
    let run = await nextRun();
    run.write('<img src=x> ');
    await tab.shows('writing: <b>first</b> -> <img src=x> ');
    await tab.waitForURL(/#./);
    const address = tab.url();
    await tab.goto('about:blank');
    run.write('missed ');
    await tab.goto(address);
    await tab.shows('writing: <b>first</b> -> <img src=x> missed ');
    await tab.lists('<b>first</b>');
    await tab.getByLabel('Question').fill('too early');
    await tab.keyboard.press('Enter');
    run.end('end');
    const first = 'answered: <b>first</b> -> <img src=x> missed end';
    await tab.shows(first);

    await tab.ask('second');
    for (const [state, text] of [
      ['writing', 'one'],
      ['restarted', 'two'],
      ['restarted', 'three'],
    ]) {
      run = await nextRun();
      assert.deepEqual([run.question, run.earlier], ['second', ['<img src=x> missed end']]);
      run.write(text);
      await tab.shows(first, `${state}: second -> ${text}`);
      run.destroy(new Error('no model'));
    }
    await tab.shows(first, 'failed: second -> There is no answer. Error: no model');
    await tab.reload();
    await tab.shows(first, 'failed: second -> There is no answer. Error: no model');
    await tab.button('Try again').dblclick();
    (await nextRun()).end('at last');
    await tab.shows(first, 'failed: second -> There is no answer. Error: no model', 'answered: second -> at last');
    assert.deepEqual(runs, []);
  });

  test('a phone finds the running answer, and stops it for every tab', async (t) => {
    const { nextRun } = startModel(t);
    const tab = await logIn(t, 'cy');
    await tab.ask('long');
    const run = await nextRun();
    run.write('so far');
    const phone = await logIn(t, 'cy', url, { viewport: { width: 390, height: 800 } });
    await phone.button('Conversations').click();
    await phone.getByRole('link', { name: 'long' }).click();
    await phone.shows('writing: long -> so far');
    await phone.button('Stop').click();
    await waitFor("the model's signal to abort", () => run.signal.aborted);
    for (const each of [tab, phone]) await each.shows('stopped: long -> so far');

    await phone.ask('more');
    const next = await nextRun();
    assert.deepEqual(next.earlier, ['so far']);
    next.write('live');
    await tab.shows('stopped: long -> so far', 'writing: more -> live');
  });

  test('a worker answers as many conversations at once as its concurrency, and a waiting question can be stopped', async (t) => {
    const { runs, nextRun } = startModel(t, 2);
    const tab = await logIn(t, 'dan');
    async function askAnew(question: string) {
      await tab.button('New conversation').click();
      await tab.getByText('What would you like to know?').waitFor();
      await tab.ask(question);
      await tab.waitForURL(/#./);
      await tab.shows(`writing: ${question} -> `);
    }
    for (const question of ['a', 'b', 'c']) await askAnew(question);
    const running = [await nextRun(), await nextRun()];
    await tab.button('Stop').click();
    await tab.shows('stopped: c -> ');
    await askAnew('d');
    await tab.lists('d', 'c', 'b', 'a');
    assert.deepEqual([running.map(({ question }) => question).sort(), runs], [['a', 'b'], []]);
    running[0].end();
    assert.equal((await nextRun()).question, 'd');
  });

  test("a user's token reaches only that user's conversations, and ends with the login", async (t) => {
    const tab = await logIn(t, 'eve');
    const { id } = await (await tab.request.post(`${url}user`, { headers })).json();
    const token = await (await tab.request.post(`${url}token`, { headers })).text();
    await using client = await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth: { token } });
    const read = (topic, key) => client.history({ topic, onlyKeys: [key] });
    const denied = { code: 'UNAUTHORIZED' };
    for (const topic of ['assistant.turns', 'assistant.asked', 'assistant.conversations']) {
      assert.deepEqual((await read(topic, `${id}/1`)).records, []);
      await assert.rejects(read(topic, 'bob/1'), denied);
    }
    await assert.rejects(client.queue('assistant.questions').add('text', { key: 'bob/1' }), denied);
    await assert.rejects(client.producer().send('assistant.turns', '{}', { key: `${id}/1` }), denied);
    await tab.button('Log out').click();
    await tab.getByLabel('Password').waitFor();
    assert.equal((await tab.request.post(`${url}token`, { headers })).status(), 401);
  });

  test('useChat streams, resumes, restarts, stops and fails through the transport', async (t) => {
    const { runs, nextRun } = startModel(t);
    const tab = await logIn(t, 'fay', `${url}use-chat.html`);
    await tab.ask('first');
    let run = await nextRun();
    run.write('one ');
    await tab.showsMessages('first', 'one ');
    await tab.reload();
    run.write('two');
    await tab.showsMessages('first', 'one two');
    // Opening another conversation unmounts the hook, which must not cancel the job.
    await tab.evaluate(() => location.assign('#other'));
    await tab.showsMessages();
    await tab.goBack();
    await tab.showsMessages('first', 'one two');
    run.destroy(new Error('no model'));
    (await nextRun()).end('again');
    await tab.showsMessages('first', 'again');

    await tab.ask('second');
    run = await nextRun();
    run.write('so far');
    const stopped = ['first', 'again', 'second', 'so far'];
    await tab.showsMessages(...stopped);
    await tab.button('Stop').click();
    await waitFor("the model's signal to abort", () => run.signal.aborted);
    await tab.button('Ask').waitFor();
    await tab.showsMessages(...stopped);
    await tab.reload();
    await tab.showsMessages(...stopped);

    await tab.ask('third');
    for (let attempt = 1; attempt <= 3; attempt++) (await nextRun()).destroy(new Error('no model'));
    await tab.showsMessages(...stopped, 'third', 'There is no answer. Error: no model');
    assert.deepEqual(runs, []);
  });

  test('two tabs with useChat show the same conversation, and either stops its answer', async (t) => {
    const { nextRun } = startModel(t);
    const one = await logIn(t, 'gil', `${url}use-chat.html#shared`);
    const two = await openTab(one.context(), one.url());
    await one.ask('first');
    (await nextRun()).end('from one');
    for (const tab of [one, two]) await tab.showsMessages('first', 'from one');
    await two.ask('second');
    const run = await nextRun();
    run.write('so far');
    const messages = ['first', 'from one', 'second', 'so far'];
    for (const tab of [one, two]) await tab.showsMessages(...messages);
    await one.button('Stop').click();
    await waitFor("the model's signal to abort", () => run.signal.aborted);
    for (const tab of [one, two]) {
      await tab.button('Ask').waitFor();
      await tab.showsMessages(...messages);
    }
  });

  /** Holds the tab's writes until the returned function is called. */
  async function holdWrites(tab) {
    const { promise, resolve } = Promise.withResolvers();
    await tab.route('**/Publish', (route) => promise.then(() => route.continue()));
    return resolve;
  }

  test('a double click asks once, and does not press the Stop button that appears', async (t) => {
    const { runs, nextRun } = startModel(t);
    const tab = await logIn(t, 'hal');
    const release = await holdWrites(tab);
    await tab.button('reload').dblclick();
    release();
    (await nextRun()).end('once');
    const first = 'answered: What happens if I reload the page? -> once';
    await tab.shows(first);
    const cancels = [];
    tab.on('request', (request) => request.url().endsWith('/CancelJob') && cancels.push(request.url()));
    await tab.getByLabel('Question').fill('next');
    await tab.button('Ask').dblclick();
    const run = await nextRun();
    run.end('whole');
    await tab.shows(first, 'answered: next -> whole');
    assert.deepEqual([run.question, runs, cancels], ['next', [], []]);
  });

  test('Stop ends the questions of two tabs that have asked at the same time', async (t) => {
    const { runs, nextRun } = startModel(t);
    const one = await logIn(t, 'ida', `${url}#shared`);
    const two = await openTab(one.context(), one.url());
    const release = await holdWrites(two);
    await two.ask('late');
    await one.ask('early');
    const run = await nextRun();
    run.write('so far');
    await one.shows('writing: early -> so far');
    release();
    await one.shows('writing: early -> so far', 'writing: late -> ');
    await one.button('Stop').click();
    for (const tab of [one, two]) await tab.shows('stopped: early -> so far', 'stopped: late -> ');
    await waitFor("the model's signal to abort", () => run.signal.aborted);
    for (const late of runs) await waitFor('the late run to abort', () => late.signal.aborted);
  });

  test('a stopped answer that no worker has stored stays after the next question and a reload', async (t) => {
    const worker = backend.queue('assistant.questions').work(
      async (job) => {
        await job.write('so far');
        await waitFor('the cancellation', () => job.signal.aborted);
      },
      { concurrency: 2 },
    );
    const tab = await logIn(t, 'jo', `${url}#one`);
    await tab.ask('long');
    await tab.shows('writing: long -> so far');
    await tab.button('Stop').click();
    await tab.shows('stopped: long -> so far');
    await worker.close();
    const { nextRun } = startModel(t);
    await tab.ask('more');
    (await nextRun()).end('done');
    await tab.shows('stopped: long -> so far', 'answered: more -> done');
    await tab.reload();
    await tab.shows('stopped: long -> so far', 'answered: more -> done');
  });

  test('a question that is asked again after a failure is answered once', async (t) => {
    const { runs, nextRun } = startModel(t);
    const tab = await logIn(t, 'kim', `${url}#one`);
    await tab.route('**/Publish', (route) =>
      route.request().postDataJSON().topic === 'assistant.asked' ? route.fulfill({ status: 413 }) : route.continue(),
    );
    await tab.ask('why');
    (await nextRun()).end('because');
    await waitFor('the question is back', async () => (await tab.getByLabel('Question').inputValue()) === 'why');
    await tab.unrouteAll();
    await tab.button('Ask').click();
    await tab.shows('answered: why -> because');
    assert.deepEqual(runs, []);
  });

  test('deleting an account ends its sessions and its running answer, and erases only its data', async (t) => {
    const { nextRun } = startModel(t);
    const other = await logIn(t, 'lee');
    await other.ask('mine');
    (await nextRun()).end('kept');
    const tab = await logIn(t, 'max');
    const { id } = await (await tab.request.post(`${url}user`, { headers })).json();
    await tab.ask('secret');
    (await nextRun()).end('stored');
    await tab.ask('running');
    const run = await nextRun();
    run.write('so far');
    await tab.shows('answered: secret -> stored', 'writing: running -> so far');
    const phone = await logIn(t, 'max');

    tab.once('dialog', (dialog) => dialog.accept());
    await tab.button('Delete account').click();
    for (const each of [tab, phone]) await each.getByLabel('Password').waitFor();
    await waitFor("the model's signal to abort", () => run.signal.aborted);
    await waitFor('the jobs have ended', async () => {
      const describe = (name) => fleet.client.admin.queues.describe(`assistant.${name}`);
      return (await describe('deletions')).running + (await describe('questions')).running === 0;
    });
    for (const name of ['questions', 'chunks', 'asked', 'turns', 'conversations']) {
      const { count } = await fleet.client.admin.erase(`assistant.${name}`, { keyPrefix: `${id}/`, dryRun: true });
      assert.equal(count, 0, name);
    }
    const next = await logIn(t, 'max');
    assert.notEqual((await (await next.request.post(`${url}user`, { headers })).json()).id, id);
    await other.reload();
    await other.shows('answered: mine -> kept');
  });
});
