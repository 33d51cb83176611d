/** Runs examples/assistant in Chromium: first with its command, and then with a model that writes only when the test tells it to. */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import type { Browser } from 'playwright-core';
import { servePage } from '../../examples/assistant/serve.ts';
import { createTopics, startWorker } from '../../examples/assistant/worker.ts';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { newTab } from '../browser/testing/new-tab.ts';
import { startProgram } from './testing/programs.ts';

describe('the assistant', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  let fleet: Fleet;
  let browser: Browser;

  before(async () => {
    fleet = stack.use(await startFleet({ controllers: 1, brokers: 1 }));
    browser = stack.use(await launchChromium());
  });
  after(() => stack.disposeAsync());

  async function openTab(url: string) {
    const tab = await newTab(browser);
    tab.setDefaultTimeout(120_000);
    await tab.goto(url);
    const button = (name: string) => tab.getByRole('button', { name });
    async function ask(question: string) {
      await tab.getByLabel('Question').fill(question);
      await button('Ask').click();
    }
    /** Each turn is given as "STATE: QUESTION -> ANSWER". */
    async function shows(...expected: string[]) {
      let turns: string[];
      const read = (items) =>
        items.map(
          (item) => `${item.className}: ${Array.from(item.querySelectorAll('p'), (p) => p.textContent).join(' -> ')}`,
        );
      await waitFor(
        () => `[${expected}], and not [${turns}]`,
        async () => {
          turns = await tab.locator('li').evaluateAll(read);
          return isDeepStrictEqual(turns, expected);
        },
      );
    }
    return Object.assign(tab, { ask, button, shows });
  }

  test('its command serves a page whose suggestions restart and fail as they promise', async () => {
    using program = startProgram([process.execPath, 'assistant/main.ts'], { FLEETMQ_URL: fleet.url, PORT: '0' });
    const [url] = await program.until('the page is served', () => /http:\S+/.exec(program.lines[0]));
    const tab = await openTab(url);
    await tab.button('restart').click();
    assert.match(await tab.locator('.answered .answer').textContent(), /^My first attempt .* crashes\.$/);
    assert.deepEqual(program.lines.slice(1), ['attempt 1 has failed: Error: the model is overloaded']);

    await tab.getByText('New conversation').click();
    await tab.button('fails').click();
    await tab.shows('failed: What if every attempt fails? -> There is no answer. Error: the model is overloaded');
    await tab.ask('Why?');
    await tab.shows(
      'answered: Why? -> I am only a script, so I cannot answer "Why?". That was question 1 of this conversation.',
    );
    await program.stop();
  });

  test('an answer grows, and survives a reload, a restart and a failure', async () => {
    const runs = [];
    function model({ earlier }) {
      const output = new PassThrough({ objectMode: true });
      runs.push(Object.assign(output, { earlier: earlier.map(({ answer }) => answer) }));
      return output;
    }
    const nextRun = () => waitFor('a call of the model', () => runs.shift());
    await createTopics(fleet.client);
    stack.use(startWorker(fleet.client, model));
    await using site = await servePage(fleet.url, 0);
    const tab = await openTab(site.url);

    await tab.ask('<b>first</b>');
    let run = await nextRun();
    run.write('<img src=x> ');
    await tab.shows('writing: <b>first</b> -> <img src=x> ');
    const address = tab.url();
    await tab.goto('about:blank');
    run.write('missed ');
    await tab.goto(address);
    await tab.shows('writing: <b>first</b> -> <img src=x> missed ');
    await tab.reload();
    await tab.shows('writing: <b>first</b> -> <img src=x> missed ');
    assert.ok(await tab.button('Ask').isDisabled());
    run.end('end');
    const first = 'answered: <b>first</b> -> <img src=x> missed end';
    await tab.shows(first);

    // A conversation's jobs run in order, so a duplicate of the first question would come before this one.
    await tab.ask('second');
    for (const [state, text] of [
      ['writing', 'one'],
      ['restarted', 'two'],
      ['restarted', 'three'],
    ]) {
      run = await nextRun();
      assert.deepEqual(run.earlier, ['<img src=x> missed end']);
      run.write(text);
      await tab.shows(first, `${state}: second -> ${text}`);
      run.destroy(new Error('no model'));
    }
    await tab.shows(first, 'failed: second -> There is no answer. Error: no model');
    await tab.reload();
    await tab.shows(first, 'failed: second -> There is no answer. Error: no model');
    await tab.button('Try again').click();
    (await nextRun()).end('at last');
    for (const each of [tab, await openTab(address)]) await each.shows(first, 'answered: second -> at last');
    assert.deepEqual(runs, []);
  });
});
