/**
 * Builds dist/cli of the `fleetmq` package: the command, and the client and test kit that its `exports` point at.
 * `node scripts/package-cli.ts DIRECTORY` replaces DIRECTORY with that, for git-install.ts.
 */
import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { buildConsole } from './build-console.ts';
import { buildManual } from './build-manual.ts';
import { testkit } from './bundle-programs.ts';
import { buildClient, clientEntries, clientIn } from './package-client.ts';
import { buildCommand } from './package-command.ts';
import { clientLibraries, copyLibraries } from './package-libraries.ts';
import { writeFiles } from './package-manifest.ts';
import { writeTestkitEntry } from './package-testkit.ts';
import { refuse } from './tools.ts';

export async function buildCli(target: string): Promise<void> {
  await buildConsole();
  await buildManual();
  await buildCommand(target, testkit);
  await buildClient(clientIn(target));
  await writeTestkitEntry(target);
  copyLibraries(clientLibraries, target);
  // `exports` cannot point into a node_modules directory, so these files forward to it.
  for (const name of ['client', ...clientEntries.map((entry) => `client/${entry}`)]) {
    const reexport = `export * from '@fleetmq/${name}';\n`;
    writeFiles(target, {
      [`${name}.js`]: reexport,
      [`${name}.d.ts`]: reexport,
      [`${name}.cjs`]: `module.exports = require('@fleetmq/${name}');\n`,
      [`${name}.d.cts`]: reexport,
    });
  }
}

if (import.meta.main) {
  const target = resolve(process.argv[2] ?? refuse('package-cli', 'usage: node scripts/package-cli.ts DIRECTORY'));
  rmSync(target, { recursive: true, force: true });
  await buildCli(target);
}
