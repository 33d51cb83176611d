/** One worker for all queues with a prefix, on real processes. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { codec, connect, PostponeError } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { numbered } from './testing/start-queue.ts';

const fleet = await startTestFleet({ controllers: 1, brokers: 1, inMemory: true });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { queues } = client.admin;
const value = codec.json();
const queueOf = (name) => client.queue(name, { value });
const has = (name, counts) =>
  waitFor(`${name} to have ${JSON.stringify(counts)}`, async () => {
    const actual = await queues.describe(name);
    return Object.entries(counts).every(([state, count]) => actual[state] === count);
  });

/** A worker whose handlers run until the test finishes them, or their signal aborts. */
function startGated(t, queuePrefix, concurrency, from = client) {
  const [runs, errors] = [[], []];
  const handler = (job) =>
    new Promise((finish, fail) => {
      runs.push({ job, finish, fail });
      job.signal.addEventListener('abort', finish);
    });
  const options = { concurrency, signal: t.signal, onError: (error) => errors.push(error) };
  const worker = from.work({ queuePrefix, value }, handler, options);
  return { worker, runs, errors, started: (count) => waitFor(`${count} runs`, () => runs.length >= count) };
}

test('a backlog gives the next slot to a new queue, and nothing is leased that cannot start', async (t) => {
  await client.admin.topics.create('fair.topic');
  await client.producer().send('fair.topic', 'not a job');
  for (const name of ['fair.busy', 'unfair']) {
    await queues.create(name);
    await queueOf(name).addMany(numbered(500));
  }
  const { worker, runs, errors, started } = startGated(t, 'fair.', 4);
  await started(4);
  await queues.create('fair.new');
  await has('fair.new', { workers: 1 });
  await queueOf('fair.new').add('first');
  await has('fair.new', { waiting: 1, unread: 0, running: 0, workers: 1 });
  await has('fair.busy', { running: 4 });
  runs[0].finish();
  await started(5);
  assert.deepEqual([runs[4].job.queue, runs[4].job.value], ['fair.new', 'first']);

  const completed = [];
  worker.on('completed', (job) => completed.push(job.queue));
  const closed = worker.close();
  for (const { finish } of runs) finish();
  await closed;
  assert.ok(completed.includes('fair.new'));
  assert.deepEqual([runs.length, errors], [5, []]);
  await has('fair.busy', { waiting: 496, running: 0, workers: 0 });
  await has('unfair', { waiting: 500 });
});

test('paused, limited and held queues use no slots, and continue when they may', async (t) => {
  const settings = {
    paused: {},
    rate: { rateLimit: { max: 1, perMs: 3_600_000 } },
    one: { runningLimit: 1 },
    held: {},
  };
  for (const [name, options] of Object.entries(settings)) await queues.create(`limit.${name}`, options);
  await queues.pause('limit.paused');
  const { runs, started } = startGated(t, 'limit.', 3);
  const held = await queueOf('limit.held').add('hold');
  await started(1);
  runs[0].fail(new PostponeError('later', { delayMs: 3_600_000, holdQueue: true }));
  await has('limit.held', { delayed: 1 });
  for (const name of Object.keys(settings)) await queueOf(`limit.${name}`).addMany(numbered(2));
  await started(3);
  await queues.create('limit.free');
  await queueOf('limit.free').add('x');
  await started(4);
  const namesFrom = (index) => runs.slice(index).map(({ job }) => job.queue.slice('limit.'.length));
  assert.deepEqual(namesFrom(1).sort(), ['free', 'one', 'rate']);

  await queues.resume('limit.paused');
  await queues.configure('limit.rate', { rateLimit: false });
  await queues.discard('limit.held', [held]);
  await waitFor('the other jobs', () => {
    for (const { finish } of runs) finish();
    return runs.length === 10;
  });
  assert.deepEqual(namesFrom(4).sort(), ['held', 'held', 'one', 'paused', 'paused', 'rate']);
});

test("a busy worker does not keep a job from an idle one, and a cancellation reaches the job's handler", async (t) => {
  await using own = await connect({ url: fleet.url });
  for (const name of ['two.a', 'two.b']) await queues.create(name);
  const busy = startGated(t, 'two.', 1);
  const blocker = await queueOf('two.a').add('x');
  await busy.started(1);
  await has('two.b', { workers: 1 });
  const idle = startGated(t, 'two.', 1, own);
  await has('two.b', { workers: 2 });
  await queueOf('two.b').add('y');
  await idle.started(1);
  idle.runs[0].finish();
  const aborted = once(busy.runs[0].job.signal, 'abort');
  await queueOf('two.a').cancel(blocker);
  await aborted;
  assert.equal(busy.runs[0].job.signal.reason.code, 'CANCELLED');
});

test('a queue can be deleted and created again while its job runs', async (t) => {
  await queues.create('again.a');
  await queueOf('again.a').add('old');
  const { runs, errors, started } = startGated(t, 'again.', 2);
  await started(1);
  await queues.delete('again.a');
  await queues.create('again.a');
  await queueOf('again.a').add('new');
  await started(2);
  await waitFor('the abort', () => runs[0].job.signal.aborted);
  assert.deepEqual([runs[1].job.value, runs[1].job.signal.aborted], ['new', false]);
  runs[1].finish();
  await has('again.a', { waiting: 0, running: 0 });
  assert.deepEqual([runs.length, errors.filter(({ name }) => name !== 'LeaseLostError')], [2, []]);
});

test("over HTTP/1.1, jobs write to their queue's stream topic and return results", async () => {
  await using web = await connectWeb({ url: fleet.url });
  const names = ['out.a', 'out.b'];
  for (const name of names) {
    await client.admin.topics.create(`${name}.stream`);
    await queues.create(name, { streamTopic: `${name}.stream`, keepResultsMs: 60_000 });
  }
  web.work({ queuePrefix: 'out.', value }, (job) => job.write(job.queue).then(() => job.value + 1));
  for (const name of names) {
    const events = await Array.fromAsync(queueOf(name).stream(await queueOf(name).add(1)));
    assert.partialDeepStrictEqual(events, [{ chunk: name }, { result: 2 }]);
  }
});

test('invalid arguments are refused', () => {
  const handler = () => undefined;
  for (const [args, message] of [
    [[{ queuePrefix: '' }, handler], /queuePrefix .* is "", expected the start of a queue's name/],
    [[{ queuePrefix: 'a.*' }, handler], /without wildcards/],
    [['a.', handler], /queuePrefix in the first argument of work\(\) is undefined/],
    [[undefined, handler], /queuePrefix/],
    [[{ queuePrefix: 'a.', concurrency: 2 }, handler], /pass it in the third argument/],
    [[{ queuePrefix: 'a.', value: JSON }, handler], /value is .*, expected a codec/],
    [[{ queuePrefix: 'a.' }], /handler is undefined/],
    [[{ queuePrefix: 'a.' }, handler, { prefetch: 1 }], /does not accept prefetch/],
    [[{ queuePrefix: 'a.' }, handler, { limiter: {} }], /pass rateLimit to admin.queues.create/],
  ])
    assert.throws(() => client.work(...args), { message });
});
