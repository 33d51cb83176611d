/** Builds the archives. The test runner runs this before the install tests. */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../scripts/tools.ts';
import { builtArchives } from './user.ts';

rmSync(builtArchives, { recursive: true, force: true });
execFileSync(process.execPath, [join(root, 'scripts/package.ts'), builtArchives], { stdio: 'inherit' });
