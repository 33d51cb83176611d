/**
 * `npm run package [-- DIRECTORY]` writes an npm archive of every package that users install to DIRECTORY (default:
 * dist/packages). The last line of its output is JSON with their number and location.
 */
import { globSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pack, withDependencies } from './packages.ts';
import { print, root, runTool } from './tools.ts';

const target = resolve(process.argv[2] ?? join(root, 'dist', 'packages'));
process.stderr.write('package: compiling, which can take a minute or two\n');
const { code } = await runTool('tsc', ['-b'], { show: true });
if (code !== 0) process.exit(1);
// The archives of an earlier version would also match the patterns that the README installs.
if (process.argv[2] === undefined) for (const name of globSync('*.tgz', { cwd: target })) rmSync(join(target, name));
process.stderr.write('package: writing the archives\n');
const archives = await pack(withDependencies('@fleetmq/cli', '@fleetmq/testkit'), target);
print(JSON.stringify({ packages: archives.length, folder: target }));
