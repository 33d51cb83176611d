#!/usr/bin/env node
/** The `fleetmq` command of the root package. It runs the workspace's command in a clone, and the output of git-install.ts elsewhere. */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const sources = new URL('../apps/cli/src/main.ts', import.meta.url);
const built = new URL('../dist/cli/fleetmq.mjs', import.meta.url);

if (existsSync(sources)) {
  process.argv.splice(2, 0, fileURLToPath(sources));
  void import('./run.mjs');
} else if (existsSync(built)) {
  void import(built.href);
} else {
  process.stderr.write('fleetmq: this copy was not built; install it again with npm, without --ignore-scripts\n');
  process.exitCode = 1;
}
