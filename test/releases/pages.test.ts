/** Today's web client against the servers of earlier releases, as when an application is deployed before its cluster is upgraded. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { codec, connect } from '@fleetmq/client/web';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { checkOut, hasCommit } from './testing/checkout.ts';

const text = { value: codec.string };

async function startRelease(opened, commit) {
  const directory = opened.use(await mkdtempDisposable(join(tmpdir(), 'fleetmq-pages-')));
  const release = join(directory.path, 'release');
  checkOut(commit, release);
  const entryPoint = (role) => join(release, 'services', role, 'src/main.ts');
  const dataFolder = join(directory.path, 'data');
  const fleet = opened.use(await startFleetProcesses({ controllers: 1, brokers: 1, dataFolder, entryPoint }));
  const page = opened.use(await connect({ url: fleet.url }));
  for (const topic of ['messages', 'presence']) await page.admin.createTopic(topic);
  return page;
}

async function checkFeedsAndProgress(page) {
  await using feed = page.consumer({ topic: 'messages', onlyKeys: ['feed'], from: 'earliest', ...text });
  const next = feed[Symbol.asyncIterator]().next();
  await page.producer().send('messages', 'live', { key: 'feed' });
  assert.equal((await next).value.value, 'live');

  await page.admin.queues.create('exports', { keepResultsMs: 600_000 });
  const queue = page.queue('exports', text);
  const reported = Promise.withResolvers();
  queue.work(async (job) => {
    await job.updateProgress(50);
    return await reported.promise;
  });
  assert.equal(await queue.result(await queue.add('report'), { onProgress: reported.resolve }), 50);
}

const skip = !hasCommit('c5763d55') && 'needs the git history';

test('feeds, progress, views and presence work on 0.6.0', { skip }, async () => {
  await using opened = new AsyncDisposableStack();
  const page = await startRelease(opened, '571d92d8');
  await checkFeedsAndProgress(page);
  const view = page.view({ topic: 'messages', onlyKeys: ['feed'], ...text });
  view.subscribe(() => undefined);
  await view.load();
  await page.producer().send('messages', 'later', { key: 'feed' });
  await waitFor('the new record', () => view.snapshot().records.length === 2);
  assert.deepEqual(
    view.snapshot().records.map(({ value }) => value),
    ['live', 'later'],
  );
  const presence = page.presence('presence', 'hall', { subject: 'ann' });
  presence.set('here');
  await waitFor('the member', () => presence.snapshot().members.length > 0);
  assert.deepEqual(presence.snapshot().members, [{ subject: 'ann', state: 'here' }]);
});

test('feeds and progress work on 0.5.0, and a view reports that it has no history', { skip }, async () => {
  await using opened = new AsyncDisposableStack();
  const page = await startRelease(opened, 'c5763d55');
  await checkFeedsAndProgress(page);
  await assert.rejects(page.view({ topic: 'messages', onlyKeys: ['feed'] }).load(), { code: 'UNIMPLEMENTED' });
});
