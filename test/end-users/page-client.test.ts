/** The page's client on a secured cluster: sending, jobs, tokens, the connection state and proxies. live-page.test.ts has its views. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { connect as connectBackend } from '@fleetmq/client/node';
import { codec, connect, DomainError } from '@fleetmq/client/page';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { ambientPorts } from '../../packages/client/src/rpc/ports.ts';
import { ownKeys } from './testing/pages.ts';

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const topics = { chat: { config: { 'max.message.bytes': '64KiB' } }, output: {} };
const fleet = opened.use(await startFleet({ secure: true, brokers: 1, controllers: 1, topics }));
setDefaultCACertificates([fleet.security.ca]);
const { client: backend, url } = fleet;
const json = { value: codec.json() };
await backend.admin.queues.create('answers', { streamTopic: 'output', keepResultsMs: 600_000, attempts: 1 });

const tokenOf = async (subject, options = {}) =>
  (await backend.createToken({ subject, scope: ownKeys(subject), ...options })).token;
const pageOf = async (subject, options = {}) =>
  opened.use(await connect({ url, auth: { token: () => tokenOf(subject) }, ...options }));
const stored = async (key) =>
  (await backend.history({ topic: 'chat', onlyKeys: [key], limit: 1_000, ...json })).records.map(({ value }) => value);

function viewOf(page, key) {
  const view = page.view({ topic: 'chat', onlyKeys: [key], ...json });
  view.subscribe(() => undefined);
  const shown = () => `${view.snapshot().status} ${view.snapshot().records.map(({ value }) => value)}`;
  return {
    view,
    shows: (values) =>
      waitFor(
        () => `${values} in ${shown()}, ${view.snapshot().error}`,
        () => shown() === `ready ${values}`,
      ),
  };
}

test('messages stay in order and are stored once through lost responses, and a bad one fails alone', async () => {
  let calls = 0;
  async function lossy(address, init) {
    const response = await fetch(address, init);
    if (address.endsWith('/Publish') && ++calls % 3 === 1) return new Response('<html>Bad Gateway', { status: 502 });
    return response;
  }
  const producer = (await pageOf('ann', { fetch: lossy })).producer(json);
  const values = Array.from({ length: 200 }, (_, index) => index);
  const receipts = await Promise.all(values.map((value) => producer.send('chat', value, { key: 'ann/order' })));
  assert.deepEqual(await stored('ann/order'), values);
  assert.ok(calls < 10 && receipts[0].timestampMs > 0, `${calls} calls`);

  const sends = [{}, { headers: { 'fleetmq-subject': 'bob' } }, {}, { key: 'bob/x' }].map((options, value) =>
    producer.send('chat', value, { key: 'ann/bad', ...options }),
  );
  const results = await Promise.allSettled([
    producer.send('chat', 'first', { key: 'ann/bad' }),
    ...sends,
    producer.send('chat', 'x'.repeat(70_000), { key: 'ann/bad' }),
  ]);
  assert.deepEqual(
    results.map(({ reason }) => reason?.code),
    [undefined, undefined, 'INVALID_REQUEST', undefined, 'UNAUTHORIZED', 'RECORD_TOO_LARGE'],
  );
  assert.deepEqual(await stored('ann/bad'), [0, 2, 'first']);
});

test('a view opens with one Watch, after at most one WhoAmI', async (t) => {
  // On a busy machine, the client's timers for a stream that is a second late would add calls.
  const start = ambientPorts.timers.after.bind(ambientPorts.timers);
  t.mock.method(ambientPorts.timers, 'after', (delayMs, run) => start(delayMs > 500 ? 600_000 : delayMs, run));
  await backend.producer(json).send('chat', 1, { key: 'ida/open' });
  const token = await tokenOf('ida');
  for (const [options, onlyKeys, expected] of [
    [{ auth: { token }, ping: false }, ['ida/open'], 'Watch'],
    [{ auth: { token } }, { prefix: 'ida/' }, 'WhoAmI Watch'],
    [{}, ['ida/open', 'ida/empty'], 'WhoAmI Watch'],
    [{ ping: false }, ['ida/open'], 'WhoAmI Watch'],
    [{ auth: { token } }, ['ida/open', 'ida/empty'], 'WhoAmI History Watch'],
  ]) {
    const calls = [];
    function counting(address, init) {
      calls.push(address.split('/').at(-1));
      return fetch(address, init);
    }
    await using page = await pageOf('ida', { ...options, fetch: counting });
    const view = page.view({ topic: 'chat', onlyKeys, limit: 1, ...json });
    view.subscribe(() => undefined);
    assert.equal((await view.load()).records.length, 1);
    const { offset } = await backend.producer(json).send('chat', 2, { key: 'ida/open' });
    await waitFor('the live record', () => view.snapshot().records[0].offset === offset);
    assert.deepEqual([calls.join(' '), view.snapshot().hasOlder], [expected, true]);
  }
});

test('a view whose memberships deny one of its keys names that key as soon as it is ready', async () => {
  await backend.admin.topics.create('members', { config: { 'cleanup.policy': 'compact' }, ifNotExists: true });
  await backend.producer().send('members', '{}', { key: 'ivy/hall' });
  const scope = [{ operation: 'READ', resourceType: 'key', resourceName: 'chat', keysFrom: 'members' }];
  const page = await pageOf('ivy', { auth: { token: () => tokenOf('ivy', { scope }) } });
  const { deniedKeys } = await page.view({ topic: 'chat', onlyKeys: ['hall', 'secret'] }).load();
  assert.deepEqual(deniedKeys, ['secret']);
});

test('a view reports an outage while it loads, and loads without a stream', async () => {
  await backend.producer(json).send('chat', 1, { key: 'jan/room' });
  let blocked = /./;
  const failing = (address, init) =>
    blocked.test(address) ? Promise.reject(new TypeError('down')) : fetch(address, init);
  const auth = { token: await tokenOf('jan') };
  const { view, shows } = viewOf(
    await pageOf('jan', { auth, ping: false, timeoutMs: 1_000, fetch: failing }),
    'jan/room',
  );
  await assert.rejects(view.load(), ({ code }) => ['NOT_AVAILABLE', 'TIMEOUT'].includes(code));
  blocked = /Watch$/;
  await shows([1]);
  await backend.producer(json).send('chat', 2, { key: 'jan/room' });
  blocked = /History$/;
  await shows([1, 2]);
});

test('a call whose last attempt times out reports why the earlier ones failed', async () => {
  let calls = 0;
  const failThenHang = () =>
    ++calls === 1 ? Promise.reject(new TypeError('untrusted')) : new Promise(() => undefined);
  await assert.rejects(connect({ url, fetch: failThenHang, timeoutMs: 1_000 }), {
    code: 'NOT_AVAILABLE',
    message: /untrusted.*its certificate/,
  });
});

test('a replay costs under 10 bytes for each token of 5, and chunks need not be text', async () => {
  const answers = { words: Array(1_000).fill('word '), bytes: ['', Uint8Array.of(255), 'a'] };
  await using _worker = backend.queue('answers').work((job) => void answers[job.id].map(job.write));
  let bytes = 0;
  async function counting(address, init) {
    const response = await fetch(address, init);
    const transform = (piece, output) => {
      bytes += piece.length;
      output.enqueue(piece);
    };
    return new Response(response.body.pipeThrough(new TransformStream({ transform })), response);
  }
  const queue = (await pageOf('kit', { fetch: counting })).queue('answers', { chunk: codec.bytes });
  for (const [jobId, written] of Object.entries(answers)) {
    await queue.result(await queue.add('question', { key: 'kit/1', jobId }));
    bytes = 0;
    const events = await Array.fromAsync(queue.stream(jobId));
    assert.deepEqual(
      events.slice(0, -1).map(({ chunk }) => Buffer.from(chunk)),
      written.map((chunk) => Buffer.from(chunk)),
    );
    assert.ok(bytes < 10 * answers.words.length, `${bytes} bytes`);
  }
});

test('a value arrives byte for byte, whether or not it is text', async () => {
  const values = ['', 'efbbbf', 'efbbbf61', '00', 'ff', 'eda080', 'f09f9880', 'e280a80d0a225c'];
  const send = () =>
    backend.producer().send(values.map((hex) => ({ topic: 'chat', key: 'ann/bytes', value: Buffer.from(hex, 'hex') })));
  await send();
  const view = (await pageOf('ann')).view({ topic: 'chat', onlyKeys: ['ann/bytes'] });
  view.subscribe(() => undefined);
  await view.load();
  await send();
  await waitFor('the live records', () => view.snapshot().records.length === 2 * values.length);
  assert.deepEqual(
    view.snapshot().records.map(({ value }) => Buffer.from(value).toString('hex')),
    [...values, ...values],
  );
});

test('a mistaken option or token is refused with its cause', async () => {
  await assert.rejects(connect({ url: 'mq:7600' }), /expected an http/);
  await assert.rejects(connect({ url, timeout: 1 }), /timeoutMs/);
  await assert.rejects(connect({ url: 'http://mq.invalid', auth: { token: 'secret' } }), /without TLS/);
  await assert.rejects(connect({ url, auth: 'secret' }), ({ message }) => !message.includes('secret'));
  for (const auth of [undefined, { token: 'wrong' }, { token: () => 'wrong' }, { token: () => ({}) }])
    await assert.rejects(connect({ url, auth }), { code: 'UNAUTHENTICATED' });
  await assert.rejects(connect({ url: `${url}/wrong`, timeoutMs: 300 }), {
    code: 'NOT_AVAILABLE',
    message: /HTTP 404/,
  });
  const page = await pageOf('ann');
  await assert.rejects(page.producer().send('chat', 'v', { partition: 1 }), /does not accept "partition"/);
  await assert.rejects(page.producer().send('chat', { a: 1 }, { key: 'ann/x' }), /codec.json/);
  await page.close();
  await assert.rejects(page.producer().send('chat', 'v', { key: 'ann/x' }), {
    code: 'CANCELLED',
    outcomeUnknown: false,
  });
});

test('the token is renewed when it expires, is revoked or lacks a new grant', async () => {
  let scope = ownKeys('bea');
  let failure: Error | undefined;
  const token = () => (failure ? Promise.reject(failure) : tokenOf('bea', { scope, lifetimeMs: 60_000 }));
  const page = await pageOf('bea', { auth: { token } });
  const send = (value, key = 'bea/room') => page.producer(json).send('chat', value, { key });
  const { view, shows } = viewOf(page, 'bea/room');
  await shows([]);
  fleet.clock.advance(61_000);
  await send(1);
  await shows([1]);

  failure = new Error('HTTP 502');
  await backend.revokeTokens({ subject: 'bea' });
  await waitFor('the state', () => page.connectionState === 'reconnecting');
  const sent = send(2);
  failure = undefined;
  await Promise.all([sent, shows([1, 2])]);
  assert.equal(page.connectionState, 'connected');

  scope = [...scope, ...ownKeys('team')];
  await send(3, 'team/room');
  failure = new DomainError('UNAUTHENTICATED', 'please log in');
  await backend.revokeTokens({ subject: 'bea' });
  await waitFor('the end', () => view.snapshot().error?.message === 'please log in');
});

test("a page neither writes nor reads with another user's token", async () => {
  let subject = 'cy';
  const scope = ownKeys('shared');
  const token = () => tokenOf(subject, { scope });
  const pages = [await pageOf('cy', { auth: { token } }), await pageOf('cy', { auth: { token, onlySubject: 'cy' } })];
  subject = 'dan';
  await backend.revokeTokens({ subject: 'cy' });
  await waitFor('the revocation', () =>
    pages[1]
      .producer()
      .send('chat', 'x', { key: 'shared/probe' })
      .then(
        () => false,
        () => true,
      ),
  );
  for (const page of pages) {
    for (const text of ['pending', 'later'])
      await assert.rejects(page.producer(json).send('chat', text, { key: 'shared/x' }), /another user than cy/);
    await assert.rejects(page.view({ topic: 'chat', onlyKeys: ['shared/x'] }).load(), /another user than cy/);
  }
  assert.deepEqual(await stored('shared/x'), []);
});

test("a page reads its job's progress, stream and result, also after a reload, and no other user can", async () => {
  const steps = [Promise.withResolvers(), Promise.withResolvers()];
  await using _worker = backend.queue('answers', json).work(async (job) => {
    if (job.value === 'bad') throw new Error('no model');
    await Promise.all([job.updateProgress(40), job.write('\ufeffone ')]);
    await Promise.all(steps.map(({ promise }) => promise));
    void job.write('two 😀');
    return { words: 2 };
  });
  const queue = (await pageOf('eve')).queue('answers', json);
  const job = await queue.add('question', { key: 'eve/1', jobId: 'turn-1' });
  const result = queue.result(job, { onProgress: (progress) => progress === 40 && steps[0].resolve() });
  await assert.rejects(queue.result(job, { timeoutMs: 20 }), { code: 'TIMEOUT' });
  for await (const { chunk } of queue.stream(job)) if (chunk) break;

  const other = (await pageOf('mal')).queue('answers', json);
  const isHidden = ({ code, state }) => code === 'UNAUTHORIZED' || state === 'unknown';
  for (const ref of [job, 'turn-1']) await assert.rejects(other.stream(ref).next(), isHidden);
  const events = [];
  for await (const event of (await pageOf('eve')).queue('answers').stream('turn-1'))
    steps[1].resolve(events.push(event));
  const chunks = ['\ufeffone ', 'two 😀'].map((chunk) => ({ type: 'chunk', chunk }));
  assert.deepEqual(events, [...chunks, { type: 'result', result: { words: 2 } }]);
  assert.deepEqual(await result, { words: 2 });
  await assert.rejects(other.stream(job).next(), isHidden);
  await assert.rejects(queue.result(await queue.add('bad', { key: 'eve/1' })), { name: 'JobError', state: 'dead' });
});

test('a page stops its own answer, and no other page can', async () => {
  const aborted = Promise.withResolvers();
  await using _worker = backend.queue('answers', json).work(
    async (job) => {
      await job.write('one');
      if (job.value === 'short') return;
      job.signal.addEventListener('abort', aborted.resolve);
      await aborted.promise;
    },
    { concurrency: 2 },
  );
  const queue = (await pageOf('gus')).queue('answers', json);
  const job = await queue.add('long', { key: 'gus/1', jobId: 'turn-2' });
  const events = queue.stream(job);
  assert.equal((await events.next()).value.chunk, 'one');
  assert.equal(await (await pageOf('mal')).queue('answers').cancel(job), false);
  assert.deepEqual([await queue.cancel('turn-2'), await queue.cancel(job)], [true, true]);
  await aborted.promise;
  await assert.rejects(events.next(), { name: 'JobError', state: 'cancelled' });
  const short = await queue.add('short', { key: 'gus/2' });
  await queue.result(short);
  assert.deepEqual([await queue.cancel(short), await queue.cancel('never')], [false, false]);

  await backend.admin.topics.create('members', { config: { 'cleanup.policy': 'compact' }, ifNotExists: true });
  const scope = [{ operation: 'ALL', resourceType: 'key', resourceName: 'answers', keysFrom: 'members' }];
  const member = await pageOf('gus', { auth: { token: await tokenOf('gus', { scope }) } });
  await assert.rejects(member.queue('answers').stream(job).next(), /keysFrom allows only adding jobs/);
});

test('a reader that is far behind loses no chunk, and does not hold up the other feeds', async () => {
  const page = await pageOf('fay');
  const isWritten = Promise.withResolvers();
  await using _worker = backend.queue('answers').work(async (job) => {
    for (let index = 0; index < 400; index++) await job.write(`${index} `);
    isWritten.resolve();
  });
  const queue = page.queue('answers');
  const events = queue.stream(await queue.add('question', { key: 'fay/1' }));
  const first = await events.next();
  await isWritten.promise;
  await page.producer(json).send('chat', 1, { key: 'fay/room' });
  await viewOf(page, 'fay/room').shows([1]);
  const text = [first.value, ...(await Array.fromAsync(events))].map(({ chunk = '' }) => chunk).join('');
  assert.equal(text, Array.from({ length: 400 }, (_, index) => `${index} `).join(''));
});

test("a page's first streams finish before its last feed begins, so new feeds cannot keep restarting them all", async () => {
  await backend.admin.queues.create('busy', { streamTopic: 'output', keepResultsMs: 600_000 });
  await using _worker = backend.queue('busy', json).work((job) => job.write('done'), { concurrency: 50 });
  const queue = (await pageOf('joy')).queue('busy', json);
  const jobs = await Promise.all(Array.from({ length: 300 }, (_, n) => queue.add(n, { key: `joy/${n}` })));
  await Promise.all(jobs.map((job) => queue.result(job)));

  let finishedCount = 0;
  const streams = jobs.map((job) => Array.fromAsync(queue.stream(job)).then(() => finishedCount++));
  // A result takes the gateway one call to a broker, and a stream takes several.
  const finishedEarlier = await queue.result(jobs[0]).then(() => finishedCount);
  await Promise.all(streams);
  assert.ok(finishedEarlier > 150, `${finishedEarlier} streams had finished`);
});

test('a page polls behind a proxy that buffers, and reports an outage', async () => {
  let isDown = false;
  async function buffering(address, init) {
    const response = await fetch(address, init);
    const body = await response.arrayBuffer();
    if (isDown) throw new TypeError('Failed to fetch');
    return new Response(body, response);
  }
  const page = await pageOf('gil', { fetch: buffering });
  const states = [];
  page.on('connection', (state) => states.push(state));
  const { shows } = viewOf(page, 'gil/room');
  const send = (value) => page.producer(json).send('chat', value, { key: 'gil/room' });
  await shows([]);
  await send(1);
  await shows([1]);
  isDown = true;
  const sent = send(2);
  await waitFor('the outage', () => states.length > 0);
  isDown = false;
  await Promise.all([sent, shows([1, 2])]);
  await page.close();
  assert.deepEqual(states, ['reconnecting', 'connected', 'closed']);
});

test('a permission that is withdrawn ends only the feeds that need it', async () => {
  await backend.admin.topics.create('other');
  const password = 'a password of sufficient length';
  await backend.admin.users.set('app', password);
  const acls = ['chat', 'other'].map((resourceName) => ({
    principal: 'User:app',
    operation: 'READ',
    resourceType: 'topic',
    resourceName,
  }));
  await backend.admin.acls.create([
    ...acls,
    { principal: 'User:app', operation: 'CREATE', resourceType: 'token', resourceName: 'app' },
  ]);
  await using app = await connectBackend({ url, tls: { ca: fleet.security.ca }, auth: { username: 'app', password } });
  const { token } = await app.createToken({ subject: 'hal', scope: ownKeys('hal') });
  const page = await pageOf('hal', { auth: { token } });
  const { shows } = viewOf(page, 'hal/room');
  const lost = page.view({ topic: 'other', onlyKeys: ['hal/room'] });
  lost.subscribe(() => undefined);
  await Promise.all([lost.load(), shows([])]);
  await backend.admin.acls.delete(acls[1]);
  await waitFor('the denial', () => lost.snapshot().error?.code === 'UNAUTHORIZED');
  await backend.producer(json).send('chat', 1, { key: 'hal/room' });
  await shows([1]);
});
