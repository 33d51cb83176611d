/** Today's client against the queues of release 0.5.0: whatever that release cannot do is reported. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, PostponeError } from '@fleetmq/client/node';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { checkOut, hasCommit } from './testing/checkout.ts';

const commit = 'c5763d55f65d32aee8537c483209c4719f13d606';
const skip = !hasCommit(commit) && 'needs the git history';
const unsupported = { code: 'UNSUPPORTED_VERSION', message: /release 0\.6\.0/ };

test('newer queue features are refused by name, and the older ones still work', { skip }, async (t) => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-queues-'));
  checkOut(commit, join(directory.path, 'release'));
  await using fleet = await startFleetProcesses({
    controllers: 1,
    brokers: 1,
    dataFolder: join(directory.path, 'data'),
    entryPoint: (role) => join(directory.path, 'release/services', role, 'src/main.ts'),
  });
  await using client = await connect({ url: fleet.url });
  const { queues } = client.admin;
  await waitFor('the queue', () => queues.create('q', { keepResultsMs: 60_000, ifNotExists: true }), {
    retryErrors: true,
  });
  const queue = client.queue('q');
  await assert.rejects(queues.create('other', { keepDeadCount: 5 }), unsupported);
  await assert.rejects(queues.configure('q', { keepDeadCount: 5 }), unsupported);
  await assert.rejects(queues.create('other', { order: 'added' }), /order needs release 0\.7\.0/);
  await assert.rejects(queues.configure('q', { order: 'added' }), /order needs release 0\.7\.0/);
  await assert.rejects(queues.drain('q'), unsupported);
  await assert.rejects(queues.jobs('q', { state: 'completed' }).next(), unsupported);
  await assert.rejects(queue.add('x', { jobId: 'a', ifPending: 'replace', maxWaitMs: 5 }), unsupported);

  const timed = await queue.add('x', { at: new Date(Date.now() + 3_600_000) });
  assert.equal((await queue.job(timed)).state, 'delayed');
  await queue.cancel(timed);

  await queue.add('x', { at: new Date(0) });
  const errors = [];
  const handler = async (job) => {
    await job.updateValue('y').catch((error) => errors.push(error));
    throw new PostponeError('429', { delayMs: 3_600_000, holdQueue: true });
  };
  {
    await using _ = queue.work(handler, { onError: (error) => errors.push(error) });
    await waitFor('the postponed job', async () => (await queues.describe('q')).delayed === 1);
  }
  assert.match(
    errors.map(({ code, message }) => `${code} ${message}`).join(),
    /^UNSUPPORTED_VERSION updateValue.*,UNSUPPORTED_VERSION .*holdQueue/,
  );

  await queue.addMany(Array.from({ length: 5_000 }, () => ({ value: 'x'.repeat(200) })));
  const warn = t.mock.method(console, 'warn', () => {});
  const { length } = await Array.fromAsync(queues.jobs('q', { state: 'waiting', omitRecords: true }));
  assert.match(warn.mock.calls[0].arguments[0], new RegExp(`left out up to ${5_000 - length} jobs of queue q`));
  await queues.purge('q');
  assert.deepEqual(await Array.fromAsync(queues.jobs('q')), []);
});
