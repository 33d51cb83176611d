/** Follows the monitoring guide with a single node whose disk is full. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { needsPrometheus, startPrometheusWith } from '../../metrics/testing/prometheus.ts';
import { Guide, needsBash } from '../testing/guide.ts';
import { readPage } from '../testing/markdown.ts';
import { serve } from './testing/terminal.ts';

describe('the monitoring guide', needsBash, () => {
  const guide = new Guide('docs/operating/monitoring.md');
  after(() => guide[Symbol.asyncDispose]());
  before(async () => {
    const { ready } = await serve(guide, 'fleetmq server --listen.client.port 0 --limits.disk-headroom-bytes 1000TiB');
    guide.env.FLEETMQ_URL = ready.url;
    guide.replace['http://127.0.0.1:7600'] = ready.url;
    for (const [role, port] of Object.entries({ gateway: 7609, broker: 7619, controller: 7629 })) {
      guide.replace[`10.0.0.1:${port}`] = `127.0.0.1:${ready[role].listeners.ops.port}`;
    }
  });

  test('cluster health prints what the page shows', async () => {
    const withoutFigures = (text) => text.replace(/less than .*? free|since \S+/g, '');
    const output = await waitFor('the full disk', async () => {
      const health = await guide.run('fleetmq cluster health || [ $? = 1 ]');
      return health.includes('DISK_FULL') && health;
    });
    // The machine can add warnings, such as that its disk is slow.
    const [shown, lines] = [guide.take('DISK_FULL'), output].map((text) => withoutFigures(text).split('\n'));
    assert.deepEqual(
      shown.filter((line) => !lines.includes(line)),
      [],
      output,
    );
  });

  test('Prometheus scrapes the three roles, and an alert notices the disk', needsPrometheus, async () => {
    const everySecond = 'global: { scrape_interval: 1s, evaluation_interval: 1s }\n';
    const config = everySecond + guide.take('scrape_configs');
    guide.end();
    await using prometheus = await startPrometheusWith({
      'config.yml': config,
      'alerts.yml': readPage('deploy/prometheus/alerts.yml'),
    });
    await waitFor('three targets', async () => (await prometheus.query('up == 1')).length === 3);
    await waitFor(
      'the alert',
      async () => (await prometheus.query('ALERTS{alertname="FleetMQError",code="DISK_FULL"}')).length > 0,
    );
  });
});
