/**
 * `node scripts/package-cli.ts DIRECTORY` replaces DIRECTORY with what the root package ships, for prepare.mjs: an installation
 * of the archives, and the files that its `exports` point at.
 */
import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { npm, pack, withDependencies } from './packages.ts';
import { refuse, root } from './tools.ts';

const target = resolve(process.argv[2] ?? refuse('package-cli', 'usage: node scripts/package-cli.ts DIRECTORY'));
rmSync(target, { recursive: true, force: true });
tsc('-b', '--noCheck', 'apps/cli', 'packages/testkit', 'packages/shared/released');
const archives = await pack(withDependencies('@fleetmq/cli', '@fleetmq/testkit'), target);
writeFileSync(join(target, 'package.json'), '{ "private": true, "type": "module" }\n');
npm(target, 'install', '--no-save', '--ignore-scripts', '--no-audit', '--prefer-offline', ...archives);

// `exports` cannot point into a node_modules directory, so these files forward to it.
for (const name of ['client', 'client/node', 'client/web', 'client/tracing', 'testkit']) {
  const path = join(target, name);
  mkdirSync(dirname(path), { recursive: true });
  for (const extension of ['js', 'd.ts']) writeFileSync(`${path}.${extension}`, `export * from '@fleetmq/${name}';\n`);
  if (name === 'testkit') continue;
  writeFileSync(`${path}.cjs`, `module.exports = require('@fleetmq/${name}');\n`);
  writeFileSync(`${path}.d.cts`, `export * from '@fleetmq/${name}';\n`);
}

// npm packs and unpacks every file that remains, which is the slowest step of the install. Of the declarations, only those
// that the exports reach are kept.
const entries = globSync('{.,client}/*.d.{ts,cts}', { cwd: target }).map((path) => join(target, path));
const reached = tsc('--ignoreConfig', '--listFilesOnly', '--module', 'nodenext', ...entries);
const needed = new Set(reached.split(/\r?\n/).map((path) => resolve(root, path)));
const unused = ['*.tgz', '**/*.{ts,cts,mts,map}', '**/{test,tests,docs,examples,benchmark,benchmarks}'];
for (const path of globSync(unused, { cwd: target }).map((path) => join(target, path))) {
  if (!needed.has(path)) rmSync(path, { recursive: true, force: true });
}

/** Returns the compiler's output. The launchers in node_modules/.bin need the workspace's Node, which is not installed here. */
function tsc(...args: string[]): string {
  return execFileSync(process.execPath, ['node_modules/typescript/bin/tsc', ...args], { cwd: root, encoding: 'utf8' });
}
