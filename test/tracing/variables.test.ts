/** Every OTEL_* variable of the tracing guide takes effect. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTestCertificate } from '@fleetmq/shared/runtime/testing';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { readPage } from '../docs/testing/markdown.ts';
import { start, traceIdOf, whoAmI } from './testing/traced-cluster.ts';

const covered = new Set();
const sum = (values) => values.reduce((total, value) => total + value, 0);

function testVariables(names, body) {
  for (const name of names) covered.add(name);
  test(names.join(', '), body);
}

const startWith = (t, variables, options) =>
  start(t, (url) => ({ OTEL_EXPORTER_OTLP_ENDPOINT: url, ...variables }), options);

async function exportedSpan({ fleet, receiver }) {
  await whoAmI(fleet.url, traceIdOf(1));
  const [span] = await receiver.trace(traceIdOf(1), 1);
  return span;
}

/** The signals that each node has logged that it exports. */
function signalsOf({ lines }) {
  const exporting = lines.filter(({ message }) => message === 'exporting telemetry over OTLP');
  return exporting.map(({ traces, metrics }) => ({ traces, metrics }));
}

testVariables(['OTEL_EXPORTER_OTLP_ENDPOINT', 'OTEL_METRIC_EXPORT_INTERVAL'], async (t) => {
  const { mock } = t.mock.method(globalThis, 'setInterval');
  await using cluster = await startWith(t, { OTEL_METRIC_EXPORT_INTERVAL: '321' });
  assert.equal((await exportedSpan(cluster)).service, 'fleetmq-gateway');
  await waitFor('no metrics have arrived', () => cluster.receiver.metrics.length > 0);
  assert.equal(mock.calls.filter((call) => call.arguments[1] === 321).length, 3);
});

testVariables(['OTEL_EXPORTER_OTLP_TRACES_ENDPOINT', 'OTEL_EXPORTER_OTLP_METRICS_ENDPOINT'], async (t) => {
  await using cluster = await start(t, (url) => ({
    OTEL_EXPORTER_OTLP_ENDPOINT: `${url}/overridden`,
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `${url}/v1/traces`,
    OTEL_EXPORTER_OTLP_METRICS_ENDPOINT: `${url}/v1/metrics`,
    OTEL_METRIC_EXPORT_INTERVAL: '500',
  }));
  assert.equal((await exportedSpan(cluster)).service, 'fleetmq-gateway');
  await waitFor('no metrics have arrived', () => cluster.receiver.metrics.length > 0);
});

testVariables(
  ['OTEL_EXPORTER_OTLP_PROTOCOL', 'OTEL_EXPORTER_OTLP_HEADERS', 'OTEL_EXPORTER_OTLP_COMPRESSION'],
  async (t) => {
    await using cluster = await startWith(t, {
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf',
      OTEL_EXPORTER_OTLP_HEADERS: 'x-team=orders',
      OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
    });
    await exportedSpan(cluster);
    const expected = { 'content-type': 'application/x-protobuf', 'x-team': 'orders', 'content-encoding': 'gzip' };
    assert.partialDeepStrictEqual(cluster.receiver.state.headers, expected);
  },
);

testVariables(['OTEL_EXPORTER_OTLP_TIMEOUT'], async (t) => {
  // With the default timeout of 10 s for the traces, the metrics would fail first.
  await using cluster = await start(t, (url) => ({
    OTEL_EXPORTER_OTLP_ENDPOINT: url,
    OTEL_EXPORTER_OTLP_TIMEOUT: '100',
    OTEL_EXPORTER_OTLP_METRICS_TIMEOUT: '9000',
    OTEL_METRIC_EXPORT_INTERVAL: '300',
    OTEL_TRACES_SAMPLER: 'parentbased_always_off',
  }));
  cluster.receiver.state.isStalled = true;
  await whoAmI(cluster.fleet.url, traceIdOf(1));
  const { message } = await waitFor('no export has failed', () =>
    cluster.lines.find((line) => line.message.startsWith('cannot export')),
  );
  assert.match(message, /^cannot export traces/);
  cluster.receiver.close();
});

testVariables(
  ['OTEL_EXPORTER_OTLP_CERTIFICATE', 'OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE', 'OTEL_EXPORTER_OTLP_CLIENT_KEY'],
  async (t) => {
    using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-otlp-'));
    const fileWith = (name, text) => {
      writeFileSync(join(scratch.path, name), text);
      return join(scratch.path, name);
    };
    const issuer = makeTestCertificate({ commonName: 'ca' });
    const [collector, node] = ['collector', 'node'].map((commonName) => makeTestCertificate({ commonName, issuer }));
    const variables = {
      OTEL_EXPORTER_OTLP_CERTIFICATE: fileWith('ca.crt', issuer.cert),
      OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: fileWith('node.crt', node.cert),
      OTEL_EXPORTER_OTLP_CLIENT_KEY: fileWith('node.key', node.key),
    };
    await using cluster = await startWith(t, variables, { tls: { ...collector, ca: issuer.cert, requestCert: true } });
    assert.equal((await exportedSpan(cluster)).service, 'fleetmq-gateway');
  },
);

testVariables(['OTEL_TRACES_SAMPLER', 'OTEL_TRACES_SAMPLER_ARG'], async (t) => {
  // Each row has both values, whether a call without a parent and one with a sampled parent are recorded, and a warning.
  for (const [sampler, ratio, recorded, warning] of [
    ['', '', [true, true]],
    ['always_on', '', [true, true]],
    ['always_off', '', [false, false]],
    ['parentbased_always_off', '', [false, true]],
    ['traceidratio', '0', [false, false]],
    ['parentbased_traceidratio', '0', [false, true]],
    ['parentbased_traceidratio', '1', [true, true]],
    ['parentbased_traceidratio', '5', [true, true], 'OTEL_TRACES_SAMPLER_ARG is 5'],
    ['sometimes', '', [true, true], 'OTEL_TRACES_SAMPLER is "sometimes"'],
  ]) {
    await t.test(`"${sampler}" and "${ratio}"`, async (t) => {
      const variables = { OTEL_TRACES_SAMPLER: sampler, OTEL_TRACES_SAMPLER_ARG: ratio };
      await using cluster = await startWith(t, variables);
      const { fleet, receiver, lines } = cluster;
      await whoAmI(fleet.url);
      await whoAmI(fleet.url, traceIdOf(1));
      await cluster[Symbol.asyncDispose]();
      const count = await waitFor('no metrics have arrived', () =>
        receiver.metrics.find(
          ({ service, name }) => service === 'fleetmq-gateway' && name === 'fleetmq_spans_recorded_total',
        ),
      );
      const spans = () => receiver.spans.filter(({ service }) => service === 'fleetmq-gateway');
      await waitFor('spans are missing', () => spans().length === count.points[0].value);
      const parents = spans()
        .filter(({ name }) => name.endsWith('/WhoAmI'))
        .map(({ parentId }) => parentId);
      assert.deepEqual([parents.includes(''), parents.some(Boolean)], recorded);
      const warned = lines.find(({ message }) => message === 'OpenTelemetry warning');
      assert.equal(warned?.text.split(',')[0], warning);
    });
  }
});

testVariables(['OTEL_SERVICE_NAME', 'OTEL_RESOURCE_ATTRIBUTES'], async (t) => {
  await using cluster = await startWith(t, { OTEL_SERVICE_NAME: 'queue', OTEL_RESOURCE_ATTRIBUTES: 'zone=north' });
  const expected = { 'service.name': 'queue', zone: 'north', 'process.pid': process.pid };
  assert.partialDeepStrictEqual((await exportedSpan(cluster)).resource, expected);
});

testVariables(['OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE'], async (t) => {
  for (const [preference, expected] of [
    ['', 'cumulative'],
    ['Delta', 'delta'],
    ['lowmemory', 'delta'],
  ]) {
    await t.test(`"${preference}"`, async (t) => {
      await using cluster = await startWith(t, {
        OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE: preference,
        OTEL_METRIC_EXPORT_INTERVAL: '100',
        OTEL_TRACES_SAMPLER: 'parentbased_always_off',
      });
      const { fleet, receiver } = cluster;
      const exportsOf = (name) =>
        receiver.metrics.filter((each) => each.service === 'fleetmq-gateway' && each.name === name);
      const counters = () => exportsOf('fleetmq_spans_recorded_total');
      const awaitExports = () => {
        const count = counters().length + 2;
        return waitFor('two more exports', () => counters().length >= count);
      };
      await whoAmI(fleet.url, traceIdOf(1));
      await awaitExports();
      receiver.state.isRefusing = true;
      await whoAmI(fleet.url, traceIdOf(2));
      await waitFor('refused exports', () => receiver.state.refusals > 9);
      receiver.state.isRefusing = false;
      await awaitExports();

      const histograms = exportsOf('fleetmq_request_duration_seconds');
      const calls = histograms.flatMap(({ points }) => points.filter(({ labels }) => labels.method === 'WhoAmI'));
      const total = (values) => (expected === 'delta' ? sum(values) : values.at(-1));
      assert.deepEqual([counters()[0].temporality, histograms[0].temporality], [expected, expected]);
      assert.equal(total(counters().map(({ points }) => points[0].value)), 2);
      assert.equal(total(calls.map(({ count }) => count)), 2);
      assert.equal(total(calls.map(({ counts }) => sum(counts))), 2);
      const [previous, last] = counters().slice(-2);
      assert.equal(last.start, expected === 'delta' ? previous.end : previous.start);
      assert.equal(exportsOf('fleetmq_build_info').at(-1).points[0].value, 1);
    });
  }
});

for (const prefix of ['OTEL', 'OTEL_SPAN']) {
  const names = [`${prefix}_ATTRIBUTE_COUNT_LIMIT`, `${prefix}_ATTRIBUTE_VALUE_LENGTH_LIMIT`];
  testVariables(names, async (t) => {
    await using cluster = await startWith(t, { [names[0]]: '1', [names[1]]: '7' });
    assert.deepEqual((await exportedSpan(cluster)).attributes, { 'rpc.system.name': 'connect' });
  });
}

testVariables(['OTEL_SPAN_EVENT_COUNT_LIMIT', 'OTEL_EVENT_ATTRIBUTE_COUNT_LIMIT'], async (t) => {
  await using cluster = await startWith(t, { OTEL_SPAN_EVENT_COUNT_LIMIT: '1', OTEL_EVENT_ATTRIBUTE_COUNT_LIMIT: '2' });
  await cluster.fleet.client.producer().send('t', 'value');
  const { events } = await waitFor('the append', () => cluster.receiver.spans.find(({ events }) => events.length > 0));
  assert.deepEqual(
    events.map(({ attributes }) => Object.keys(attributes).length),
    [2],
  );
});

testVariables(['OTEL_BSP_SCHEDULE_DELAY'], async (t) => {
  const { mock } = t.mock.method(globalThis, 'setTimeout');
  await using cluster = await startWith(t, { OTEL_BSP_SCHEDULE_DELAY: '37' });
  await exportedSpan(cluster);
  assert.ok(mock.calls.some((call) => call.arguments[1] === 37));
});

testVariables(['OTEL_BSP_MAX_QUEUE_SIZE'], async (t) => {
  // Only a full queue is exported before the delay has passed.
  await using cluster = await startWith(t, {
    OTEL_BSP_MAX_QUEUE_SIZE: '1',
    OTEL_BSP_SCHEDULE_DELAY: '3600000',
    OTEL_TRACES_SAMPLER: 'parentbased_always_off',
  });
  assert.equal((await exportedSpan(cluster)).service, 'fleetmq-gateway');
});

for (const [name, value, signals] of [
  ['OTEL_TRACES_EXPORTER', 'none', { traces: false, metrics: true }],
  ['OTEL_METRICS_EXPORTER', 'None', { traces: true, metrics: false }],
  ['OTEL_SDK_DISABLED', 'true', undefined],
]) {
  testVariables([name], async (t) => {
    await using cluster = await startWith(t, { [name]: value });
    assert.deepEqual(signalsOf(cluster), signals ? [signals, signals, signals] : []);
  });
}

test('these are all the variables of the guide', () => {
  // The guide abbreviates some names, as in `_TIMEOUT`.
  const names = readPage('docs/operating/tracing.md').match(/\bOTEL_[A-Z_]+|(?<=`)_[A-Z_]+/g);
  assert.deepEqual(new Set(names.map((name) => name.replace(/^_/, 'OTEL_EXPORTER_OTLP_'))), covered);
});
