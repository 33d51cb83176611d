/** `job.write`, and the records that it leaves in a queue's stream topic. outages.test.ts has the outages. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect, headerText, PostponeError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { admin } = client;
const quiet = { onError() {} };

/** Creates a queue with a stream topic of its own. `read` returns each record as its key, index and value. */
async function create(name, { config = {}, ...options } = {}) {
  const topic = `${name}-output`;
  await admin.createTopic(topic, { config });
  await admin.queues.create(name, { streamTopic: topic, keepResultsMs: 600_000, attempts: 1 });
  const consumer = () =>
    client.consumer({ topic, from: 'earliest', until: 'end', key: codec.string, value: codec.string });
  const read = () => Array.fromAsync(consumer(), (each) => [each.key, headerText(each, 'fleetmq-chunk'), each.value]);
  return { queue: client.queue(name, options), topic, read };
}

test('each run has a marker and its chunks in order, which are stored before its outcome', async () => {
  const { queue, read } = await create('ordered');
  const tokens = Array.from({ length: 5_000 }, (_, index) => `token ${index}`);
  const jobs = [];
  await using _worker = queue.work((job) => {
    if (jobs.push(job) === 1) throw new PostponeError('later', { delayMs: 0 });
    for (const token of [...tokens, '', Buffer.from('bytes')]) void job.write(token);
  });
  await queue.result(await queue.add('question'));
  const [first, second] = jobs.map(({ run, addedAtMs }) => `ordered/0:0@${addedAtMs}/${run}`);
  const chunks = [null, ...tokens, '', 'bytes'].map((value, index) => [second, String(index), value]);
  assert.deepEqual(await read(), [[first, '0', null], ...chunks]);
  void jobs[1].write('ignored');
  await assert.rejects(jobs[1].write('late'), { code: 'STALE_EPOCH' });
});

test('chunks have their codec, and are erased with the subject of their job', async () => {
  const { queue, topic, read } = await create('erased', { config: { erasable: 'true' }, chunk: codec.json() });
  await using _worker = queue.work((job) => job.write({ to: job.subject }));
  for (const subject of ['ann', 'bob'])
    await queue.result(await queue.add('question', { headers: { 'fleetmq-subject': subject } }));
  assert.equal((await admin.erase(topic, { subject: 'ann' })).count, 2);
  assert.deepEqual(
    (await read()).map(([, , value]) => value),
    [null, '{"to":"bob"}'],
  );
});

for (const [name, chunk, message] of [
  ['object', {}, /cannot encode the chunk/],
  ['null', null, /it is null/],
  ['large', 'x'.repeat(5_000), /cannot write to large-output, the stream topic of queue large/],
]) {
  test(`a chunk that cannot be written (${name}) fails the later writes and the attempt`, async () => {
    const { queue, read } = await create(name, { config: { 'max.message.bytes': '1024' } });
    let states: string[];
    await using _worker = queue.work(async ({ write }) => {
      const writes = [write('before'), write(chunk), write('in flight')];
      await writes[1].catch(() => {});
      states = (await Promise.allSettled([...writes, write('after')])).map(({ status }) => status);
    });
    await assert.rejects(queue.result(await queue.add('question')), { state: 'dead', message });
    assert.deepEqual(states, ['fulfilled', 'rejected', 'rejected', 'rejected']);
    const values = (await read()).map(([, , value]) => value);
    assert.deepEqual(values, name === 'large' ? [null, 'before', 'in flight'] : [null, 'before']);
  });
}

test('a character that is split between chunks arrives whole, and half of one fails the attempt', async () => {
  const { queue, read } = await create('split', { value: codec.string });
  await using _worker = queue.work(({ value, write }) => {
    for (const unit of 'a😀😀'.split('').slice(0, Number(value))) void write(unit);
  });
  await queue.result(await queue.add('5'));
  assert.deepEqual(
    (await read()).map(([, , value]) => value),
    [null, 'a', '', '😀', '', '😀'],
  );
  await assert.rejects(queue.result(await queue.add('4')), { state: 'dead', message: /lone surrogate/ });
});

test('the advice for a missing setting and a missing topic leads to a working queue', async () => {
  await admin.queues.create('bare', { keepResultsMs: 600_000, attempts: 1 });
  const queue = client.queue('bare');
  const errors = [];
  await using _worker = queue.work((job) => void job.write('unawaited'), { onError: ({ code }) => errors.push(code) });
  const run = async () => await queue.result(await queue.add('question'));
  await assert.rejects(run(), /admin\.queues\.configure\('bare', \{ streamTopic \}\)/);
  await admin.queues.configure('bare', { streamTopic: 'Later' });
  assert.equal((await admin.queues.describe('bare')).settings.streamTopic, 'Later');
  await assert.rejects(run(), /cannot write to Later, .*admin\.createTopic/);
  await admin.createTopic('Later');
  await run();
  assert.deepEqual(errors, ['INVALID_CONFIG', 'TOPIC_NOT_FOUND']);
  await admin.queues.configure('bare', { streamTopic: false });
  assert.equal('streamTopic' in (await admin.queues.describe('bare')).settings, false);
});

test('a stream topic that cannot work is refused', async () => {
  await admin.queues.create('picky');
  await admin.queues.create('other');
  await admin.createTopic('table', { config: { 'cleanup.policy': 'compact' } });
  for (const [streamTopic, message] of [
    ['picky', /is a queue/],
    ['other', /is a queue/],
    ['table', /is compacted/],
    ['__queues~state', /is an internal topic/],
    ['no spaces', /not a valid topic name/],
  ])
    await assert.rejects(admin.queues.configure('picky', { streamTopic }), { code: 'INVALID_CONFIG', message });
  await assert.rejects(admin.queues.create('itself', { streamTopic: 'itself' }), /is a queue/);
});

test('a cancelled job cannot write', async () => {
  const { queue, read } = await create('cancelled');
  const end = Promise.withResolvers();
  let job: { signal: AbortSignal; write(chunk: string): Promise<void> } | undefined;
  const handler = async (running) => {
    await running.write('before');
    job = running;
    await end.promise;
  };
  await using _worker = queue.work(handler, { concurrency: 2, ...quiet });
  const receipt = await queue.add('question');
  await waitFor('the job', () => job !== undefined);
  await queue.cancel(receipt);
  await waitFor('the abort', () => job.signal.aborted);
  await assert.rejects(job.write('after'), { code: 'CANCELLED' });
  end.resolve();
  assert.equal((await read()).length, 2);
});

test('a handler can write while its client closes', async () => {
  const { queue, read } = await create('closing');
  const own = await connect({ url: fleet.url });
  const end = Promise.withResolvers();
  const worker = own.queue('closing').work(({ write }) => end.promise.then(() => void write('last')));
  const started = new Promise((resolve) => worker.on('active', resolve));
  const receipt = await queue.add('question');
  await started;
  const closed = own.close();
  await waitFor('the start marker', async () => (await read()).length === 1);
  end.resolve();
  await closed;
  await queue.result(receipt);
  assert.equal((await read())[1][2], 'last');
});

test('the error for a large progress points to job.write', async () => {
  const { queue } = await create('progress');
  const warning = Promise.withResolvers();
  await using _worker = queue.work((job) => job.updateProgress('x'.repeat(5_000)), { onError: warning.resolve });
  await queue.add('question');
  assert.match((await warning.promise).message, /job\.write\(\)/);
});
