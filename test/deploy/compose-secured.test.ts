/** Secured Compose must not become open unnoticed. Reading a Compose project needs no Docker engine. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, matchesGlob } from 'node:path';
import { test } from 'node:test';
import { readPage, root } from '../docs/testing/markdown.ts';

const compose = ['docker-compose', 'docker compose'].find(
  (command) => spawnSync('sh', ['-c', `${command} version`]).status === 0,
);
const [, block] = /### Secured mode\n.*?```sh\n(.*?)```/s.exec(readPage('docs/operating/containers.md'));

function inNewShell(script: string, cwd: string): string {
  const env = { PATH: process.env.PATH, HOME: process.env.HOME };
  const { status, stdout, stderr } = spawnSync('sh', ['-ec', script], { cwd, env, encoding: 'utf8' });
  assert.equal(status, 0, stderr);
  return stdout;
}

test("the guide's choice of secured mode lasts in a new shell", { skip: !compose && 'needs Docker Compose' }, () => {
  using project = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-compose-'));
  for (const name of ['docker-compose.yml', 'docker-compose.secured.yml'])
    copyFileSync(join(root, name), join(project.path, name));
  mkdirSync(join(project.path, 'docs'));
  const modesIn = (directory) =>
    inNewShell(`${compose} config`, join(project.path, directory)).match(/(?<=FLEETMQ_SECURITY_MODE: )\w+/g);
  assert.deepEqual(modesIn('.'), Array(7).fill('open'));
  inNewShell(block.split('docker-compose up')[0], project.path);
  for (const directory of ['.', 'docs']) assert.deepEqual(modesIn(directory), Array(7).fill('secured'));
});

test('git and the build context ignore the files that the guide creates', () => {
  const created = block.match(/(?<=> )[\w.]+|\S+override\.yml/g);
  assert.deepEqual(created, ['docker-compose.override.yml', 'ca.crt', 'admin.password']);
  for (const file of ['.gitignore', '.dockerignore']) {
    const patterns = readPage(file)
      .split('\n')
      .map((line) => line.replace(/^\//, ''));
    for (const name of created)
      assert.ok(
        patterns.some((pattern) => matchesGlob(name, pattern)),
        `${file}: ${name}`,
      );
  }
});
