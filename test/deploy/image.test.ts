/** The image's shell scripts and its Node version, checked without Docker. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { testedNodeVersions } from '@fleetmq/rpc';
import { MetricsRegistry, Readiness, startOps } from '@fleetmq/shared/node';
import { createProgram } from '../../apps/cli/src/program.ts';
import { root } from '../../scripts/tools.ts';

test('the image uses the newest tested Node', () => {
  const images = readFileSync(join(root, 'Dockerfile'), 'utf8').match(/(?<=^FROM node:)[^-\s]+/gm);
  const newest = testedNodeVersions.toSorted(new Intl.Collator('en', { numeric: true }).compare).at(-1);
  assert.deepEqual(images, [newest, newest]);
});

test('the entry point runs fleetmq, unless it is given a script or another program', (t) => {
  const bin = mkdtempSync(join(tmpdir(), 'fleetmq-bin-'));
  t.after(() => rmSync(bin, { recursive: true }));
  const commands = ['help', ...createProgram({ env: {} }).commands.flatMap((each) => [each.name(), ...each.aliases()])];
  for (const name of ['fleetmq', 'node', ...commands]) {
    writeFileSync(join(bin, name), `#!/bin/sh\necho ${name} "$@"`, { mode: 0o755 });
  }
  const cases = {
    ...Object.fromEntries(commands.map((name) => [name, `fleetmq ${name}`])),
    'server --role broker': 'fleetmq server --role broker',
    '--help': 'fleetmq --help',
    'login --user admin': 'fleetmq login --user admin',
    'fleetmq topic list': 'fleetmq topic list',
    'node services/broker/src/main.ts': 'node services/broker/src/main.ts',
    'services/broker/src/main.ts --help': 'node services/broker/src/main.ts --help',
  };
  for (const [line, expected] of Object.entries(cases)) {
    const output = execFileSync(join(root, 'deploy/entrypoint.sh'), line.split(' '), { env: { PATH: bin } });
    assert.equal(String(output).trim(), expected);
  }
});

test('the health check succeeds only while the service is ready', async () => {
  const readiness = new Readiness(['logs recovered']);
  await using stack = new AsyncDisposableStack();
  const ops = stack.use(await startOps({ host: '127.0.0.1', port: 0, readiness, metrics: new MetricsRegistry() }));
  const check = () => promisify(execFile)(join(root, 'deploy/healthcheck.sh'), [String(ops.port)]);
  await assert.rejects(check(), { code: 1, stderr: /^not ready: {.*"logs recovered":"not yet"/ });
  readiness.pass('logs recovered');
  await check();
  await stack.disposeAsync();
  await assert.rejects(check(), { code: 1, stderr: /Connection refused/ });
});

test('an impaired service fails the health check only if that asks for /readyz', async () => {
  const reports = {
    readiness: new Readiness([]),
    impairment: () => 'the disk is full',
    metrics: new MetricsRegistry(),
  };
  await using ops = await startOps({ host: '127.0.0.1', port: 0, ...reports });
  const check = (...path) => promisify(execFile)(join(root, 'deploy/healthcheck.sh'), [String(ops.port), ...path]);
  await check();
  await assert.rejects(check('/readyz'), { code: 1, stderr: /^not ready: {.*"not impaired":"the disk is full"/ });
});
