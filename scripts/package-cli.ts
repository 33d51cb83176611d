/**
 * Builds dist/cli of the `fleetmq` package: a node_modules with our packages and their libraries, and the files that its
 * `exports` point at. `node scripts/package-cli.ts DIRECTORY` replaces DIRECTORY with that, for git-install.ts.
 */
import { globSync, mkdirSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { copyLibraries } from './package-libraries.ts';
import { buildPackages, shippedPackages, tsc } from './packages.ts';
import { refuse, root } from './tools.ts';

const unusedFile = /\.(ts|cts|mts|map)$/;
const unusedDirectory = /^(tests?|docs|examples|benchmarks?)$/;

/** Completes a directory whose node_modules has the output of `buildPackages`. */
export function completeCli(directory: string): void {
  // The compiler lists real paths, and the temporary directory can be a symbolic link.
  const target = realpathSync(directory);
  copyLibraries(shippedPackages, target);
  writeFileSync(join(target, 'package.json'), '{ "private": true, "type": "module" }\n');
  writeEntryPoints(target);
  // npm packs and unpacks every file that remains, which is the slowest step of the install. Of the declarations, only those
  // that the exports reach are kept.
  const entries = globSync('{.,client}/*.d.{ts,cts}', { cwd: target }).map((path) => join(target, path));
  const reached = tsc('--ignoreConfig', '--listFilesOnly', '--module', 'nodenext', ...entries);
  removeUnused(target, new Set(reached.split(/\r?\n/).map((path) => resolve(root, path))));
}

/** `exports` cannot point into a node_modules directory, so these files forward to it. */
function writeEntryPoints(target: string): void {
  for (const name of [
    'client',
    'client/node',
    'client/web',
    'client/page',
    'client/tracing',
    'client/outbox',
    'testkit',
  ]) {
    const path = join(target, name);
    mkdirSync(dirname(path), { recursive: true });
    for (const extension of ['js', 'd.ts'])
      writeFileSync(`${path}.${extension}`, `export * from '@fleetmq/${name}';\n`);
    if (name === 'testkit') continue;
    writeFileSync(`${path}.cjs`, `module.exports = require('@fleetmq/${name}');\n`);
    writeFileSync(`${path}.d.cts`, `export * from '@fleetmq/${name}';\n`);
  }
}

function removeUnused(directory: string, needed: ReadonlySet<string>): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    const unused = entry.isDirectory() ? unusedDirectory : unusedFile;
    if (unused.test(entry.name) && !needed.has(path)) rmSync(path, { recursive: true });
    else if (entry.isDirectory()) removeUnused(path, needed);
  }
}

if (import.meta.main) {
  const target = resolve(process.argv[2] ?? refuse('package-cli', 'usage: node scripts/package-cli.ts DIRECTORY'));
  rmSync(target, { recursive: true, force: true });
  await buildPackages(join(target, 'node_modules'));
  completeCli(target);
}
