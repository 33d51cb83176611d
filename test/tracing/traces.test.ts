/** The span trees that an OTLP receiver gets from an application and from a cluster of separate processes. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type Client, connect } from '@fleetmq/client/node';
import { openTelemetry } from '@fleetmq/client/tracing';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { context, createTraceState, ROOT_CONTEXT, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { newTab } from '../browser/testing/new-tab.ts';
import { servePage } from '../browser/testing/serve-page.ts';
import { inSpan, startApp } from './testing/app.ts';
import { startOtlpReceiver, treeOf } from './testing/otlp-receiver.ts';

const receiver = await startOtlpReceiver();
const provider = startApp('app', receiver.url, new AsyncLocalStorageContextManager());
const tracing = openTelemetry();
let fleet: TestFleet;
let client: Client;

before(async () => {
  Object.assign(process.env, {
    OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
    OTEL_BSP_SCHEDULE_DELAY: '20',
    OTEL_METRIC_EXPORT_INTERVAL: '500',
    OTEL_RESOURCE_ATTRIBUTES: 'deployment.environment.name=test',
  });
  fleet = await startTestFleet({ controllers: 1, brokers: 1, inMemory: true });
  client = await connect({ url: fleet.url, tracing });
  await createTopic('warm-up');
});

after(async () => {
  await client?.close();
  await fleet?.[Symbol.asyncDispose]();
  await provider.shutdown();
  receiver.close();
});

/** Returns once the broker leads the topic, so that no retry adds spans to a test's trace. */
async function createTopic(topic, config = {}) {
  await fleet.client.admin.topics.create(topic, { partitions: 1, config });
  await readAll(topic);
  return topic;
}

const readAll = (topic) => Array.fromAsync(fleet.client.consumer({ topic, from: 'earliest', until: 'end' }));
const headersOf = (record) =>
  Object.fromEntries(record.headers.map(({ key, value }) => [key, Buffer.from(value).toString()]));

async function assertTree(traceId, lines, parentId = '') {
  const spans = await receiver.trace(traceId, lines.length);
  assert.deepEqual(treeOf(spans, parentId), lines);
  return (service, kind) => spans.find((span) => span.service === service && span.kind === kind);
}

const writeLines = (app, method) => [
  `    ${app} client ProducerService/${method}`,
  `      fleetmq-gateway server ProducerService/${method}`,
  `        fleetmq-broker server ProducerService/${method} [appended, durable, committed]`,
];
const adminLines = (app) => [
  `${app} internal set up`,
  `  ${app} client AdminService/CreateTopic`,
  '    fleetmq-gateway server AdminService/CreateTopic',
  '      fleetmq-controller server AdminService/CreateTopic',
];

/** Returns a producer that has its ID, since it would otherwise request one within its first trace. */
async function readyProducer(options = {}, from = client) {
  const producer = from.producer(options);
  producer.trySend('warm-up', 'first');
  await producer.flush();
  return producer;
}

test('one trace runs from the application through the gateway and the broker to the handler', async () => {
  const [topic, producer] = [await createTopic('orders'), await readyProducer()];
  const traceId = await inSpan('checkout', () => producer.send(topic, 'one coffee', { headers: { shop: 'north' } }));
  const consumer = client.consumer({ topic, group: 'billing', from: 'earliest', until: 'end' });
  await consumer.run({ eachRecord: () => inSpan('charge', () => undefined) });
  const spanOf = await assertTree(traceId, [
    'app internal checkout',
    '  app producer send orders',
    ...writeLines('app', 'ProduceStream'),
    '    app consumer process orders',
    '      app internal charge',
  ]);
  const position = {
    'messaging.destination.name': 'orders',
    'messaging.destination.partition.id': '0',
    'fleetmq.offset': 0,
  };
  const messaging = (operation) => ({
    ...position,
    'messaging.system.name': 'fleetmq',
    'messaging.operation.name': operation,
    'messaging.operation.type': operation,
  });
  const [send, broker] = [spanOf('app', 'producer'), spanOf('fleetmq-broker', 'server')];
  assert.deepEqual(send.attributes, messaging('send'));
  assert.deepEqual(spanOf('app', 'consumer').attributes, {
    ...messaging('process'),
    'messaging.consumer.group.name': 'billing',
  });
  assert.deepEqual(broker.events[0].attributes, { ...position, 'messaging.batch.message_count': 1 });
  assert.equal(broker.attributes['rpc.method'], 'rustmq.client.ProducerService/ProduceStream');
  assert.equal(broker.attributes['rpc.status_code'], 'OK');
  assert.equal(broker.resource['service.instance.id'], 'broker-1');
  assert.equal(broker.resource['deployment.environment.name'], 'test');
  const [record] = await readAll(topic);
  assert.deepEqual(headersOf(record), { shop: 'north', traceparent: `00-${traceId}-${send.spanId}-01` });
});

test('an admin call is traced to the controller', async () => {
  await assertTree(await inSpan('set up', () => client.admin.topics.create('created')), adminLines('app'));
});

test('a direct client has no gateway span, and acks: leader does not wait for the commit', async () => {
  await using direct = await connect({ brokers: fleet.brokers, tracing });
  const [topic, producer] = [await createTopic('direct'), await readyProducer({ acks: 'leader' }, direct)];
  await assertTree(await inSpan('job', () => producer.trySend(topic, 'x')), [
    'app internal job',
    '  app producer send direct',
    '    app client ProducerService/ProduceStream',
    '      fleetmq-broker server ProducerService/ProduceStream [appended, durable]',
  ]);
});

test('sends that share a request, and records that share a handler, are linked', async () => {
  const [topic, producer] = [await createTopic('shared'), await readyProducer({ lingerMs: 60_000 })];
  await producer.sendBatch([{ topic, value: 'fetches the metadata' }]).then(() => producer.flush());
  const records = Array.from({ length: 20 }, () => ({ topic, value: 'x'.repeat(1_000) }));
  const first = await inSpan('first', () => producer.sendBatch(records));
  const second = await inSpan('second', () => producer.sendBatch(records));
  await producer.flush();
  const ofFirst = await assertTree(first, [
    'app internal first',
    '  app producer send shared',
    ...writeLines('app', 'ProduceBatch'),
  ]);
  const ofSecond = await assertTree(second, ['app internal second', '  app producer send shared']);
  const sends = [ofFirst('app', 'producer'), ofSecond('app', 'producer')];
  assert.equal(sends[0].attributes['messaging.batch.message_count'], 20);
  assert.deepEqual(ofFirst('app', 'client').links, [sends[1].spanId]);

  const consumed = (await readAll(topic)).slice(1);
  const traceId = await inSpan('poll', () => tracing.process(consumed, () => undefined));
  const ofPoll = await assertTree(traceId, ['app internal poll', '  app consumer process shared']);
  assert.deepEqual(ofPoll('app', 'consumer').links, [sends[0].spanId, sends[1].spanId]);
});

test('failures show on the spans, and reach the application unchanged', async () => {
  const [topic, producer] = [await createTopic('small', { 'max.message.bytes': '2048' }), await readyProducer()];
  const tooLarge = { code: 'RECORD_TOO_LARGE' };
  const traceId = await inSpan('job', () => assert.rejects(producer.send(topic, 'x'.repeat(4_000)), tooLarge));
  const spans = await receiver.trace(traceId, 5);
  const codes = spans.map(({ attributes }) => attributes['error.type'] ?? attributes['fleetmq.error.code']);
  assert.deepEqual(codes.filter(Boolean), Array(4).fill(tooLarge.code));
  // The client is at fault, so the servers' spans have not failed.
  assert.deepEqual(spans.flatMap(({ kind, isError }) => (isError ? [kind] : [])).sort(), ['client', 'producer']);

  const missing = await inSpan('job', () => assert.rejects(producer.send('missing', 'x'), { code: 'TOPIC_NOT_FOUND' }));
  const ofMissing = await assertTree(missing, ['app internal job', '  app producer send missing']);
  assert.equal(ofMissing('app', 'producer').attributes['error.type'], 'TOPIC_NOT_FOUND');

  await fleet.client.producer().send(topic, 'x', { headers: { traceparent: 'not valid' } });
  const [record] = await readAll(topic);
  const failing = () => tracing.process(record, () => Promise.reject(new RangeError('no')));
  const handled = await inSpan('poll', () => assert.rejects(failing(), RangeError));
  const ofHandled = await assertTree(handled, ['app internal poll', '  app consumer process small']);
  assert.equal(ofHandled('app', 'consumer').attributes['error.type'], 'RangeError');
});

test('when a shared batch is split, only the send with the refused record fails', async () => {
  const topic = await createTopic('split');
  const producer = await readyProducer({ lingerMs: 60_000, onDelivery: () => undefined });
  await producer.sendBatch([{ topic, value: 'fetches the metadata' }]).then(() => producer.flush());
  const sendThree = (timestamp) => () =>
    producer.sendBatch([undefined, timestamp, undefined].map((timestamp) => ({ topic, value: 'x', timestamp })));
  const traceIds = [await inSpan('good', sendThree()), await inSpan('bad', sendThree(Date.now() + 86_400_000))];
  await producer.flush();
  const errors = traceIds.map(async (traceId) => {
    const findSend = async () => (await receiver.trace(traceId, 2)).find(({ kind }) => kind === 'producer');
    return (await waitFor('the span of the send', findSend)).attributes['error.type'];
  });
  assert.deepEqual(await Promise.all(errors), [undefined, 'INVALID_REQUEST']);
});

test('a remote parent decides about sampling, and its tracestate reaches the broker and the record', async () => {
  await using propagating = await connect({ url: fleet.url, tracing: openTelemetry({ propagateUnsampled: true }) });
  const [topic, producer] = [await createTopic('remote'), await readyProducer()];
  const parent = { traceId: 'a'.repeat(32), spanId: 'b'.repeat(16), traceState: createTraceState('shop=north') };
  const under = (traceFlags, work) => context.with(trace.setSpanContext(ROOT_CONTEXT, { ...parent, traceFlags }), work);
  await under(0, () => producer.send(topic, 'not sampled'));
  await under(0, () => propagating.producer().send(topic, 'not sampled, but propagated'));
  await under(1, () => producer.send(topic, 'sampled'));
  await under(0, () => propagating.producer().send(topic, 'forwarded', { headers: { traceparent: 'kept' } }));
  const lines = ['  app producer send remote', ...writeLines('app', 'ProduceStream')].map((line) => line.slice(2));
  const spanOf = await assertTree(parent.traceId, lines, parent.spanId);
  assert.equal(spanOf('fleetmq-broker', 'server').traceState, 'shop=north');
  const [plain, propagated, sampled, forwarded] = (await readAll(topic)).map(headersOf);
  assert.deepEqual([plain, forwarded], [{}, { traceparent: 'kept' }]);
  assert.match(propagated.traceparent, /^00-a{32}-\w{16}-00$/);
  assert.equal(sampled.tracestate, 'shop=north');
});

test('with rootSampleRatio: 0, sends and handlers continue traces but start none', async () => {
  const following = openTelemetry({ rootSampleRatio: 0 });
  await using quiet = await connect({ url: fleet.url, tracing: following });
  const [topic, producer] = [await createTopic('quiet'), quiet.producer()];
  await producer.send(topic, 'without a parent');
  const traceId = await inSpan('job', () => producer.send(topic, 'with a parent'));
  const seen = [];
  const eachRecord = () => seen.push(trace.getActiveSpan()?.spanContext().traceId);
  await quiet.consumer({ topic, group: 'quiet', from: 'earliest', until: 'end' }).run({ eachRecord });
  for (const record of await readAll(topic)) await following.process(record, eachRecord);
  assert.deepEqual(seen, [undefined, traceId, undefined, traceId]);
});

test('any HTTP client can name a parent, in a header or in the request', async () => {
  const topic = await createTopic('curl');
  for (const [digit, place] of ['header', 'field'].entries()) {
    const [traceId, spanId] = [`${digit + 1}`.repeat(32), 'c'.repeat(16)];
    const parent = { [place]: { traceparent: `00-${traceId}-${spanId}-01` } };
    await fetch(`${fleet.url}/rustmq.client.ProducerService/Produce`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'connect-protocol-version': '1', ...parent.header },
      body: JSON.stringify({
        topicPartition: { topic },
        records: [{ value: 'eA==' }],
        acks: 'ACK_ALL',
        ...parent.field,
      }),
    });
    const lines = writeLines('', 'Produce').slice(1);
    const spanOf = await assertTree(
      traceId,
      lines.map((line) => line.slice(6)),
      spanId,
    );
    assert.equal(spanOf('fleetmq-gateway', 'server').attributes['rpc.system.name'], 'connectrpc');
  }
});

test('a trace runs from a web app in Chromium to its handler', needsChromium, async (t) => {
  const site = await servePage(new URL('./testing/page.ts', import.meta.url));
  t.after(() => site.server.close());
  await using browser = await launchChromium();
  const tab = await newTab(browser);
  await tab.goto(site.url);
  const options = { url: fleet.url, receiverUrl: receiver.url, topic: await createTopic('clicks') };
  const { admin, click } = await tab.evaluate((given) => window.traceClick(given), options);
  await assertTree(admin, adminLines('browser'));
  await assertTree(click, [
    'browser internal click',
    '  browser producer send clicks',
    ...writeLines('browser', 'ProduceBatch'),
    '    browser consumer process clicks',
    '      browser internal render',
  ]);
});

test('only client requests start traces, and heartbeats do not', () => {
  const roots = receiver.spans.filter(({ parentId, kind }) => parentId === '' && kind === 'server');
  assert.ok(roots.some(({ name }) => name.endsWith('AdminService/CreateTopic')));
  const isUnwanted = ({ service, name }) => service === 'fleetmq-controller' || !/\.client\.|AdminService/.test(name);
  assert.deepEqual(roots.filter(isUnwanted), []);
  assert.deepEqual(
    receiver.spans.filter(({ name }) => name.includes('Heartbeat')),
    [],
  );
});

test('every role exports the metrics of /metrics', async () => {
  for (const role of ['controller', 'broker', 'gateway']) {
    const { port } = fleet.processes.member(role).listeners.ops;
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    const types = { counter: 'sum', gauge: 'gauge', summary: 'gauge', histogram: 'histogram' };
    const families = [...text.matchAll(/^# TYPE (\S+) (\S+)\n\1/gm)];
    assert.ok(families.length > 10);
    const latest = (name) =>
      receiver.metrics.findLast((each) => each.service === `fleetmq-${role}` && each.name === name);
    for (const [, name, type] of families) {
      assert.equal((await waitFor(`${role} has not exported ${name}`, () => latest(name))).type, types[type], name);
    }
    const recorded = Number(/^fleetmq_spans_recorded_total (\d+)/m.exec(text)[1]);
    assert.ok(recorded > 0);
    await waitFor('the counter is behind', () => latest('fleetmq_spans_recorded_total').points[0].value >= recorded);
    const { unit, points } = latest('fleetmq_request_duration_seconds');
    const [{ labels, count, counts, bounds }] = points;
    assert.deepEqual([unit, bounds[0], counts.length], ['s', 0.0001, bounds.length + 1]);
    assert.deepEqual(Object.keys(labels), ['rpc_service', 'method', 'code']);
    assert.equal(
      counts.reduce((sum, each) => sum + each),
      count,
    );
  }
});

test("a job's handler continues the trace that added it", async () => {
  await fleet.client.admin.queues.create('jobs');
  const queue = client.queue('jobs');
  await queue.add('x');
  const handled = Promise.withResolvers();
  await using _worker = queue.work((job) => handled.resolve({ job, span: trace.getActiveSpan() }));
  const { job, span } = await handled.promise;
  const [, traceId, spanId] = headersOf(job).traceparent.split('-');
  assert.deepEqual([span.name, span.spanContext().traceId], ['process jobs', traceId]);
  assert.equal(span.links[0].context.spanId, spanId);
});
