/**
 * A page in a real browser, using nothing but connect-web and gen/: one tab creates a topic and produces, another tab tails
 * it live, over Connect and over gRPC-Web, from another origin than the gateway's (so CORS is part of the test).
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import type { Browser, Page } from 'playwright-core';
import { launchChromium, needsChromium } from './testing/chromium.ts';
import { newTab } from './testing/new-tab.ts';
import { servePage } from './testing/serve-page.ts';

interface RoundTrip {
  readonly produced: number;
  readonly values: string[];
}

type Driven = { page: { seen: string[] } & Record<string, (...args: unknown[]) => unknown> };

describe('a web app in Chromium', needsChromium, () => {
  let fleet: TestFleet;
  let browser: Browser;
  let site: Awaited<ReturnType<typeof servePage>>;
  let clientSite: Awaited<ReturnType<typeof servePage>>;

  before(async () => {
    fleet = await startTestFleet({ controllers: 1, brokers: 1 });
    site = await servePage(new URL('./page.ts', import.meta.url));
    clientSite = await servePage(new URL('./client-page.ts', import.meta.url));
    browser = await launchChromium();
  });

  after(async () => {
    await browser.close();
    site.server.close();
    clientSite.server.close();
    await fleet[Symbol.asyncDispose]();
  });

  async function openTab(protocol: string, url = site.url): Promise<Page> {
    const tab = await newTab(browser);
    await tab.goto(`${url}?protocol=${protocol}&gateway=${encodeURIComponent(fleet.url)}`);
    return tab;
  }

  for (const protocol of ['connect', 'grpc-web']) {
    test(`creates a topic, produces, and live-tails it from another tab over ${protocol}`, async () => {
      const topic = `page-${protocol}`;
      const writer = await openTab(protocol);
      const reader = await openTab(protocol);
      const partitions = await writer.evaluate(
        (name) => (window as unknown as Driven).page['createTopic']?.(name),
        topic,
      );
      assert.equal(partitions, 1);
      await reader.evaluate((name) => void (window as unknown as Driven).page['tail']?.(name), topic);
      for (const values of [['a', 'b'], ['c']]) {
        const send = ([name, list]: [string, string[]]) => (window as unknown as Driven).page['produce']?.(name, list);
        await writer.evaluate(send, [topic, values] as [string, string[]]);
        const last = values.at(-1) as string;
        const hasSeen = (value: string) => (window as unknown as Driven).page.seen.includes(value);
        await reader.waitForFunction(hasSeen, last, { timeout: 120_000 });
      }
      assert.deepEqual(await reader.evaluate(() => (window as unknown as Driven).page.seen), ['a', 'b', 'c']);
      await reader.evaluate(() => void (window as unknown as Driven).page['stop']?.());
      await writer.close();
      await reader.close();
    });

    test(`uses the same client API as Node over ${protocol}`, async () => {
      const tab = await openTab(protocol, clientSite.url);
      const run = (topic: string) =>
        (window as unknown as { roundTrip(topic: string, count: number): Promise<RoundTrip> }).roundTrip(topic, 500);
      const { produced, values } = await tab.evaluate(run, `client-${protocol}`);
      assert.equal(produced, 500);
      assert.deepEqual(values.toSorted(), Array.from({ length: 500 }, (_, i) => `value ${i}`).toSorted());
      await tab.close();
    });

    test(`adds and runs jobs over ${protocol}`, async () => {
      const tab = await openTab(protocol, clientSite.url);
      const name = `jobs-${protocol}`;
      assert.deepEqual(await tab.evaluate((queue) => window.runJobs(queue), name), ['a 1', 'a 2', 'b 1']);
      assert.deepEqual(await Array.fromAsync(fleet.client.admin.queues.jobs(name)), []);
      await tab.close();
    });

    test(`awaits more results than it has connections over ${protocol}`, async () => {
      const tab = await openTab(protocol, clientSite.url);
      const results = await tab.evaluate((queue) => window.awaitResults(queue, 100), `results-${protocol}`);
      assert.deepEqual(
        results,
        Array.from({ length: 100 }, (_, value) => value * value || 'dead'),
      );
      await tab.close();
    });

    test(`updates a table over ${protocol}`, async () => {
      const tab = await openTab(protocol, clientSite.url);
      const result = await tab.evaluate((topic) => window.raceCounter(topic, 3), `table-${protocol}`);
      assert.deepEqual(result, { count: 6, seen: [1, 2, 3, 4, 5, 6] });
      await tab.close();
    });

    test(`loads a File once over ${protocol}`, async () => {
      const tab = await openTab(protocol, clientSite.url);
      const topic = `load-${protocol}`;
      await fleet.client.admin.topics.create(topic);
      const text = `id;name\n${'1;Zoë\n'.repeat(50_000)}`;
      assert.deepEqual(await tab.evaluate((args) => window.loadTwice(...args), [topic, text]), [50_000, 0]);
      await tab.close();
    });

    test(`leaves its group when the user navigates away, over ${protocol}`, async () => {
      const tab = await openTab(protocol, clientSite.url);
      const group = `left-${protocol}`;
      const join = (name: string) =>
        (window as unknown as { join(topic: string, group: string): Promise<void> }).join(name, name);
      await tab.evaluate(join, group);
      await using mq = await connect({ url: fleet.url });
      const countMembers = async () => (await mq.admin.groups.describe(group)).members.length;
      assert.equal(await countMembers(), 1);
      await tab.goto('about:blank');
      // Its session would last 45 s.
      await waitFor('the group has no member', async () => (await countMembers()) === 0, {
        timeoutMs: 30_000,
        retryErrors: true,
      });
      await tab.close();
    });
  }
});
