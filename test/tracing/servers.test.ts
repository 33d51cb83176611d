/** What telemetry costs a node, and how it copes with bad settings, floods of sampled requests and a stalled collector. */
import assert from 'node:assert/strict';
import { registerHooks } from 'node:module';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { stubOf } from '../messages/testing/calls.ts';

const loaded = [];
registerHooks({
  load(url, context, next) {
    loaded.push(url);
    return next(url, context);
  },
});
const { startFleet } = await import('@fleetmq/testkit');
const { start, traceIdOf, whoAmI } = await import('./testing/traced-cluster.ts');

const unusable = {
  'no endpoint': [() => ({}), undefined],
  OTEL_SDK_DISABLED: [(url) => ({ OTEL_EXPORTER_OTLP_ENDPOINT: url, OTEL_SDK_DISABLED: 'true' }), undefined],
  'an endpoint without a scheme': [
    (url) => ({ OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: url.replace('http://', '') }),
    'OTEL_EXPORTER_OTLP_TRACES_ENDPOINT is not an http:// or https:// URL',
  ],
  'the protocol grpc': [
    (url) => ({ OTEL_EXPORTER_OTLP_ENDPOINT: url, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc', OTEL_METRICS_EXPORTER: 'none' }),
    `OTEL_EXPORTER_OTLP_PROTOCOL is "grpc", expected http/protobuf (a collector's port 4318)`,
  ],
};

for (const [name, [variables, reason]] of Object.entries(unusable)) {
  test(`with ${name}, the nodes start without loading the SDK`, async (t) => {
    await using cluster = await start(t, variables);
    assert.ok(loaded.some((url) => url.endsWith('/telemetry/src/telemetry.ts')));
    assert.deepEqual(
      loaded.filter((url) => /@opentelemetry|\/telemetry\/src\/sdk\//.test(url)),
      [],
    );
    const refusals = cluster.lines.filter(({ message }) => message.endsWith('are not exported'));
    assert.deepEqual(
      refusals.map((line) => line.reason),
      reason === undefined ? [] : [reason, reason, reason],
    );
  });
}

test('in a secured cluster, an audit line has the IDs of its span, and each node has its own service name', async (t) => {
  const variables = (url) => ({ OTEL_EXPORTER_OTLP_ENDPOINT: url, OTEL_EXPORTER_OTLP_HEADERS: 'x-api-key=secret' });
  await using cluster = await start(t, variables, { secure: true });
  const { fleet, receiver, lines } = cluster;
  await fleet.client.admin.topics.create('audited');
  await fleet.client.producer().send('t', 'x');
  const line = lines.find((each) => each.request?.name === 'audited');
  const spans = await receiver.trace(line.trace_id, 2);
  assert.deepEqual(spans.map(({ service }) => service).sort(), ['fleetmq-controller', 'fleetmq-gateway']);
  assert.equal(spans.find(({ service }) => service === 'fleetmq-controller').spanId, line.span_id);
  await waitFor('the write has no span', () => receiver.spans.some(({ events }) => events.length === 3));
  assert.equal(receiver.state.headers['x-api-key'], 'secret');
});

test("Publish and Pull continue their caller's trace at the gateway and the broker", async (t) => {
  await using cluster = await start(t, (url) => ({ OTEL_EXPORTER_OTLP_ENDPOINT: url }));
  const { fleet, receiver } = cluster;
  await using stub = stubOf(fleet.url);
  for (const [index, method] of ['Publish', 'Pull'].entries()) {
    const traceId = traceIdOf(index + 1);
    const headers = { traceparent: `00-${traceId}-${'1'.repeat(16)}-01` };
    await stub[method.toLowerCase()]({ topic: 't', messages: [{ text: 'x' }] }, { headers });
    const spanAt = (service) => receiver.spans.find((span) => span.traceId === traceId && span.service === service);
    await waitFor('both spans', () => spanAt('fleetmq-gateway') && spanAt('fleetmq-broker'));
    assert.equal(spanAt('fleetmq-gateway').name, `fleetmq.v1.MessageService/${method}`);
  }
});

test('spans are limited per second, and requests without a parent get a tenth of the limit', async (t) => {
  const settings = { gateway: { 'tracing.spans-per-second': 10 } };
  const cluster = await start(t, (url) => ({ OTEL_EXPORTER_OTLP_ENDPOINT: url }), { settings });
  const { fleet, receiver } = cluster;
  const startedAtMs = performance.now();
  try {
    for (let number = 1; number <= 50; number++) {
      await Promise.all([whoAmI(fleet.url), whoAmI(fleet.url, traceIdOf(number))]);
    }
  } finally {
    await cluster[Symbol.asyncDispose]();
  }
  const seconds = Math.ceil((performance.now() - startedAtMs) / 1_000) + 1;
  const exported = (name) =>
    receiver.metrics.findLast((each) => each.service === 'fleetmq-gateway' && each.name === name)?.points[0].value;
  // The shutdown exports the last spans and metrics.
  const limited = await waitFor('no metrics have arrived', () => exported('fleetmq_spans_rate_limited_total'));
  const ofGateway = () => receiver.spans.filter(({ service }) => service === 'fleetmq-gateway');
  await waitFor('spans are missing', () => ofGateway().length === exported('fleetmq_spans_recorded_total'));
  const spans = ofGateway().filter(({ name }) => name.endsWith('/WhoAmI'));
  const roots = spans.filter(({ parentId }) => parentId === '');
  assert.ok(spans.length >= 9 && spans.length <= 10 * seconds, `${spans.length} spans in ${seconds} s`);
  assert.ok(roots.length <= seconds, `${roots.length} traces started in ${seconds} s`);
  assert.ok(limited >= 100 - spans.length);
});

test('a stalled collector delays no request and no shutdown, and spans beyond the queue are dropped', async (t) => {
  const variables = (url) => ({
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `${url}/v1/traces`,
    OTEL_TRACES_SAMPLER: 'parentbased_always_off',
    OTEL_EXPORTER_OTLP_TIMEOUT: '600000',
    OTEL_BSP_EXPORT_TIMEOUT: '600000',
    OTEL_BSP_MAX_QUEUE_SIZE: '8',
    OTEL_BSP_MAX_EXPORT_BATCH_SIZE: '8',
  });
  await using cluster = await start(t, variables);
  const { fleet, receiver, lines } = cluster;
  receiver.state.isStalled = true;
  await whoAmI(fleet.url, traceIdOf(1));
  await waitFor('no export has arrived', () => receiver.state.stalled.length === 1);
  for (let number = 2; number <= 40; number++) await whoAmI(fleet.url, traceIdOf(number));
  assert.equal(receiver.state.stalled.length, 1);

  receiver.state.isStalled = false;
  receiver.state.stalled[0].writeHead(400).end();
  await waitFor('the export has not recovered', () =>
    lines.some(({ message }) => message.includes('accepts traces again')),
  );
  assert.deepEqual(
    receiver.spans.map(({ traceId }) => Number(traceId)),
    [2, 3, 4, 5, 6, 7, 8, 9],
  );
  assert.equal(lines.filter(({ message }) => message.startsWith('cannot export traces')).length, 1);
  assert.deepEqual(receiver.metrics, []);

  receiver.state.isStalled = true;
  await whoAmI(fleet.url, traceIdOf(41));
});

test('without an SDK in the application, tracing changes no record, and a wrong option is refused', async () => {
  const { openTelemetry } = await import('@fleetmq/client/tracing');
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { t: { partitions: 1 } } });
  await using client = await connect({ url: fleet.url, tracing: openTelemetry({ propagateUnsampled: true }) });
  await client.producer().send('t', 'x');
  const [record] = await Array.fromAsync(client.consumer({ topic: 't', from: 'earliest', until: 'end' }));
  assert.deepEqual(record.headers, []);
  await assert.rejects(
    connect({ url: fleet.url, tracing: true }),
    /tracing is true, expected the result of openTelemetry/,
  );
  assert.throws(() => openTelemetry({ tracerProvider: {} }), { code: 'INVALID_CONFIG' });
  assert.throws(() => openTelemetry().process({ records: [record] }, () => 1), { code: 'INVALID_REQUEST' });
});
