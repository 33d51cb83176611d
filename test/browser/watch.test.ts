/** What a gateway does when a browser's call of Watch ends: for the presence of the small client, and for a plain EventSource. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import type { Browser, Page } from 'playwright-core';
import { Seat } from '../../services/gateway/src/domain/watch/seat.ts';
import { launchChromium, needsChromium } from './testing/chromium.ts';
import { newTab } from './testing/new-tab.ts';
import { startProxy } from './testing/proxy.ts';
import { servePage } from './testing/serve-page.ts';

describe('Watch in Chromium', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  let fleet: Fleet;
  let browser: Browser;
  let url: string;

  before(async () => {
    const topics = { presence: { config: { 'backup.enable': false } }, news: {} };
    fleet = stack.use(await startFleet({ controllers: 1, brokers: 1, topics }));
    const site = await servePage(new URL('./small-page.ts', import.meta.url));
    stack.defer(() => void site.server.close());
    url = site.url;
    browser = stack.use(await launchChromium());
  });
  after(() => stack.disposeAsync());

  async function openTab(): Promise<Page> {
    const tab = await newTab(browser);
    await tab.goto(url);
    return tab;
  }

  test('a user stays in a room through a reload, and leaves 5 s after closing the tab', async (t) => {
    const enter = (tab: Page, subject: string) =>
      tab.evaluate(`connect({ url: '${fleet.url}' }).then((client) => {
        const presence = client.presence('presence', 'room', { subject: '${subject}' });
        window.lists = [];
        presence.subscribe(({ members }) => lists.push(members.map(({ subject }) => subject).join()));
        presence.set();
      })`);
    const [ann, bob, cy] = [await openTab(), await openTab(), await openTab()];
    let lists = [];
    const annSees = (list: string) =>
      waitFor(
        () => `Ann sees ${list} after ${lists.join(' | ')}`,
        async () => {
          lists = await ann.evaluate('lists');
          return lists.at(-1) === list;
        },
      );
    await Promise.all([enter(ann, 'ann'), enter(bob, 'bob'), enter(cy, 'cy')]);
    await annSees('ann,bob,cy');
    await ann.evaluate('lists = lists.slice(-1)');

    // The test sets the gateway's time, so no heartbeat expires, and only the end of a call can remove a user.
    let elapsedMs = 0;
    for (const name of ['wallMs', 'runningMs']) {
      const startMs = Math.ceil(fleet.clock[name]());
      t.mock.method(fleet.clock, name, () => startMs + elapsedMs);
    }
    const releases = t.mock.method(Seat.prototype, 'release');
    await bob.reload();
    await waitFor("the end of Bob's first call", () => releases.mock.calls.some((call) => call.this.subject === 'bob'));
    elapsedMs += 4_999;
    const checks = t.mock.method(Seat.prototype, 'hasLeft');
    await waitFor('the gateway to look for tabs that have left', () => checks.mock.callCount() > 0);
    await enter(bob, 'bob');
    await waitFor('Bob to be back', () => bob.evaluate("lists.at(-1) === 'ann,bob,cy'"));
    await cy.close();
    await waitFor("the end of Cy's call", () => releases.mock.calls.some((call) => call.this.subject === 'cy'));
    elapsedMs += 5_000;
    await annSees('ann,bob');
    assert.deepEqual([...new Set(lists)], ['ann,bob,cy', 'ann,bob']);
  });

  test('an EventSource resumes after its connection is cut, without a gap or a duplicate', async () => {
    async function send(...values: string[]) {
      for (const value of values)
        await fleet.client.producer().send(['k', 'other'].map((key) => ({ topic: 'news', key, value })));
    }
    using proxy = await startProxy(fleet.url);
    const tab = await openTab();
    async function sees(values: string) {
      await waitFor(`message ${values.at(-1)}`, () => tab.evaluate(`texts.includes('${values.at(-1)}')`));
      assert.deepEqual(await tab.evaluate('texts'), [...values]);
    }
    await send('a', 'b', 'c');
    await tab.evaluate(`
      window.texts = [];
      const source = new EventSource('${proxy.url}/fleetmq.v1.MessageService/Watch?topic=news&keys=k&last=2');
      source.onmessage = ({ data }) => texts.push(...JSON.parse(data).messages.map(({ text }) => text));
      undefined`);
    await sees('bc');
    // Starting again from the last two would repeat a message after this cut, and miss one after the next.
    await proxy.cutDuring(() => send('d'));
    await sees('bcd');
    await proxy.cutDuring(() => send('e', 'f', 'g'));
    await sees('bcdefg');
    await send('h');
    await sees('bcdefgh');
    assert.deepEqual(
      proxy.requests.map((headers) => 'last-event-id' in headers),
      [false, true, true],
    );
  });
});
