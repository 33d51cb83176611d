/** Renders the page of metrics from what the services declare in their registries. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { assert } from '@fleetmq/shared';
import type { MetricDeclaration } from '@fleetmq/shared/node';
import { code, page, table } from './markdown.ts';
import { markdownOf } from './plain-text.ts';

interface Metric extends MetricDeclaration {
  readonly roles: readonly string[];
}

const introduction = `This page lists the metrics that the services serve at \`/metrics\`.
[Monitoring](../operating/monitoring.md#prometheus-and-grafana) shows how to scrape them, and explains
[consumer lag](../operating/monitoring.md#consumer-lag) and the [limits on labels](../operating/monitoring.md#label-limits).`;

const headings = { controller: 'Controllers', broker: 'Brokers', gateway: 'Gateways' };

export async function metricsPage(): Promise<string> {
  const metrics = await readMetrics();
  const shared = metrics.filter(({ roles }) => roles.length > 1);
  const sharedRows = shared.map((metric) => rowOf(metric).toSpliced(1, 0, metric.roles.join(', ')));
  const sections = Object.entries(headings).flatMap(([role, heading]) => {
    const own = metrics.filter(({ roles }) => roles.join() === role);
    return [`## ${heading}`, table(['Metric', 'Type', 'Labels', 'Description'], own.map(rowOf))];
  });
  return page('Metrics', "the help text of each metric's declaration", [
    introduction,
    '## Several services',
    table(['Metric', 'Services', 'Type', 'Labels', 'Description'], sharedRows),
    ...sections,
  ]);
}

function rowOf({ name, type, labels, help, part }: Metric): string[] {
  const note = part === 'detail' ? ' It is served at `/metrics/detail`.' : '';
  return [code(name), type, labels.map(code).join(', '), markdownOf(help) + note];
}

/** The cluster has a process of its own, without the variables that would change its telemetry. */
async function readMetrics(): Promise<Metric[]> {
  const program = join(import.meta.dirname, 'print-metrics.ts');
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('OTEL_')));
  const { stdout } = await promisify(execFile)(process.execPath, [program], { env });
  const byRole: Record<string, MetricDeclaration[]> = JSON.parse(stdout);
  const metrics = new Map<string, Metric>();
  for (const [role, declarations] of Object.entries(byRole)) {
    for (const declaration of declarations) {
      const { roles, ...first } = metrics.get(declaration.name) ?? { ...declaration, roles: [] };
      assert(JSON.stringify(first) === JSON.stringify(declaration), `every service declares ${first.name} alike`);
      metrics.set(first.name, { ...first, roles: [...roles, role] });
    }
  }
  return [...metrics.values()].sort((left, right) => (left.name < right.name ? -1 : 1));
}
