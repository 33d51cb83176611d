/** The deployment guide's global install, taken from that page. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readPage } from '../docs/testing/markdown.ts';
import { assertCommandWorks, installCommand, Project } from './testing/user.ts';

const server = new Project();
const deployment = installCommand('docs/operating/deployment.md', 'Installing');

test("the deployment guide's install needs no network and no scripts, and runs server, dev, produce and consume", async () => {
  const isolated = 'npm_config_offline=true npm_config_cache="$PWD/cache" npm_config_ignore_scripts=true';
  await server.run(`${isolated} ${deployment} --prefix "$PWD"`);
  await assertCommandWorks(server, 'bin/fleetmq');
  const [copyUnits] = /^cp .*\/etc\/systemd\/system$/m.exec(readPage('docs/operating/deployment.md'));
  await server.run(
    `export npm_config_prefix="$PWD"; mkdir units && ${copyUnits.replace('/etc/systemd/system', 'units')}`,
  );
  assert.deepEqual(readdirSync(join(server.directory, 'units')), ['fleetmq.service', 'fleetmq@.service']);
});
