/** Watch, History and GetJob with generated gRPC-Web stubs, and Watch as server-sent events. */
import assert from 'node:assert/strict';
import { connect as connectHttp2 } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { Code, createClient } from '@connectrpc/connect';
import { encodeEnvelope } from '@connectrpc/connect/protocol';
import { createGrpcWebTransport } from '@connectrpc/connect-web';
import { PostponeError } from '@fleetmq/client/node';
import { JobState, MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { startFleet } from '@fleetmq/testkit';
import { stopClock } from './testing/stop-clock.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { admin } = client;
const stub = createClient(MessageService, createGrpcWebTransport({ baseUrl: fleet.url }));
const producer = client.producer();
const textsOf = (updates) => updates.flatMap(({ messages }) => messages.map(({ text }) => text));
const wait = (seconds) => ({ seconds: BigInt(seconds) });

/** `until` returns the updates up to the one with which they meet the condition. */
function watch(feeds, options = {}, caller = stub) {
  const ending = new AbortController();
  const updates = (async function* () {
    for await (const response of caller.watch({ feeds, asText: true, ...options }, { signal: ending.signal }))
      yield* response.updates;
  })();
  async function until(isEnough) {
    const seen = [];
    while (seen.length === 0 || !isEnough(seen)) {
      const { value, done } = await updates.next();
      assert.ok(!done, `the stream has ended after ${textsOf(seen)}`);
      seen.push(value);
    }
    return seen;
  }
  return {
    until,
    next: async () => (await until(() => true))[0],
    texts: async (count) => textsOf(await until((seen) => textsOf(seen).length >= count)),
    rest: () => Array.fromAsync(updates),
    [Symbol.dispose]: () => ending.abort(),
  };
}

async function send(topic, key, ...texts) {
  for (const text of texts) {
    fleet.clock.advance(5);
    await producer.send(topic, text, { key });
  }
}

test('a feed starts with the last messages, follows new ones, and resumes from its cursor', async () => {
  await admin.topics.create('chat', { partitions: 3, config: { erasable: true } });
  await send('chat', 'a', 'a1', 'a2');
  await send('chat', 'other', 'hidden');
  await send('chat', 'ü', 'b1');
  const feed = { topic: 'chat', keys: ['a', 'ü'] };
  using first = watch([{ ...feed, last: 2 }]);
  const start = await first.next();
  assert.deepEqual(textsOf([start]), ['a2', 'b1']);
  const older = await stub.history({ ...feed, before: start.older, asText: true });
  assert.deepEqual([textsOf([older]), older.older], [['a1'], '']);
  await send('chat', 'a', 'a3');
  const { cursor, messages } = (await first.until((seen) => textsOf(seen).length > 0)).at(-1);

  const [{ partition, offset }] = messages;
  await admin.erase('chat', { key: 'a', partition, offset: Number(offset) });
  await send('chat', 'a', 'a4');
  using second = watch([{ ...feed, cursor }]);
  const resumed = await second.until((seen) => textsOf(seen).length > 0);
  assert.deepEqual(textsOf(resumed), ['a4']);
  assert.partialDeepStrictEqual(
    resumed.flatMap(({ erasures }) => erasures),
    [{ key: 'a', partition, fromOffset: offset, toOffset: offset + 1n }],
  );
});

test('a feed of a whole topic has messages without keys, and those of new partitions', async () => {
  await admin.topics.create('news', { partitions: 1 });
  await send('news', undefined, 'old', 'recent');
  using stream = watch([{ topic: 'news', allKeys: true, last: 1 }]);
  assert.deepEqual(await stream.texts(1), ['recent']);
  await admin.topics.addPartitions('news', 2);
  await client.producer().send('news', 'elsewhere', { partition: 1 });
  assert.deepEqual(await stream.texts(1), ['elsewhere']);
});

test('a feed of a whole topic resumes from a cursor whose messages the gateway has not cached', async () => {
  await admin.topics.create('cold', { partitions: 1, config: { erasable: true } });
  const feed = { topic: 'cold', allKeys: true };
  const { newer } = await stub.history({ topic: 'cold' });
  await send('cold', undefined, 'first');
  await send('cold', 'gone', 'erased');
  const texts = Array.from({ length: 3_000 }, (_, index) => `${index}`);
  await producer.send(texts.map((value) => ({ topic: 'cold', key: value, value })));
  await admin.erase('cold', { key: 'gone' });
  using stream = watch([{ ...feed, cursor: newer }]);
  assert.deepEqual(await stream.texts(3_001), ['first', ...texts]);
});

test("a feed's failure is the call's status, unless the others are to continue", async () => {
  await admin.topics.create('fails', { partitions: 1 });
  const good = { topic: 'fails', keys: ['k'] };
  using start = watch([good]);
  const { cursor } = await start.next();
  await send('fails', 'k', 'one', 'two');
  await admin.deleteRecords([{ topic: 'fails', partition: 0, beforeOffset: 1 }]);
  const failures = [
    [{ topic: 'missing', keys: ['k'] }, Code.NotFound, 'TOPIC_NOT_FOUND'],
    [{ topic: 'fails' }, Code.InvalidArgument, 'INVALID_REQUEST'],
    [{ ...good, allKeys: true }, Code.InvalidArgument, 'INVALID_REQUEST'],
    [{ ...good, cursor: 'nonsense' }, Code.InvalidArgument, 'INVALID_REQUEST'],
    [{ ...good, cursor: cursor.replace(/\d+$/, '99') }, Code.OutOfRange, 'OFFSET_OUT_OF_RANGE'],
    [{ ...good, last: 10_001 }, Code.InvalidArgument, 'INVALID_REQUEST'],
    [{ topic: 'fails', job: { ref: 'x' } }, Code.InvalidArgument, 'INVALID_REQUEST'],
    [{ topic: 'fails', room: { name: 'r', enter: {} } }, Code.InvalidArgument, 'INVALID_REQUEST'],
  ];
  for (const [feed, code] of failures) await assert.rejects(watch([good, feed]).rest(), { code }, JSON.stringify(feed));
  await assert.rejects(watch([]).rest(), { code: Code.InvalidArgument });

  using stream = watch([...failures.map(([feed]) => feed), { ...good, last: 1 }], { continueOnError: true });
  const errorsOf = (seen) => seen.filter(({ error }) => error).sort((a, b) => a.feed - b.feed);
  const updates = await stream.until((seen) => errorsOf(seen).length === failures.length && textsOf(seen).length > 0);
  assert.deepEqual(
    errorsOf(updates).map(({ error }) => error.code),
    failures.map(([, , name]) => name),
  );
  await send('fails', 'k', 'three');
  assert.deepEqual(await stream.texts(1), ['three']);
  await admin.topics.delete('fails');
  assert.equal((await stream.rest()).at(-1).error.code, 'TOPIC_NOT_FOUND');
});

test('long polls end with their news, and together return every message once', async () => {
  await admin.topics.create('polled', { partitions: 2 });
  const feed = { topic: 'polled', keyPrefixes: ['r'] };
  let { cursor } = (await watch([feed], { wait: wait(30) }).rest()).at(-1);
  const sent = Array.from({ length: 3_000 }, (_, index) => String(index).padEnd(1_000));
  await Promise.all(sent.map((text, index) => producer.send('polled', text, { key: `r${index % 7}` })));
  const received = [];
  let polls = 0;
  for (; received.length < sent.length; polls++) {
    const updates = await watch([{ ...feed, cursor }], { wait: wait(30) }).rest();
    received.push(...textsOf(updates));
    cursor = updates.at(-1)?.cursor ?? cursor;
  }
  assert.deepEqual(received.sort(), sent.sort());
  assert.ok(polls >= 5, `${polls} polls have returned 3 MB`);
});

test('the pages of History have every message once, also per key when they exceed a response', async () => {
  await admin.topics.create('long', { partitions: 3 });
  const keys = Array.from({ length: 300 }, (_, index) => `room-${index}`);
  for (const round of ['old', 'new'])
    await Promise.all(keys.map((key) => producer.send('long', `${key} ${round}`.padEnd(8_000), { key })));
  for (const [request, rounds] of [
    [{ limit: 1_000 }, ['new', 'old']],
    [{ limit: 1, perKey: true }, ['new']],
  ]) {
    const pages = [];
    do pages.push(await stub.history({ topic: 'long', keys, asText: true, before: pages.at(-1)?.older, ...request }));
    while (pages.at(-1).older !== '');
    assert.ok(pages.length > 1);
    assert.deepEqual(
      textsOf(pages)
        .map((text) => text.trim())
        .sort(),
      keys.flatMap((key) => rounds.map((round) => `${key} ${round}`)).sort(),
    );
  }
  const { newer, messages } = await stub.history({ topic: 'long' });
  assert.deepEqual(messages, []);
  await send('long', 'room-1', 'later');
  using stream = watch([{ topic: 'long', keys, cursor: newer }]);
  assert.deepEqual(await stream.texts(1), ['later']);
});

async function createQueue(name, settings = {}) {
  await admin.topics.create(`${name}-output`, { partitions: 3, config: { erasable: true } });
  await admin.queues.create(name, { streamTopic: `${name}-output`, keepResultsMs: 600_000, ...settings });
  return client.queue(name);
}

test("stubs alone write and read a job's stream, and a worker that has lost the job is ignored", async () => {
  await createQueue('plain');
  await stub.publish({ topic: 'plain', messages: [{ text: 'question', jobId: 'q' }] });
  const write = ({ streamTopic, streamKey }, text) =>
    stub.publish({ topic: streamTopic, messages: [{ key: streamKey, text }] });
  const feed = { topic: 'plain', job: { jobId: 'q', chunks: true } };
  const first = await stub.work({ queue: 'plain' });
  await write(first.jobs[0], 'draft');
  using stream = watch([feed]);
  const { cursor } = (await stream.until((seen) => textsOf(seen).length > 0)).at(-1);
  assert.equal((await stub.getJob({ queue: 'plain', jobId: 'q' })).job.state, JobState.RUNNING);

  await stub.work({ queue: 'plain', cursor: first.cursor, released: [first.jobs[0].ref], leave: true });
  const second = await stub.work({ queue: 'plain' });
  const [job] = second.jobs;
  assert.deepEqual([job.attempt, job.run > first.jobs[0].run], [1, true]);
  await write(job, 'final');
  const restarted = await stream.until((seen) => textsOf(seen).length > 0);
  assert.partialDeepStrictEqual(restarted.at(-1), { reset: true, messages: [{ text: 'final' }] });
  await write(first.jobs[0], 'stale');
  await write(job, 'answer');
  const waiting = stub.getJob({ queue: 'plain', ref: job.ref, wait: wait(30), asText: true });
  await stub.work({ queue: 'plain', cursor: second.cursor, results: [{ ref: job.ref, text: 'done' }], leave: true });
  const outcome = { ref: job.ref, state: JobState.COMPLETED, hasResult: true, text: 'done' };
  assert.partialDeepStrictEqual((await waiting).job, outcome);
  const rest = await stream.rest();
  assert.deepEqual(textsOf(rest), ['answer']);
  assert.partialDeepStrictEqual(rest.at(-1).outcome, outcome);

  for (const late of [feed, { ...feed, cursor }]) {
    const updates = await watch([late]).rest();
    assert.deepEqual(
      textsOf(
        updates.slice(
          Math.max(
            0,
            updates.findLastIndex(({ reset }) => reset),
          ),
        ),
      ),
      ['final', 'answer'],
    );
  }
  assert.equal((await stub.getJob({ queue: 'plain', jobId: 'never' })).job.state, JobState.UNKNOWN);
});

test('queue.stream yields a long answer whole, a restart, and the outcome', async () => {
  const queue = await createQueue('answers', { attempts: 1 });
  const tokens = Array.from({ length: 5_000 }, (_, index) => `word${index} `);
  const hasDraft = Promise.withResolvers();
  let runs = 0;
  await using _worker = queue.work(async (job) => {
    if (job.id === 'bad') throw new Error('no model');
    if (runs++ > 0) return void tokens.map(job.write);
    await job.write('draft');
    await hasDraft.promise;
    throw new PostponeError('later', { delayMs: 0 });
  });
  const job = await queue.add('question');
  const events = [];
  for await (const event of queue.stream(job)) hasDraft.resolve(events.push(event));
  const chunks = tokens.map((chunk) => ({ type: 'chunk', chunk }));
  assert.deepEqual(events, [
    { type: 'chunk', chunk: 'draft' },
    { type: 'restart' },
    ...chunks,
    { type: 'result', result: undefined },
  ]);
  await queue.add('question', { jobId: 'bad' });
  await assert.rejects(Array.fromAsync(queue.stream('bad')), { name: 'JobError', state: 'dead', message: /no model/ });
  await assert.rejects(Array.fromAsync(queue.stream('never')), { name: 'JobError', state: 'unknown' });
});

test("a job's first chunk is sent at once, and later ones at most 20 times a second", async (t) => {
  await using own = await startFleet({ controllers: 1, brokers: 1, topics: { output: { partitions: 1 } } });
  await own.client.admin.queues.create('paced', { streamTopic: 'output', keepResultsMs: 600_000 });
  await own.client.queue('paced').add('question', { jobId: 'q' });
  const caller = createClient(MessageService, createGrpcWebTransport({ baseUrl: own.url }));
  const [{ streamKey: key }] = (await caller.work({ queue: 'paced' })).jobs;
  const write = () => caller.publish({ topic: 'output', messages: [{ key, text: 'word ' }] });
  using stream = watch([{ topic: 'paced', job: { jobId: 'q', chunks: true, compact: true } }], {}, caller);
  await stream.next();
  const batchesOf = (updates) => updates.flatMap(({ chunks }) => (chunks ? [chunks.texts] : []));

  using time = stopClock(t, own.clock);
  // The marker that starts a run must not delay its first chunk.
  await caller.publish({ topic: 'output', messages: [{ key, tombstone: true }] });
  await stream.next();
  await write();
  await stream.until((seen) => batchesOf(seen).length > 0);
  const updates = stream.until((seen) => batchesOf(seen).flat().length === 100);
  for (let count = 0; count < 100; count++) {
    await write();
    time.advance(10);
  }
  time[Symbol.dispose]();
  // One more may follow the second that has passed.
  const { length } = batchesOf(await updates);
  assert.ok(length <= 21, `${length} updates`);
});

test('a stream is whole and in order although its key has moved between partitions', async () => {
  const queue = await createQueue('moved');
  await queue.add('question', { jobId: 'q' });
  const { jobs, cursor } = await stub.work({ queue: 'moved' });
  const [{ streamTopic: topic, streamKey: key }] = jobs;
  // The third chunk is written twice, as after a retry without an idempotency key.
  for (const [index, partition] of [
    [1, 2],
    [2, 1],
    [3, 1],
    [3, 0],
    [4, 2],
    [5, 0],
  ])
    await producer.send({ topic, key, partition, value: `${index}`, headers: { 'fleetmq-chunk': `${index}` } });
  await stub.work({ queue: 'moved', cursor, leave: true });
  const feed = { topic: 'moved', job: { jobId: 'q', chunks: true } };
  const updates = await watch([feed]).rest();
  assert.equal(textsOf(updates).join(''), '12345');
  for (const [index, { cursor }] of updates.slice(0, -1).entries()) {
    const rest = await watch([{ ...feed, cursor }]).rest();
    assert.equal(textsOf([...updates.slice(0, index + 1), ...rest]).join(''), '12345');
  }
});

test('a stream that has lost a chunk fails, and a queue without a stream or results says so', async () => {
  const queue = await createQueue('gap');
  await using _worker = queue.work((job) => void ['a', 'b', 'c'].map(job.write));
  const job = await queue.add('question');
  await queue.result(job);
  const [, chunk] = (await watch([{ topic: 'gap', job: { ref: '0:0', chunks: true } }]).rest()).flatMap(
    ({ messages }) => messages,
  );
  await admin.erase('gap-output', { key: chunk.key, partition: chunk.partition, offset: Number(chunk.offset) });
  const ended = watch([{ topic: 'gap-output', keys: [chunk.key], last: 9 }]);
  assert.deepEqual(await ended.texts(1), ['', 'a', 'c']);
  ended[Symbol.dispose]();
  await assert.rejects(Array.fromAsync(queue.stream(job)), { code: 'OFFSET_OUT_OF_RANGE', message: /chunk 2 / });

  await admin.queues.configure('gap', { streamTopic: false });
  await assert.rejects(Array.fromAsync(queue.stream(job)), { code: 'INVALID_CONFIG', message: /streamTopic/ });
  await admin.queues.create('forgetful');
  await assert.rejects(watch([{ topic: 'forgetful', job: { ref: '0:0' } }]).rest(), /keeps no results/);
});

test('a feed follows an ID to the job that replaces it', async () => {
  const queue = await createQueue('replaced');
  await queue.add('first', { jobId: 'one', delayMs: 3_600_000, ifPending: 'replace' });
  using stream = watch([{ topic: 'replaced', job: { jobId: 'one', chunks: true } }]);
  await stream.next();
  await queue.add('second', { jobId: 'one', ifPending: 'replace' });
  await using _worker = queue.work((job) => job.write(job.value));
  const updates = await stream.rest();
  assert.deepEqual([textsOf(updates), updates.at(-1).outcome.state], [['second'], JobState.COMPLETED]);
});

const events = (query, headers = {}) => fetch(`${fleet.url}/fleetmq.v1.MessageService/Watch?${query}`, { headers });

/** Reads server-sent events until one has messages, and closes the stream. */
async function firstMessages(response) {
  assert.equal(response.headers.get('content-type'), 'text/event-stream');
  let text = '';
  for await (const piece of response.body.pipeThrough(new TextDecoderStream())) {
    text += piece;
    for (const [, id, data] of text.matchAll(/^id: (.*)\ndata: (.*)\n\n/gm)) {
      const texts = textsOf([JSON.parse(data)]);
      if (texts.length > 0) return { id, texts };
    }
  }
  assert.fail(`no messages in ${text}`);
}

test('server-sent events resume by Last-Event-ID, and tell a browser when to stop', async () => {
  await admin.topics.create('sse');
  await send('sse', 'a b', 'one', 'two\n\nid: forged');
  const query = 'topic=sse&keys=a+b&last=1';
  const first = await firstMessages(await events(query));
  assert.deepEqual(first.texts, ['two\n\nid: forged']);
  await send('sse', 'a b', 'three', 'four');
  assert.equal((await firstMessages(await events(query, { 'last-event-id': first.id }))).texts[0], 'three');

  for (const [bad, status] of [
    ['topic=missing&keys=a', 404],
    [`${query}&token=secret`, 400],
    ['topic=sse&keys=a&last=-1', 400],
  ])
    assert.equal((await events(bad)).status, status, bad);
  const queue = await createQueue('sse-jobs');
  await using _worker = queue.work((job) => job.write('chunk'));
  await queue.add('question', { jobId: 'j' });
  const text = await (await events('topic=sse-jobs&job_id=j&chunks=true')).text();
  assert.match(text, /"text":"chunk".*id: ended\ndata: [^\n]*JOB_STATE_COMPLETED/s);
  assert.equal((await events('topic=sse-jobs&job_id=j', { 'last-event-id': 'ended' })).status, 204);
});

test("JSON gets the same response from HTTP/2's fast path as from the Connect library over HTTP/1.1", async (t) => {
  await admin.topics.create('json', { partitions: 1 });
  await producer.send('json', 'é😀', { key: 'k' });
  await admin.topics.create('json-large', { partitions: 1 });
  await send('json-large', 'k', 'small', '"messages":[\n'.repeat(1_000), 'é'.repeat(10_000));
  const large = '"feeds":[{"topic":"json-large","keys":["k"],"last":3}],"wait":"1s"';
  const session = connectHttp2(fleet.url);
  t.after(() => session.destroy());
  const path = '/fleetmq.v1.MessageService/Watch';
  const headers = { 'content-type': 'application/connect+json' };
  const requests = [
    ['{"feeds":[{"topic":"json","keys":["k"],"last":1}],"asText":true,"wait":"1s"}', /"text":"é😀"/],
    [`{${large},"asText":true}`, /"text":"small".*"text":"é{10000}"/],
    [`{${large}}`, /"data":"c21hbGw="/],
    ['{"feeds":[{"topic":"missing","allKeys":true}]}', /"code":"not_found"/],
    ['{"feds":[]}', /"code":"invalid_argument".*feds/],
    ['{"feeds":', /"code":"invalid_argument"/],
  ];
  for (const [json, expected] of requests) {
    const body = encodeEnvelope(0, Buffer.from(json));
    const fast = await buffer(session.request({ ':method': 'POST', ':path': path, ...headers }).end(body));
    const library = await buffer((await fetch(fleet.url + path, { method: 'POST', headers, body })).body);
    assert.match(String(fast), expected);
    assert.equal(String(fast), String(library));
  }
});

test('server-sent events take the last ID from the URL, and can have heartbeats that clients report', async () => {
  await admin.topics.create('sse-ids');
  await send('sse-ids', 'k', 'one');
  const { id } = await firstMessages(await events('topic=sse-ids&keys=k&last=1'));
  await send('sse-ids', 'k', 'two');
  const response = await events(`topic=sse-ids&keys=k&last=5&lastEventId=${id}&heartbeats=true`);
  let text = '';
  for await (const piece of response.body) {
    text += Buffer.from(piece);
    if (text.includes('event: heartbeat')) break;
    if (text.includes('two')) fleet.clock.advance(20_000);
  }
  assert.doesNotMatch(text, /"one"/);
  assert.match(text, /id: (h1\S+)\ndata: .*"two".*\n\nid: \1\nevent: heartbeat\ndata: {}\n\n/);
});

test('a browser whose last event has passed the retention gets an error status when it reconnects', async () => {
  await admin.topics.create('sse-expired');
  const { newer } = await stub.history({ topic: 'sse-expired' });
  await send('sse-expired', 'k', 'one', 'two');
  await admin.deleteRecords([{ topic: 'sse-expired', partition: 0, beforeOffset: 1 }]);
  const resume = (id) => events('topic=sse-expired&keys=k', { 'last-event-id': id });
  const [, id] = /id: (\S+)\nevent: failure\n.*OFFSET_OUT_OF_RANGE/s.exec(await (await resume(newer)).text());
  const response = await resume(id);
  assert.deepEqual([response.status, (await response.json()).code], [400, 'OFFSET_OUT_OF_RANGE']);
});

test("the page that a key's visitors share is always what a search finds, through writes, erasures and deletions", async () => {
  const topic = 'shared-page';
  await admin.topics.create(topic, { partitions: 2, config: { erasable: true } });
  const written = [];
  async function write(count, partition) {
    for (let index = 0; index < count; index++) {
      fleet.clock.advance(5);
      written.push(await producer.send(topic, `m${written.length}`, { key: 'k', partition }));
    }
  }
  const erase = ({ partition, offset }) => admin.erase(topic, { key: 'k', partition, offset });
  const changes = [
    () => write(2, 0),
    () => producer.send(topic, 'other', { key: 'other' }),
    () => write(1, 1),
    () => write(2, 0),
    () => erase(written.at(-1)),
    () => write(1, 1),
    () => write(9, 1),
    () => admin.deleteRecords([{ topic, partition: 1, beforeOffset: written.at(-2).offset }]),
    () => admin.topics.addPartitions(topic, 3),
    () => write(1, 2),
    () => admin.erase(topic, { key: 'k' }),
  ];
  for (const [index, change] of changes.entries()) {
    await change();
    // A page of several keys is never shared.
    const pageOf = (...keys) => stub.history({ topic, keys, limit: 4, asText: true });
    assert.deepEqual(await pageOf('k'), await pageOf('k', 'unused'), `after change ${index}`);
  }
});
