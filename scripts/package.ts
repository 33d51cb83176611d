/**
 * `npm run package [-- DIRECTORY]` writes the self-contained `fleetmq` archive, and an archive of each package in it and of
 * each integration, to DIRECTORY (default: dist/packages). The last line of its output is JSON with their number and location.
 */
import { cpSync, globSync, mkdirSync, mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { writeArchive } from './package-archive.ts';
import { completeCli } from './package-cli.ts';
import { selfContainedManifest } from './package-manifest.ts';
import { buildPackages, integrations, shippedPackages } from './packages.ts';
import { contractFiles } from './reachable.ts';
import { print, root } from './tools.ts';

const target = resolve(process.argv[2] ?? join(root, 'dist', 'packages'));
using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-packages-'));
const modules = join(scratch.path, 'modules');
const selfContained = join(scratch.path, 'fleetmq');

process.stderr.write('package: compiling, which can take a minute\n');
await buildPackages(modules, integrations);
writeSelfContained();

process.stderr.write('package: writing the archives\n');
mkdirSync(target, { recursive: true });
// The archives of an earlier version would also match the patterns that the README installs.
if (process.argv[2] === undefined) for (const name of globSync('*.tgz', { cwd: target })) rmSync(join(target, name));
const packages = [...shippedPackages, ...integrations];
const directories = [selfContained, ...packages.map(({ manifest }) => join(modules, manifest.name))];
await Promise.all(directories.map((directory) => writeArchive(directory, target)));
print(JSON.stringify({ packages: directories.length, folder: target }));

/** Writes the same files that an install from the git URL has. */
function writeSelfContained(): void {
  const cli = join(selfContained, 'dist', 'cli');
  for (const { manifest } of shippedPackages)
    cpSync(join(modules, manifest.name), join(cli, 'node_modules', manifest.name), { recursive: true });
  completeCli(cli);
  const files = globSync(['{LICENSE,README.md}', 'scripts/fleetmq.mjs', 'deploy/systemd/*', ...contractFiles], {
    cwd: root,
  });
  for (const file of files) cpSync(join(root, file), join(selfContained, file));
  writeFileSync(join(selfContained, 'package.json'), `${JSON.stringify(selfContainedManifest(), null, 2)}\n`);
}
