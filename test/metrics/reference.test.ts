/** The page of metrics comes from a cluster inside one process. The real programs must export exactly what it lists. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestFleet } from '@fleetmq/testkit';
import { namesIn, readPage, tableRows } from '../docs/testing/markdown.ts';
import { startOtlpReceiver } from '../tracing/testing/otlp-receiver.ts';

function documentedMetrics(): string[] {
  const [, shared, ...sections] = readPage('docs/reference/metrics.md').split(/^## /m);
  const ofSeveral = tableRows(shared, 'Metric').flatMap(([name, roles, type]) =>
    roles.split(', ').map((role) => `${role} ${namesIn(name)} ${type}`),
  );
  const ofOne = sections.flatMap((section) => {
    const role = /^(\w+)s\n/.exec(section)[1].toLowerCase();
    return tableRows(section, 'Metric').map(([name, type]) => `${role} ${namesIn(name)} ${type}`);
  });
  return [...ofSeveral, ...ofOne];
}

test('secured services that trace export exactly the metrics of the reference', async (t) => {
  const receiver = await startOtlpReceiver();
  t.after(() => receiver.close());
  process.env.OTEL_EXPORTER_OTLP_ENDPOINT = receiver.url;
  await using fleet = await startTestFleet({ controllers: 1, brokers: 1, secure: true });
  const { controllers, brokers, gateway } = fleet.processes.ports;
  const exported: string[] = [];
  for (const [role, { ops }] of Object.entries({ controller: controllers[0], broker: brokers[0], gateway })) {
    for (const path of ['/metrics', '/metrics/detail']) {
      const response = await fetch(`http://127.0.0.1:${ops}${path}`);
      const text = await response.text();
      exported.push(...Array.from(text.matchAll(/^# TYPE (.*)$/gm), ([, metric]) => `${role} ${metric}`));
    }
  }
  assert.deepEqual(documentedMetrics().sort(), exported.sort());
});
