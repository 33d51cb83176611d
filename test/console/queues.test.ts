/** The console's Queues screens, on a secured cluster. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { codec, headerText, NonRetriableError, PostponeError } from '@fleetmq/client';
import { ListJobsResponseSchema } from '@fleetmq/gen/client/queue';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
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
    await tab.fill({ Name: 'emails', Attempts: '5', Backoff: '10' });
    await tab.submit('Create', 'needs a unit');
    await tab.fill({ Backoff: '10s' });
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
    await tab.go('');
    await tab.sees('QUEUE_DEAD_JOBS');
    await tab.audit();
    await tab.click('Queue emails has 52 dead jobs.', 'link');
    await tab.seesRows('Jobs', (rows) => columns(0, 1, 5, 6)(rows)[0], `0:0 Dead ${escaped} ${escaped}`);
    await tab.click('Job 0:0');
    assert.ok((await tab.field('Last error').textContent()).includes(escaped));
    await tab.sees(/at .*queues\.test\.ts/);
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
    assert.equal(await viewer.whyDisabled('Add job'), 'You need WRITE on topic emails.');
    assert.equal(await viewer.whyDisabled('Find job'), 'You need READ on topic emails.');
    assert.equal(await viewer.whyDisabled('Purge'), 'You need DELETE on topic emails.');
    await viewer.audit();
    await viewer.click('Schedules', 'link');
    assert.equal(await viewer.whyDisabled('Set schedule'), 'You need WRITE on topic emails.');
    await viewer.sees('You do not have permission');
    await viewer.page.close();
  });

  test('discards all dead jobs, and deletes the queue', async () => {
    await tab.click('All jobs', 'link');
    await tab.submit('Discard all dead', 'The queue has 50 dead jobs.');
    await tab.submit('Discard', 'Discarded 50 jobs.');
    await tab.seesRows('Jobs', columns(0, 1), ['0:1 Delayed', '0:51 Waiting']);
    await tab.submit('Delete', 'and its 2 jobs');
    await fleet.client.queue('emails', { value: codec.json() }).add({ to: 'late' });
    await tab.sees('and its 3 jobs');
    await tab.fill({ 'Type the name to confirm': 'emails' });
    await tab.submit('Delete queue', 'No queues yet');
  });

  test('adds jobs to a rate-limited queue, finds a result, aborts a running job and purges the rest', async () => {
    await tab.click('Create queue');
    await tab.fill({ Name: 'hooks', 'Rate limit': '2', Per: '1h', 'Keep results': '1d' });
    await tab.audit();
    await tab.submit('Create', 'at most 2 per 1 h · results kept for 1 d');
    await tab.click('Add job');
    await tab.fill({ Value: 'two\nlines', Key: 'k', Headers: 'a=b', Delay: '10', 'Job ID': '42' });
    await tab.submit('Add', 'needs a unit');
    await tab.audit();
    await tab.fill({ Delay: '10h' });
    await tab.submit('Add', 'Added job 0:0');
    const hooks = fleet.client.queue('hooks', { value: codec.string });
    const added = await hooks.job('42');
    assert.deepEqual(
      [added.value, added.key, headerText(added, 'a'), Math.round((added.dueAtMs - added.addedAtMs) / 60_000)],
      ['two\nlines', 'k', 'b', 600],
    );

    await hooks.addMany(['quick', 'hung', 'limited'].map((value) => ({ value, jobId: value })));
    let isAborted = false;
    await using _ = hooks.work(
      async ({ value, signal }) => {
        if (value === 'quick') return hostile;
        await once(signal, 'abort');
        isAborted = true;
      },
      { concurrency: 2 },
    );
    await tab.sees('Rate limited');
    await tab.click('Find job');
    await tab.fill({ Job: '42', 'Find by': ['Position'] });
    await tab.submit('Find', 'does not know this job');
    await tab.audit();
    await tab.fill({ Job: 'quick', 'Find by': ['Job ID'] });
    await tab.submit('Find', 'Completed');
    assert.ok((await tab.field('Result').textContent()).includes(escaped));
    await tab.audit();
    await tab.click('Close');
    await tab.click('Job hung');
    await tab.click('Discard');
    await tab.submit('Discard', 'Discarded 1 job.');
    await waitFor('the handler to be aborted', () => isAborted);
    await tab.click('Purge');
    await tab.fill({ 'Type the name to confirm': 'hooks' });
    await tab.submit('Purge queue', 'No unfinished jobs');
  });

  test('sets schedules, explains one that fails, and removes it', async () => {
    await fleet.client.admin.queues.configure('hooks', { config: { 'max.message.bytes': '1024' } });
    await tab.click('Schedules', 'link');
    await tab.click('Set schedule');
    await tab.fill({ ID: 'daily', Expression: '30 9 * * *', 'Time zone': 'Asia/Tokyo', Value: hostile });
    await tab.field('Skip while its last job is waiting or delayed').check();
    await tab.audit();
    await tab.submit('Save', /Its next job is at \S+ 00:30:00/);
    await tab.click('Set schedule');
    await tab.fill({ ID: hostile, Timing: ['Interval'], Every: '1s', Value: 'x'.repeat(2000) });
    await tab.click('Save');
    await tab.seesRows('Schedules', columns(0, 1, 2), [
      `${escaped} Failing every 1 s`,
      'daily Active 30 9 * * * (Asia/Tokyo) unless pending',
    ]);
    await tab.audit();
    await tab.submit(escaped, /Its job cannot be added: .*1024/);
    await tab.audit();
    await tab.click('Remove');
    await tab.click('Remove schedule');
    await tab.seesRows('Schedules', columns(0, 4), [`daily ${escaped}`]);
    await tab.go('queues');
    await fleet.client.admin.queues.delete('hooks');
  });

  test('lists jobs by ID with their progress, and counts completions', async () => {
    await tab.click('Create queue');
    await tab.fill({ Name: 'videos', 'Keep dead jobs': '7d', 'Running limit': '3', 'Priority levels': '4' });
    await tab.submit('Create', 'at most 3 running · 4 priority levels · dead jobs kept for 7 d');
    const videos = fleet.client.queue('videos', { value: codec.json() });
    await videos.addMany([
      { value: 'done' },
      { value: 42.5, jobId: 'intro', priority: 2 },
      { value: { step: hostile }, jobId: hostile },
      { value: 101 },
    ]);
    const released = Promise.withResolvers();
    {
      await using _worker = videos.work(
        ({ value, updateProgress }) =>
          value === 'done' ? undefined : updateProgress(value).then(() => released.promise),
        { concurrency: 4 },
      );
      using _release = { [Symbol.dispose]: released.resolve };
      await tab.seesRows('Jobs', columns(0, 1, 8), [
        'intro Running 42%',
        `${escaped} Running {"step":"${escaped}"}`,
        '0:3 Running 101',
      ]);
      assert.equal(await tab.page.getByRole('progressbar').getAttribute('value'), '42.5');
      assert.equal(await tab.page.locator('img').count(), 0);
      await tab.sees(/^1[\d.]+\/s$/);
      await tab.audit();
      await tab.click('Find job');
      await tab.fill({ Job: 'intro' });
      await tab.submit('Find', /^Job 0:1$/);
      await tab.sees(/^IDintroStateRunningProgress42%Priority2/);
      await tab.click('Close');
    }
    await tab.click('Settings', 'link');
    await tab.click('Edit queue.running.max');
    await tab.fill({ Value: '5' });
    await tab.submit('Save', 'at most 5 running');
    await tab.go('queues');
    await tab.seesRows('Queues', (rows) => /^videos 4 [\d.]+\/s$/.test(columns(0, 6, 7)(rows)[0]), true);
    await fleet.client.admin.queues.delete('videos');
  });

  test('tells similar jobs apart, links to one, lists completed jobs, shows a hold and drains', async () => {
    await fleet.client.admin.queues.create('mail', { keepResultsMs: 3_600_000, keepDeadCount: 9, order: 'added' });
    const mail = fleet.client.queue('mail', { value: codec.json() });
    const jobTo = (to) => ({
      value: { type: 'transactional-email', template: 'receipt', to },
      jobId: to,
      ifPending: 'replace',
    });
    await mail.addMany(['ann', 'bob', 'cy', 'dee', 'eve', 'fay'].map(jobTo));
    {
      await using _ = mail.work(({ id }) => {
        if (id === 'cy' || id === 'dee') return `sent to ${id}`;
        if (id === 'eve') throw new PostponeError('429', { delayMs: 3_600_000, holdQueue: true });
        throw new NonRetriableError(`<html><head><style>${'p{margin:0}'.repeat(30)}</style></head><p>No ${id} here`);
      });
      await tab.go('queues/mail/dead');
      await tab.sees('A postponed job holds this queue');
    }
    await tab.sees('at most 9 dead jobs kept');
    await tab.sees('jobs start in the order of adding');
    await tab.seesRows('Jobs', columns(0, 6, 7), ['ann …"to":"ann"} No ann here', 'bob …"to":"bob"} No bob here']);
    await tab.click('Job bob');
    const link = await tab.copy('the link to this job');
    assert.ok(link.endsWith('#/queues/mail/dead?job=0%3A1'), link);
    await tab.click('Close');
    await mail.addMany([jobTo('bob')]);
    await tab.page.goto(link);
    await tab.sees('has replaced this one');
    assert.equal(await tab.page.getByRole('button', { name: 'Retry now' }).count(), 0);
    assert.equal(await tab.copy('the ID'), 'bob');
    await tab.audit();
    await tab.click('Close');
    await tab.click('Completed', 'link');
    await tab.seesRows('Jobs', columns(0, 3), ['dee "sent to dee"', 'cy "sent to cy"']);
    await tab.audit();
    await tab.click('Delayed', 'link');
    await tab.seesRows('Jobs', columns(0, 1), ['eve Delayed holds queue']);
    await tab.submit('Drain', 'the 2 waiting jobs');
    await tab.field('Also remove the 1 delayed job').check();
    await tab.fill({ 'Type the name to confirm': 'mail' });
    await mail.addMany([jobTo('gus')]);
    await tab.sees('the 3 waiting jobs');
    await tab.submit('Drain queue', 'Removed 4 jobs.');
    await tab.sees('No delayed jobs');
  });

  test('shows how far it has searched while pages come back empty', async () => {
    let emptyPages = 0;
    const isFound = Promise.withResolvers();
    await tab.page.route('**/ListJobs*', async (route) => {
      if (++emptyPages > 6) return isFound.promise.then(() => route.continue());
      const page = toBinary(ListJobsResponseSchema, create(ListJobsResponseSchema, { next: { offset: 1n } }));
      return route.fulfill({ contentType: 'application/proto', body: Buffer.from(page) });
    });
    await tab.click('Dead', 'link');
    await tab.sees('0 jobs so far. Searching for dead jobs at 0:1');
    isFound.resolve();
    await tab.seesRows('Jobs', columns(0), ['0:1']);
    await tab.page.unrouteAll({ behavior: 'wait' });
    await tab.go('queues');
    await fleet.client.admin.queues.delete('mail');
  });

  test('a queue that cannot be described does not hide the others', async () => {
    for (const name of ['broken', 'working']) await fleet.client.admin.queues.create(name);
    await tab.page.route('**/DescribeQueue*', (route) =>
      route.request().postData().includes('broken') ? route.fulfill({ status: 404 }) : route.continue(),
    );
    await tab.seesRows('Queues', columns(0, 1, 2), ['broken Unavailable –', 'working Active 0']);
  });
});
