/** Builds the archives and downloads both versions of Node. The test runner runs this before the install tests. */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { nodeVersion, privateNode } from '../../../apps/cli/bin/node-runtime.mjs';
import { root } from '../../../scripts/tools.ts';
import { builtArchives, cache } from './user.ts';

// Importing user.ts has fetched Node 20.
privateNode(nodeVersion, cache);
rmSync(builtArchives, { recursive: true, force: true });
execFileSync(process.execPath, [join(root, 'scripts/package.ts'), builtArchives], { stdio: 'inherit' });
