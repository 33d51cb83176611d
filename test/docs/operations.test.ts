/** The manual's tables of settings and topic settings match what the services report. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { connect } from '@fleetmq/client/node';
import type { FleetRole } from '@fleetmq/shared/runtime/fleet';
import { mainOf, startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { namesIn, readPage, root, tableRows } from './testing/markdown.ts';

const roles = ['controller', 'broker', 'gateway'] as const;

const units: Record<string, number> = {
  '': 1,
  ms: 1,
  s: 1_000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
};

/** `10,000`, `5 min`, `64 MiB`; anything else is itself. */
function amountOf(text: string): unknown {
  const [, digits, unit] = /^([\d,]+) ?([A-Za-z]*)$/.exec(text) ?? [];
  return digits === undefined ? text : Number(digits.replaceAll(',', '')) * (units[unit as string] as number);
}

describe('the manual', () => {
  test('has each setting, with its default', async () => {
    const documented = new Map<string, unknown>();
    const rows = tableRows(readPage('docs/operating/configuration.md'), 'Setting');
    for (const [keys = '', of = '', defaults = ''] of rows) {
      const names = namesIn(keys);
      const values = defaults.split(', ').map(amountOf);
      for (const role of of.split(', ')) {
        for (const [index, name] of names.entries()) {
          documented.set(`${role} ${name}`, values.length === names.length ? values[index] : defaults);
        }
      }
    }
    const known = new Map<string, unknown>();
    for (const role of roles) {
      for (const [name, value] of await defaultsOf(role)) known.set(`${role} ${name}`, value);
    }
    assert.deepEqual([...documented.keys()].sort(), [...known.keys()].sort());
    for (const [name, value] of known) {
      if (typeof value === 'number' && !name.endsWith('.port')) assert.equal(documented.get(name), value, name);
    }
  });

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

    test('has each topic setting, with its default', async () => {
      const rows = tableRows(readPage('docs/reference/topic-settings.md'), 'Setting');
      const documented = rows.map(([name = '', value = '']) => `${namesIn(name)} ${namesIn(value)}`);
      await using client = await connect({ url: fleet.url });
      const { config: defaults } = await client.admin.clusterConfig.describe();
      // The settings of queues, backup.enable, erasable and schema.enforce have no cluster-wide defaults.
      await client.admin.queues.create('jobs');
      const { config: ofQueue } = await client.admin.describeTopic('jobs');
      const config = [
        ...defaults,
        ...ofQueue.filter(({ name }) => /^(queue\.|backup\.enable|erasable|schema\.enforce)/.test(name)),
      ];
      assert.deepEqual(documented.sort(), config.map(({ name, value }) => `${name} ${value}`).sort());
    });
  });
});

/** What `--print-config` says; settings without a default have the value that they need here. */
async function defaultsOf(role: FleetRole): Promise<[string, unknown][]> {
  const needed = {
    controller: ['--node.id=1', '--quorum.peers=1@a:1'],
    broker: ['--node.id=1', '--controllers=a:1'],
    gateway: ['--controllers=a:1'],
  };
  const flags = [mainOf(role), '--security.mode=open', '--print-config', ...needed[role]];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { env: {} });
  return [...stdout.matchAll(/^(\S+) = (.*?) +# (\w+)/gm)].map(([, name, value, origin]) => [
    name as string,
    origin === 'default' && value !== '(none)' ? JSON.parse(value as string) : undefined,
  ]);
}
