/** `node scripts/package-cli.ts DIRECTORY` replaces DIRECTORY with an installation of the CLI's archives, for prepare.mjs. */
import { globSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { npm, pack, withDependencies } from './packages.ts';
import { refuse } from './tools.ts';

const target = process.argv[2] ?? refuse('package-cli', 'usage: node scripts/package-cli.ts DIRECTORY');
rmSync(target, { recursive: true, force: true });
const archives = await pack(withDependencies('@fleetmq/cli'), target, { cliOnly: true });
writeFileSync(join(target, 'package.json'), '{ "private": true }\n');
npm(target, 'install', '--no-save', '--ignore-scripts', '--no-audit', '--prefer-offline', ...archives);
// npm packs and unpacks every file that remains, which is the slowest step of the install.
const unused = ['*.tgz', '**/*.{ts,cts,mts,map}', '**/{test,tests,docs,examples,benchmark,benchmarks}'];
for (const path of globSync(unused, { cwd: target })) rmSync(join(target, path), { recursive: true, force: true });
