/** Downloads the package managers and every version of Node. The test runner runs this before the tests that use them. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nodeVersion, privateNode } from '../../../apps/cli/bin/node-runtime.mjs';
import { npm } from '../../../scripts/packages.ts';
import { directoryOf, earlyNode24, managers } from './tools.ts';
import { cache } from './user.ts';

privateNode(nodeVersion, cache);
earlyNode24();
for (const manager of managers) {
  const directory = directoryOf(manager);
  // npm writes the lock file last.
  if (existsSync(join(directory, 'package-lock.json'))) continue;
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'package.json'), '{}');
  npm(directory, 'install', '--no-audit', '--prefer-offline', '--loglevel=error', manager);
}
