/** The other package managers and the early Node 24 that users may have. prepare-tools.ts downloads them. */
import { join } from 'node:path';
import { privateNode } from '../../../apps/cli/bin/node-runtime.mjs';
import { cache } from './user.ts';

export const managers = ['npm@10.9.11', 'npm@12.2.3', 'pnpm@12.31.0', 'yarn@1.22.22'];

/** The last version on which the command prefers its private Node. */
export const earlyVersion = '24.20.0';

export const earlyNode24 = (): string => privateNode(earlyVersion, cache);

/** The project in which a package manager is installed. */
export const directoryOf = (manager: string): string => join(cache, 'test-managers', manager);
