/** The shipped alerts and dashboard, checked by promtool and by a real Prometheus that scrapes a secured cluster. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { ApiVersions } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { needsPrometheus, promtool, startPrometheus } from './testing/prometheus.ts';
import { scrape } from './testing/scrape.ts';

const pathOf = (file) => join(import.meta.dirname, '../../deploy', file);
const readDeployed = (file) => readFileSync(pathOf(file), 'utf8');
const distinct = (text, pattern) => [...new Set(text.match(pattern))].sort();
const alerts = readDeployed('prometheus/alerts.yml');

test('the configuration is valid, and the alerts pass their tests', needsPrometheus, () => {
  promtool(['check', 'config', pathOf('prometheus/prometheus.yml')]);
  promtool(['test', 'rules', pathOf('prometheus/alerts.test.yml')]);
});

test('every alert fires in a test', () => {
  const names = distinct(alerts, /FleetMQ\w+/g);
  assert.deepEqual(distinct(readDeployed('prometheus/alerts.test.yml'), /FleetMQ\w+/g), names);
});

test("no query or metric has a label whose value the Prometheus Operator's targets replace", () => {
  for (const text of [alerts, readDeployed('grafana/dashboards/fleetmq.json')]) {
    assert.deepEqual(distinct(text, /\b(service|pod|container|endpoint)(?=[=!])/g), []);
  }
  const reference = readDeployed('../docs/reference/metrics.md');
  assert.deepEqual(distinct(reference, /`(service|pod|namespace|container|endpoint|job|instance)`/g), []);
});

describe('a cluster under load', { ...needsPrometheus }, () => {
  const stack = new AsyncDisposableStack();
  let fleet: TestFleet;
  let ops: Record<string, { host: string; port: number }>;

  before(async () => {
    const flags = { broker: ['--groups.partitions=1', '--transactions.partitions=1'] };
    fleet = stack.use(await startTestFleet({ controllers: 1, brokers: 1, secure: true, inMemory: true, flags }));
    const { controllers, brokers, gateway } = fleet.processes.ports;
    const listenerOf = (ports) => ({ host: '127.0.0.1', port: ports.ops });
    ops = { controller: listenerOf(controllers[0]), broker: listenerOf(brokers[0]), gateway: listenerOf(gateway) };
    await fleet.client.admin.topics.create('orders', { partitions: 1 });
    await fleet.client.admin.topics.create('tiny', { partitions: 1, config: { 'max.message.bytes': '1024' } });
  });

  after(() => stack.disposeAsync());

  /** Writes a small and a large batch, which the client sends with different calls, and returns the error codes. */
  async function failTwoWrites() {
    const codes = [];
    for (const bytes of [2_000, 200_000]) {
      await using producer = fleet.client.producer({ compression: 'none' });
      codes.push(await producer.send('tiny', 'x'.repeat(bytes)).catch(({ code }) => code));
    }
    return codes;
  }

  test('writes that fail in the response body are counted by their code', async () => {
    assert.deepEqual(await failTwoWrites(), ['RECORD_TOO_LARGE', 'RECORD_TOO_LARGE']);
    await using producer = fleet.client.producer();
    await producer.send('orders', 'first');
    for (const role of ['gateway', 'broker']) {
      const metrics = await scrape(ops[role]);
      const counts = ['RECORD_TOO_LARGE', 'OK'].map((code) => metrics.sum(`fleetmq_${role}_writes_total`, { code }));
      assert.deepEqual(counts, [2, 1], role);
    }
  });

  test('every role reports its connections and when its CA expires', async () => {
    const expiry = new X509Certificate(fleet.security.ca).validToDate.getTime() / 1_000;
    for (const [role, listener] of Object.entries(ops)) {
      const metrics = await scrape(listener);
      assert.deepEqual(
        metrics.values('fleetmq_certificate_expiry_time_seconds', { certificate: 'ca' }),
        [expiry],
        role,
      );
      assert.ok(metrics.sum('fleetmq_connections') > 0, role);
    }
  });

  test('every query of the dashboard and every metric of the alerts has data', async () => {
    await using prometheus = await startPrometheus(Object.values(ops).map(({ host, port }) => `${host}:${port}`));
    const { panels } = JSON.parse(readDeployed('grafana/dashboards/fleetmq.json'));
    const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
    assert.ok(queries.length > 20);
    let pending = [...queries, ...distinct(alerts, /\bfleetmq_(?!manual)\w+/g)].map((query) =>
      query.replaceAll('$job', 'fleetmq').replaceAll('$__rate_interval', '1m'),
    );
    await fleet.client.admin.queues.create('emails');
    await using _ = fleet.client.queue('emails').work(({ value }) => assert.equal(value, 'welcome'));
    await fleet.client.queue('emails').add('welcome');
    // A healthy cluster has no conditions, and a dead job causes one.
    await fleet.client.queue('emails').add('invalid', { attempts: 1 });
    await using writer = fleet.client.transactionalProducer({ transactionalId: 'writer' });
    await fleet.client.admin.groups.reset('billing', 'earliest', { partitions: [{ topic: 'orders', partition: 0 }] });
    await waitFor(
      () => `data for:\n${pending.join('\n')}`,
      async () => {
        await writer.transaction((tx) => tx.send('orders', 'order'));
        await Array.fromAsync(fleet.client.consumer({ topic: 'orders', from: 'earliest', until: 'end' }));
        await failTwoWrites();
        using kafka = await connectWire(fleet.url, { ca: fleet.security.ca });
        await kafka.call(ApiVersions, {});
        const results = await Promise.all(pending.map(prometheus.query));
        pending = pending.filter((_, index) => !results[index].some(Number.isFinite));
        return pending.length === 0;
      },
      { intervalMs: 1_000 },
    );
    assert.deepEqual(await prometheus.query('fleetmq_group_lag_seconds{group="billing",topic="orders"} > bool 0'), [1]);
  });

  test('promtool accepts the metrics of every role', async () => {
    for (const { host, port } of Object.values(ops)) {
      const pages = ['metrics', 'metrics/detail'].map(async (path) =>
        (await fetch(`http://${host}:${port}/${path}`)).text(),
      );
      promtool(['check', 'metrics'], (await Promise.all(pages)).join(''));
    }
  });
});
