/** The console's Queues screens, on a secured cluster. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { NonRetriableError } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { settings as releaseSettings } from '../releases/testing/contents.ts';
import { releases, unpack } from '../releases/testing/release.ts';
import { ConsoleTab, columns, phone } from './testing/console-tab.ts';

const hostile = '<img src=x onerror=alert(1)>\u202e';
const escaped = '<img src=x onerror=alert(1)>\\u202e';

describe("the console's queues", needsChromium, () => {
  const stack = new AsyncDisposableStack();
  let fleet: Fleet;
  let tab: ConsoleTab;
  const logIn = async (user, password) => {
    await tab.fill({ 'User name': user, Password: password });
    await tab.click('Log in');
  };
  const describeQueue = () => fleet.client.admin.queues.describe('emails');

  before(async () => {
    fleet = stack.use(await startFleet({ controllers: 1, brokers: 1, secure: true }));
    tab = await ConsoleTab.open(stack.use(await launchChromium()), fleet.url, { ignoreHTTPSErrors: true });
    await tab.go('queues');
    await logIn(fleet.security.user, fleet.security.password);
  });
  after(() => stack.disposeAsync());

  test('creates a queue, pages through its jobs, and shows their text as text', async () => {
    await tab.sees('No queues yet');
    await tab.click('Create queue');
    await tab.fill({ Name: 'emails', Attempts: '5', Backoff: '10s' });
    await tab.submit('Create', 'No unfinished jobs');
    const { attempts, backoffMs } = (await describeQueue()).settings;
    assert.deepEqual([attempts, backoffMs], [5, 10_000]);

    const emails = fleet.client.queue('emails');
    await emails.add(hostile, { key: hostile, headers: { note: hostile } });
    await emails.add('later', { delayMs: 3_600_000 });
    await emails.addMany(Array.from({ length: 51 }, (_, index) => ({ value: `{"to":${index}}` })));
    {
      await using _ = emails.work(() => Promise.reject(new NonRetriableError(hostile)), { concurrency: 64 });
      await waitFor('the jobs to die', async () => (await describeQueue()).dead === 52);
    }
    await tab.go('queues');
    await tab.seesRows('Queues', columns(0, 1, 2, 3, 4, 5), ['emails Active 0 1 0 52']);
    await tab.go('queues/emails/dead');
    await tab.seesRows('Jobs', (rows) => columns(0, 1, 5, 6)(rows)[0], `0:0 Dead ${escaped} ${escaped}`);
    await tab.click('Job 0:0');
    assert.ok((await tab.field('Last error').textContent()).includes(escaped));
    await tab.sees(`note: ${escaped}`);
    assert.equal(await tab.page.locator('img').count(), 0);
    await tab.audit();
    await tab.click('Close');
    await tab.click('Next page');
    await tab.seesRows('Jobs', columns(0), ['0:51', '0:52']);
    await tab.audit();
  });

  test('retries and discards one job, and pauses the queue', async () => {
    await tab.click('Job 0:51');
    await tab.click('Retry now');
    await tab.submit('Retry', 'Retried 1 job.');
    await tab.click('Job 0:52');
    await tab.click('Discard');
    await tab.submit('Discard', 'No further dead jobs');
    await tab.click('Pause');
    await tab.submit('Pause queue', 'Paused queue emails.');
    const { waiting, dead, paused } = await describeQueue();
    assert.deepEqual({ waiting, dead, paused }, { waiting: 1, dead: 50, paused: true });
    await tab.click('Settings', 'link');
    await tab.click('Edit queue.attempts');
    await tab.fill({ Value: '7' });
    await tab.submit('Save', 'Set queue.attempts to 7.');
    assert.equal((await describeQueue()).settings.attempts, 7);
  });

  test('a user who may only describe the queue sees its counts, and no job', async () => {
    const { admin } = fleet.client;
    await admin.users.set('viewer', 'a secret');
    await admin.acls.create([
      { principal: 'User:viewer', operation: 'DESCRIBE', resourceType: 'topic', resourceName: 'emails' },
    ]);
    const viewer = await ConsoleTab.open(tab.page.context().browser(), fleet.url, {
      ignoreHTTPSErrors: true,
      viewport: phone,
    });
    await viewer.go('queues/emails');
    await viewer.fill({ 'User name': 'viewer', Password: 'a secret' });
    await viewer.submit('Log in', 'You do not have permission');
    await viewer.sees(/^50$/);
    assert.equal(await viewer.whyDisabled('Resume'), 'You need ALTER on topic emails.');
    assert.equal(await viewer.whyDisabled('Retry all dead'), 'You need WRITE on topic emails.');
    assert.equal(await viewer.whyDisabled('Discard all dead'), 'You need DELETE on topic emails.');
    await viewer.audit();
    await viewer.page.close();
  });

  test('discards all dead jobs, and deletes the queue', async () => {
    await tab.click('All jobs', 'link');
    await tab.submit('Discard all dead', 'The queue has 50 dead jobs.');
    await tab.submit('Discard', 'Discarded 50 jobs.');
    await tab.seesRows('Jobs', columns(0, 1), ['0:1 Delayed', '0:51 Waiting']);
    await tab.submit('Delete', 'and its 2 jobs');
    await tab.fill({ 'Type the name to confirm': 'emails' });
    await tab.submit('Delete queue', 'No queues yet');
  });

  test('a queue that cannot be described does not hide the others', async () => {
    for (const name of ['broken', 'working']) await fleet.client.admin.queues.create(name);
    await tab.page.route('**/DescribeQueue*', (route) =>
      route.request().postData().includes('broken') ? route.fulfill({ status: 404 }) : route.continue(),
    );
    await tab.seesRows('Queues', columns(0, 1, 2), ['broken Unavailable –', 'working Active 0']);
  });

  test('a cluster with the data of an earlier release offers queues once it is upgraded', async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-console-'));
    unpack(
      releases().find(({ version }) => version === '0.2.0'),
      directory.path,
    );
    const storage = { folder: directory.path };
    await using old = await startFleet({ controllers: 1, brokers: 1, storage, settings: releaseSettings });
    const other = await ConsoleTab.open(tab.page.context().browser(), old.url);
    await other.go('queues');
    await other.sees(/does not support queues yet/);
    await other.sees('fleetmq cluster upgrade');
    await old.client.admin.features.update();
    await other.sees('No queues yet');
  });
});
