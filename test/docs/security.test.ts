/**
 * Runs the commands of docs/operating/security.md in bash, in order. Three loopback addresses and three directories stand in for
 * the machines, and this file does what the page leaves to systemd and to copying.
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { mainOf } from '@fleetmq/testkit';
import { startupCaches } from '../deploy/testing/startup-caches.ts';
import { readPage, root } from './testing/markdown.ts';

// The page's ports are fixed, so each run has its own addresses. Only Linux has all of 127.0.0.0/8.
const network = `127.${1 + ((process.pid >> 8) % 250)}.${process.pid % 256}.`;
const [, walkthrough] = readPage('docs/operating/security.md')
  .replaceAll('10.0.0.', network)
  .split(/^## A secured cluster.*$/m);
const configs = [...walkthrough.matchAll(/```yaml\n# \/etc\/fleetmq\/(\w+)\.yaml\n(.*?)```/gs)];
const steps = [...walkthrough.matchAll(/```sh\n(.*?)```\n(?:\n```text\n(.*?)```)?/gs)];

function startMachine(stack, directory, env, id) {
  const machine = join(directory, `root-${id}`);
  cpSync(join(directory, `machine-${id}`), join(machine, 'etc/fleetmq/secrets'), { recursive: true });
  return configs.map(async ([, role, text]) => {
    const file = join(machine, `etc/fleetmq/${role}.yaml`);
    const edited = text
      .replace('id: 1', `id: ${id}`)
      .replaceAll(`host: ${network}1`, `host: ${network}${id}`)
      .replaceAll(`${role}-1.`, `${role}-${id}.`);
    writeFileSync(file, edited.replace(/ (?=\/(etc|var)\/)/g, ` ${machine}`));
    const service = spawn(process.execPath, [mainOf(role), `--config=${file}`, '--stop-with-stdin'], { env });
    const exited = once(service, 'exit');
    stack.defer(async () => void (service.kill('SIGKILL') && (await exited)));
    let log = '';
    service.stderr.on('data', (chunk) => {
      log += chunk;
    });
    await Promise.race([once(service.stdout, 'data'), exited]);
    assert.equal(service.exitCode, null, log);
    return () => log;
  });
}

test('the security page leads from nothing to a secured cluster', { skip: process.platform !== 'linux' }, async () => {
  await using stack = new AsyncDisposableStack();
  const directory = mkdtempSync(join(tmpdir(), 'fleetmq-docs-'));
  stack.defer(() => rmSync(directory, { recursive: true }));
  const env = {
    PATH: process.env.PATH,
    HOME: directory,
    ...startupCaches,
  };
  const alias = `fleetmq() { "${process.execPath}" "${join(root, 'apps/cli/src/main.ts')}" "$@"; }`;
  const bash = (script) =>
    promisify(execFile)('bash', ['-euo', 'pipefail', '-c', `${alias}\n${script}`], {
      cwd: directory,
      env,
      timeout: 90_000,
    });

  let logs = [];
  for (const [, script, output] of steps) {
    if (script.startsWith('systemctl')) {
      logs = await Promise.all([1, 2, 3].flatMap((id) => startMachine(stack, directory, env, id)));
    } else {
      const { stdout } = await bash(script);
      if (output !== undefined) assert.equal(stdout, output);
    }
  }

  const orders = JSON.parse((await bash('fleetmq topic describe orders -o json')).stdout);
  assert.equal(orders.topic.partitions[0].replicas.length, 3);
  await assert.rejects(bash('fleetmq consume orders --from earliest -n 1 --user shop --password-file shop.password'), {
    code: 4,
  });
  const audit = logs.flatMap((log) => log().split('\n')).filter((line) => line.includes('"audit":'));
  assert.ok(audit.some((line) => line.includes('User:shop') && line.includes('denied')));
  assert.ok(audit.some((line) => line.includes('User:admin') && line.includes('CreateAcls')));
  const passwords = ['admin', 'shop'].map((name) => readFileSync(join(directory, `${name}.password`), 'utf8').trim());
  assert.ok(logs.every((log) => passwords.every((password) => !log().includes(password))));
});
