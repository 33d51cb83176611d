/**
 * `npm run package [-- DIRECTORY]` writes the archives of the command, the client, the test kit and the NestJS module to DIRECTORY
 * (default: dist/packages). The last line of its output is JSON with their number and location.
 */
import { globSync, mkdirSync, mkdtempDisposableSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { writeArchive } from './package-archive.ts';
import { buildCli } from './package-cli.ts';
import { buildNestjs, clientIn } from './package-client.ts';
import { contractFiles, copyFromWorkspace } from './package-command.ts';
import { readManifest, writeManifest } from './package-manifest.ts';
import { buildTestkit } from './package-testkit.ts';
import { print, root } from './tools.ts';

const target = resolve(process.argv[2] ?? join(root, 'dist', 'packages'));
using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-packages-'));
const command = join(scratch.path, 'fleetmq');
const cli = join(command, 'dist', 'cli');
const testkit = join(scratch.path, 'testkit');
const nestjs = join(scratch.path, 'nestjs');

process.stderr.write('package: bundling, which can take a minute\n');
// The command's archive has the same files as an install from the git URL. Its scripts would need the repository.
await buildCli(cli);
copyFromWorkspace(['scripts/fleetmq.mjs', 'deploy/systemd', ...contractFiles], command);
writeManifest('.', command, { ...readManifest(root), private: undefined, scripts: undefined });
await buildTestkit(testkit, cli);
await buildNestjs(nestjs);

mkdirSync(target, { recursive: true });
// The archives of an earlier version would also match the patterns that the README installs.
if (process.argv[2] === undefined) for (const name of globSync('*.tgz', { cwd: target })) rmSync(join(target, name));
const directories = [command, clientIn(cli), testkit, nestjs];
await Promise.all(directories.map((directory) => writeArchive(directory, target)));
print(JSON.stringify({ packages: directories.length, folder: target }));
