/** The manual's tables of metrics match what the services report. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { namesIn, readPage, root, tableRows } from './testing/markdown.ts';

const roles = ['controller', 'broker', 'gateway'] as const;

describe('the manual', () => {
  test('its configuration files are valid for the commands of the systemd units', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'fleetmq-docs-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const page = readPage('docs/operating/deployment.md');
    const files = [...page.matchAll(/```yaml\n# \/etc\/fleetmq\/(\w+)\.yaml\n(.*?)```/gs)];
    assert.deepEqual(files.map(([, role]) => role).sort(), [...roles, 'server'].sort());
    for (const [, role, text] of files) {
      const file = join(folder, `${role}.yaml`);
      writeFileSync(file, text as string);
      const unit = readPage(`deploy/systemd/${role === 'server' ? 'fleetmq' : 'fleetmq@'}.service`);
      const [, command] = /^ExecStart=\/usr\/bin\/env fleetmq (.*)$/m.exec(unit);
      const args = command.replaceAll('%i', role).replace('/etc/fleetmq', folder).split(' ');
      await promisify(execFile)(process.execPath, [join(root, 'apps/cli/src/main.ts'), ...args, '--print-config']);
    }
  });

  describe('compared with a running cluster', () => {
    let fleet: TestFleet;
    before(async () => {
      fleet = await startTestFleet({ controllers: 1, brokers: 1 });
    });
    after(() => fleet[Symbol.asyncDispose]());

    test('has each metric, with its type', async () => {
      const page = readPage('docs/operating/monitoring.md');
      const metrics = page.slice(page.search(/^## Metrics$/m));
      const [shared, controller, broker, topics, gateway] = metrics.split(/^### .*$/m);
      const rowsOf = (role, section) => tableRows(section, 'Metric').map(([name, type]) => [name, role, type]);
      const rows = [
        ...tableRows(shared, 'Metric'),
        ...rowsOf('controller', controller),
        ...rowsOf('broker', broker + topics),
        ...rowsOf('gateway', gateway),
      ];
      const documented = rows.flatMap(([name = '', of = '', type = '']) =>
        (of === 'all' ? roles : of.split(', ')).flatMap((role) =>
          namesIn(name).map((each) => `${role} ${each} ${type}`),
        ),
      );
      const { ports } = fleet.processes;
      const places = {
        controller: ports.controllers[0]?.ops,
        broker: ports.brokers[0]?.ops,
        gateway: ports.gateway.ops,
      };
      const known: string[] = [];
      for (const role of roles) {
        for (const path of ['/metrics', '/metrics/detail']) {
          const text = await (await fetch(`http://127.0.0.1:${places[role]}${path}`)).text();
          known.push(...[...text.matchAll(/^# TYPE (.*)$/gm)].map(([, metric]) => `${role} ${metric}`));
        }
      }
      assert.deepEqual(documented.sort(), known.sort());
    });
  });
});
