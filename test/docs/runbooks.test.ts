/**
 * Follows the runbooks through the life of one secured installation, with the commands and settings that the pages give.
 * Three loopback addresses and three directories stand in for the machines, and this file does what the pages leave to
 * systemd and to an editor.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fleetmq } from '../deploy/testing/command.ts';
import { startupCaches } from '../deploy/testing/startup-caches.ts';
import { readPage, root } from './testing/markdown.ts';

// Each run has its own addresses, so that fixed ports are free. Only Linux has all of 127.0.0.0/8.
const network = `127.${1 + ((process.pid >> 8) % 250)}.${process.pid % 256}.`;
const ports = {
  controller: { internal: 21621, ops: 21629 },
  broker: { client: 21610, internal: 21611, ops: 21619 },
  gateway: { client: 21600, ops: 21609 },
};
const [machines, roles] = [[1, 2, 3], Object.keys(ports)];
const directory = mkdtempSync(join(tmpdir(), 'fleetmq-runbooks-'));
const fileOn = (id, path) => join(directory, `root-${id}`, path);
const on = (id, text) =>
  text
    .replaceAll('10.0.0.', network)
    .replaceAll(':7621', `:${ports.controller.internal}`)
    .replace(/\/(etc|var\/lib)\/fleetmq/g, (path) => fileOn(id, path));

function runbook(title) {
  const [text] = readPage('docs/operating/runbooks.md').split(`\n## ${title}\n`)[1].split('\n## ');
  const scripts = [...text.matchAll(/```sh\n(.*?)```/gs)].map(([, script]) => script);
  const settings = [...text.matchAll(/`(\w+: \{.*?\})`/g)].map(([, setting]) => setting);
  return { scripts, settings };
}

async function bash(script) {
  const alias = `fleetmq() { "${process.execPath}" "${join(root, 'apps/cli/src/main.ts')}" "$@"; }`;
  const options = { cwd: directory, env: { PATH: process.env.PATH, HOME: directory, ...startupCaches } };
  const args = ['-euo', 'pipefail', '-c', `${alias}\n${on(1, script)}`];
  return (await promisify(execFile)('bash', args, { ...options, timeout: 120_000 })).stdout;
}

const running = new Map();
const configOf = (role, id) => fileOn(id, `etc/fleetmq/${role}.yaml`);

async function start(role, id) {
  const listen = Object.entries(ports[role] ?? { client: 0 }).map(([name, port]) => `--listen.${name}.port=${port}`);
  const flags = role === 'server' ? [] : ['--role', role];
  const service = fleetmq(['server', ...flags, '--config', configOf(role, id), ...listen]);
  running.set(`${role} ${id}`, service);
  return await service.ready();
}

async function stop(role, id, signal = 'SIGTERM') {
  await running.get(`${role} ${id}`).stop(signal);
  running.delete(`${role} ${id}`);
}

function edit(role, id, change) {
  writeFileSync(configOf(role, id), change(readFileSync(configOf(role, id), 'utf8')));
}

const login = (url, passwordFile) =>
  bash(`fleetmq login --context test --url ${url} --tls-ca ca.crt --user admin --password-file ${passwordFile}`);

async function awaitReset() {
  const isLogged = () => [...running.values()].some((service) => service.stderr().includes('administrator reset'));
  await waitFor('the reset', isLogged);
}

describe('the runbooks', { skip: process.platform !== 'linux' }, () => {
  after(async () => {
    await Promise.all([...running.values()].map((service) => service.stop('SIGKILL')));
    rmSync(directory, { recursive: true });
  });
  const lostPassword = runbook("The administrator's password is lost");
  const security = '/var/lib/fleetmq/server/security';
  const gateway = `https://10.0.0.1:${ports.gateway.client}`;
  const next = 'fleetmq consume orders --group billing --from earliest -n 1';

  test('reset the password of a single node', async () => {
    for (const id of machines) mkdirSync(fileOn(id, 'etc/fleetmq'), { recursive: true });
    const config = 'data: { folder: /var/lib/fleetmq/server }\nsecurity:\n  mode: secured\n';
    writeFileSync(configOf('server', 1), on(1, `groups: { partitions: 2 }\n${config}`));
    const first = await start('server', 1);
    await bash(`cp ${security}/ca.crt ${security}/admin.password .`);
    await login(first.url, 'admin.password');
    await bash(`fleetmq topic create orders -p 1; printf 'coffee\\ntea\\njuice\\n' | fleetmq produce orders`);
    assert.equal(await bash(next), 'coffee\n');

    await bash(`rm ${security}/admin.password`);
    edit('server', 1, (text) => `${text}  ${lostPassword.settings[0]}\n`);
    await stop('server', 1);
    const { url } = await start('server', 1);
    await awaitReset();
    await assert.rejects(login(url, 'admin.password'), { code: 4 });
    await bash(`cp ${security}/admin.password .`);
    await login(url, 'admin.password');
  });

  test('grow it into a cluster', async () => {
    const { scripts, settings: quorums } = runbook('Grow a single node into a cluster');
    const [moveData, issueCertificates, addControllers, addReplicas] = scripts;
    const files = [...readPage('docs/operating/security.md').matchAll(/# \/etc\/fleetmq\/(\w+)\.yaml\n(.*?)```/gs)];
    await stop('server', 1);
    await bash(moveData);
    await bash(issueCertificates);
    for (const id of machines) {
      cpSync(join(directory, `machine-${id}`), fileOn(id, 'etc/fleetmq/secrets'), { recursive: true });
      for (const [, role, file] of files) {
        const edited = file
          .replace('id: 1', `id: ${id}`)
          .replaceAll('host: 10.0.0.1', `host: 10.0.0.${id}`)
          .replaceAll(`${role}-1.`, `${role}-${id}.`)
          .replace(/^quorum: .*/m, quorums[id === 1 ? 0 : 1])
          .replace(/^ +bootstrap: .*\n/m, '');
        writeFileSync(configOf(role, id), on(id, edited));
      }
    }
    await Promise.all(machines.flatMap((id) => roles.map((role) => start(role, id))));
    await login(gateway, 'admin.password');
    await bash(addControllers);
    assert.equal((await bash('fleetmq controller status')).match(/^ *\d .*\b(leader|follower)\b/gm).length, 3);
    await bash(addReplicas);
    const peers = on(1, `quorum: { peers: [${machines.map((id) => `${id}@10.0.0.${id}:7621`)}]`);
    for (const id of machines) edit('controller', id, (config) => config.replace(/^quorum: .*\]/m, peers));

    for (const name of ['orders', '__groups']) {
      const { topic } = JSON.parse(await bash(`fleetmq topic describe ${name} -o json`));
      for (const { inSyncReplicas } of topic.partitions) assert.deepEqual(inSyncReplicas.toSorted(), machines);
    }
    // The other machines have the records and the group's offset.
    await stop('broker', 1);
    assert.equal(await bash(next), 'tea\n');
  });

  test('reset the password and the ACLs of a cluster', async () => {
    await bash('fleetmq acl revoke admin --operation all --cluster --yes');
    await assert.rejects(bash('fleetmq user list'), { code: 4 });
    for (const id of machines) {
      writeFileSync(fileOn(id, 'etc/fleetmq/secrets/admin.password'), 'a new password\n');
      edit('controller', id, (config) => `${config}  ${on(id, lostPassword.settings[1])}\n`);
      await stop('controller', id);
      await start('controller', id);
    }
    await awaitReset();
    for (const id of machines) {
      edit('controller', id, (config) => config.replace('reset: true, ', ''));
      await stop('controller', id);
      await start('controller', id);
    }
    await assert.rejects(login(gateway, 'admin.password'), { code: 4 });
    await login(gateway, '/etc/fleetmq/secrets/admin.password');
    assert.match(await bash('fleetmq user list'), /^admin /m);
  });

  test('recover from the loss of most controllers', async () => {
    await Promise.all(machines.map((id) => stop('controller', id, 'SIGKILL')));
    await bash(runbook('Most controllers are lost').scripts[0]);
    await start('controller', 1);
    await bash('fleetmq topic create later -r 2');
    assert.equal(await bash(next), 'juice\n');
  });
});
