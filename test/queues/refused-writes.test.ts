/** How a handler learns that a `job.write` was refused, and what becomes of its attempt. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { PostponeError } from '@fleetmq/client/node';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { admin } = client;
await admin.topics.create('output', { config: { 'max.message.bytes': '1024' } });
const quiet = { onError() {} };
const tooLarge = 'x'.repeat(5_000);

async function create(name, options = {}) {
  await admin.queues.create(name, { streamTopic: 'output', keepResultsMs: 600_000, backoffMs: 1, ...options });
  return client.queue(name);
}

const aborted = (signal) => signal.aborted || once(signal, 'abort');
/** A call that ends only when its signal aborts. */
const longCall = (signal) => sleep(3_600_000, undefined, { signal });

for (const [name, options, chunk, code] of [
  ['unset', { streamTopic: false }, 'token', 'INVALID_CONFIG'],
  ['missing', { streamTopic: 'absent' }, 'token', 'TOPIC_NOT_FOUND'],
  ['large', {}, tooLarge, 'RECORD_TOO_LARGE'],
  ['invalid', {}, {}, 'INVALID_REQUEST'],
]) {
  test(`a refused write (${name}) aborts the signal, and each attempt fails with its error`, async () => {
    const queue = await create(name, options);
    const failures = [];
    const handler = async ({ write, signal }) => {
      void write(chunk);
      await longCall(signal);
    };
    await using worker = queue.work(handler, quiet);
    worker.on('failed', (job, error) => failures.push([job.attempt, error.code, error === job.signal.reason]));
    const dead = new Promise((resolve) => worker.on('dead', resolve));
    await queue.add('question');
    await dead;
    assert.deepEqual(
      failures,
      [1, 2, 3].map((attempt) => [attempt, code, true]),
    );
  });
}

/** How a handler ends after the abort, and the error that its job then has. */
const endings = {
  returns: [() => 'half an answer', /: cannot write to output, /],
  rethrows: [(signal) => signal.throwIfAborted(), /: cannot write to output, (?!.*job\.signal)/],
  throws: [
    () => Promise.reject(new Error('Request was aborted')),
    /Request was aborted \(job\.signal had aborted: cannot write to output, /,
  ],
};

for (const [name, [end, message]] of Object.entries(endings)) {
  test(`the job of a prefix worker's handler that ${name} after the abort is dead, and names the write`, async () => {
    const queue = await create(name, { attempts: 1 });
    const handler = async ({ write, signal }) => {
      void write(tooLarge);
      await aborted(signal);
      return await end(signal);
    };
    await using _worker = client.work({ queuePrefix: name }, handler, quiet);
    await assert.rejects(queue.result(await queue.add('question')), { state: 'dead', message });
  });
}

test('a handler that has not noticed the abort keeps its own error', async () => {
  const queue = await create('own', { attempts: 1 });
  await using _worker = queue.work(({ write }) => write(tooLarge).catch(() => Promise.reject('mine')), quiet);
  await assert.rejects(queue.result(await queue.add('question')), { state: 'dead', message: /mine$/ });
});

test('a handler can still postpone its job after a refused write', async () => {
  const queue = await create('postponed', { attempts: 1 });
  let runs = 0;
  const handler = async ({ write, signal }) => {
    if (++runs > 1) return 'done';
    void write(tooLarge);
    await aborted(signal);
    throw new PostponeError('later', { delayMs: 3_600_000 });
  };
  await using worker = queue.work(handler, quiet);
  const started = new Promise((resolve) => worker.on('active', resolve));
  const receipt = await queue.add('question');
  await started;
  await worker.close();
  assert.equal((await queue.job(receipt)).state, 'delayed');
});

test('a chunk that cannot be encoded aborts the signal before write returns', async () => {
  const queue = await create('at-once', { attempts: 1 });
  let isAborted = false;
  const handler = ({ write, signal }) => {
    void write(null);
    isAborted = signal.aborted;
  };
  await using _worker = queue.work(handler, quiet);
  await assert.rejects(queue.result(await queue.add('question')), { state: 'dead', message: /it is null/ });
  assert.equal(isAborted, true);
});
