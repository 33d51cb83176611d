/** The other package managers that users may have. prepare-tools.ts downloads them. */
import { join } from 'node:path';
import { cache } from './user.ts';

export const managers = ['npm@12.2.3', 'pnpm@12.32.0', 'yarn@1.22.22'];

/** The project in which a package manager is installed. */
export const directoryOf = (manager: string): string => join(cache, 'test-managers', manager);
