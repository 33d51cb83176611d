/** Queries, event feeds and loads from Chromium, over Connect and gRPC-Web, from another origin than the gateway's. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { crc32 } from 'node:zlib';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import type { Browser } from 'playwright-core';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { newTab } from '../browser/testing/new-tab.ts';
import { servePage } from '../browser/testing/serve-page.ts';

describe('StreamingService in Chromium', needsChromium, () => {
  let fleet: Fleet;
  let site: Awaited<ReturnType<typeof servePage>>;
  let browser: Browser;
  before(async () => {
    fleet = await startFleet({ controllers: 1, brokers: 1 });
    site = await servePage(new URL('./browser-page.ts', import.meta.url));
    browser = await launchChromium();
  });
  after(async () => {
    await browser.close();
    site.server.close();
    await fleet[Symbol.asyncDispose]();
  });

  /** Creates a topic, and returns a function that calls one of the page's functions with it. */
  async function open(t, protocol, topic) {
    await fleet.client.admin.topics.create(topic);
    const tab = await newTab(browser);
    t.after(() => tab.close());
    await tab.goto(`${site.url}?${new URLSearchParams({ protocol, gateway: fleet.url })}`);
    return (name, argument) => tab.evaluate(([called, ...args]) => window[called](...args), [name, topic, argument]);
  }

  for (const protocol of ['connect', 'grpc-web']) {
    test(`LoadChunk, OpenQuery, UpdateQuery, CloseQuery and Subscribe work over ${protocol}`, async (t) => {
      const call = await open(t, protocol, `plain-${protocol}`);
      const chunks = ['{"n":1}\n{"n":2}\n{"n"', ':3}\n{"n":4}\n{"n":5}'].map((text) => ({ text, crc32: crc32(text) }));
      assert.deepEqual(await call('loadChunks', chunks), [2, 5]);
      assert.deepEqual(await call('steerQuery'), ['1', 'limit', '2', '3', 'limit', 'closed']);
      assert.equal(await call('firstEvent', 'value.n > 3'), '{"n":4}');
    });

    test(`the web client keeps three live views open without blocking other calls, over ${protocol}`, async (t) => {
      const call = await open(t, protocol, `client-${protocol}`);
      assert.deepEqual(await call('runConsole'), {
        fourth: 'LIMIT_EXCEEDED',
        isValid: false,
        consumed: 2,
        tail: '{"city":"Rome","n":9007199254740993}',
        feed: { city: 'Oslo', n: 2 },
        table: [
          { city: 'Oslo', n: 2 },
          { city: 'Rome', n: 9007199254740993n },
        ],
        newest: ['"Oslo"'],
      });
    });
  }
});
