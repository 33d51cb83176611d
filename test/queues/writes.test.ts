/** `job.write`, and the records that it leaves in a queue's stream topic. outages.test.ts has the outages. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect, headerText, PostponeError } from '@fleetmq/client/node';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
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
  await admin.topics.create(topic, { config });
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

const erasable = { config: { erasable: 'true' } };
const ofAnn = { anyOf: [{ subject: 'ann' }, { key: 'ann' }, { keyPrefix: 'ann/' }] };
const owners = [{ key: 'ann' }, { key: `ann/${'x'.repeat(2_000)}` }, { headers: { 'fleetmq-subject': 'ann' } }];
const stub = (name, request) => admin.callIdempotent(MessageService.method[name], request, { timeoutMs: 100_000 });
const textsOf = async (read) => (await read()).flatMap(([, , value]) => value ?? []);
const echo = (job) => job.write(job.value);

async function streamHolders(topic, erasedAtMs) {
  const { holders } = await admin.erasureStatus(topic, { erasedAtMs });
  return holders.flatMap(({ kind, description }) => (kind === 'stream' ? [description] : [])).join();
}

/** Runs the next job as a worker of 0.8.0 does, whose chunks do not name the job's key. */
async function runAsOldWorker(queue, outcome = 'results') {
  const { jobs, cursor } = await stub('work', { queue, asText: true });
  const [{ ref, streamTopic, streamKey, text }] = jobs;
  await client.producer().send(streamTopic, text, { key: streamKey });
  await stub('work', { queue, cursor, leave: true, [outcome]: [{ ref, permanent: true }] });
  return streamKey;
}

for (const target of ['queue', 'topic']) {
  test(`erasing in the ${target} finds the chunks of jobs that the queue has forgotten`, async () => {
    const name = `forgotten-${target}`;
    const { queue, topic, read } = await create(name, erasable);
    await admin.queues.configure(name, { keepResultsMs: 0 });
    await using _worker = queue.work(echo);
    for (const owner of owners) await queue.add('of ann', owner);
    await queue.add('of anna', { key: 'anna' });
    await waitFor('the jobs', async () => (await admin.queues.describe(name)).throughput?.completed === 4);
    const erase = (options) => admin.erase(target === 'queue' ? name : topic, { ...ofAnn, ...options });
    const found = ({ count, chunkCount = 0 }) => count + chunkCount;
    assert.equal(found(await erase({ dryRun: true })), 6);
    const result = await erase();
    assert.deepEqual([found(result), result.notErased, await textsOf(read)], [6, [], ['of anna']]);
    assert.ok(result.goneByMs > result.erasedAtMs);
    assert.equal(found(await erase({ dryRun: true })), 0);
  });
}

test("erasing a queue reaches its former stream topics, but not other queues' chunks", async () => {
  const { queue, topic, read } = await create('moved', erasable);
  const later = await create('neighbor', erasable);
  const run = async (each, text) => await each.result(await each.add(text, { key: 'ann' }));
  await using _worker = client.work({ queuePrefix: 'moved' }, echo);
  await using _other = later.queue.work(echo);
  await run(later.queue, 'stays');
  await run(queue, 'first');
  await admin.queues.configure('moved', { streamTopic: later.topic });
  await waitFor('the setting', async () => (await admin.queues.describe('moved')).settings.streamTopic === later.topic);
  await run(queue, 'second');
  await admin.queues.configure('moved', { streamTopic: false });
  const { holders } = await admin.erase('moved', ofAnn);
  assert.deepEqual([await textsOf(read), await textsOf(later.read)], [[], ['stays']]);
  for (const name of [topic, later.topic])
    assert.ok(
      holders.some(({ kind, description }) => kind === 'disk' && description.includes(`Stream topic ${name}:`)),
    );
});

test('a stream topic that is not erasable is a holder, whose advice works', async () => {
  const { queue, topic, read } = await create('fixed');
  await using _worker = queue.work(echo);
  await queue.result(await queue.add('of ann', { key: 'ann' }));
  await admin.erase('fixed', { key: 'ann' });
  assert.match(await streamHolders('fixed'), /Set erasable=true on it, and erase again/);
  await admin.topics.configure(topic, { config: erasable.config });
  await admin.erase('fixed', { key: 'ann' });
  assert.deepEqual([await textsOf(read), await streamHolders('fixed')], [[], '']);
});

test('chunks of 0.8.0 are erased while the queue knows their job, and any others are a holder', async () => {
  const { queue, topic, read } = await create('old', erasable);
  await queue.add('completed', { key: 'ann/1' });
  await runAsOldWorker('old');
  await queue.add('dead', { key: 'ann/2' });
  await runAsOldWorker('old', 'failed');
  await queue.add('of bob', { key: 'bob' });
  const key = await runAsOldWorker('old');
  assert.equal((await admin.erase(topic, ofAnn)).goneByMs, undefined);
  const { chunkCount, erasedAtMs } = await admin.erase('old', ofAnn);
  assert.deepEqual([chunkCount, await textsOf(read)], [2, ['of bob']]);
  const [, keyPrefix] = /key prefix (\S+)\./.exec(await streamHolders('old', erasedAtMs));
  assert.ok(key.startsWith(keyPrefix));
  await admin.erase(topic, { keyPrefix });
  assert.deepEqual([await streamHolders('old', erasedAtMs), await streamHolders(topic, erasedAtMs)], ['', '']);
});

test('Publish gives chunks their owner, and one that arrives after the erasure is a holder', async () => {
  const { queue, topic, read } = await create('late', erasable);
  await queue.addMany(['ann', 'ann/silent'].map((key) => ({ key, value: 'question' })));
  const [{ streamKey: key }, silent] = (await stub('work', { queue: 'late', maxJobs: 2 })).jobs;
  const write = (text) => stub('publish', { topic, idempotencyKey: text, messages: [{ key, text }] });
  assert.deepEqual(await write('early'), await write('early'));
  assert.equal((await admin.erase(topic, { ...ofAnn, dryRun: true })).count, 1);
  const { erasedAtMs } = await admin.erase('late', ofAnn);
  assert.equal(await streamHolders('late', erasedAtMs), '');
  await write('late');
  assert.deepEqual(await textsOf(read), ['late']);
  assert.match(await streamHolders('late', erasedAtMs), /written after their job was erased/);
  await stub('publish', { topic, messages: [{ key: silent.streamKey, text: 'first after the erasure' }] });
  await admin.erase('late', ofAnn);
  assert.deepEqual([await textsOf(read), await streamHolders('late', erasedAtMs)], [[], '']);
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
  await assert.rejects(run(), /cannot write to Later, .*admin\.topics\.create/);
  await admin.topics.create('Later');
  await run();
  assert.deepEqual(errors, ['INVALID_CONFIG', 'TOPIC_NOT_FOUND']);
  await admin.queues.configure('bare', { streamTopic: false });
  assert.equal('streamTopic' in (await admin.queues.describe('bare')).settings, false);
});

test('a stream topic that cannot work is refused', async () => {
  await admin.queues.create('picky');
  await admin.queues.create('other');
  await admin.topics.create('table', { config: { 'cleanup.policy': 'compact' } });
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
