/** Downloads the libraries of the outbox's recipes. Their install scripts do not run, because Prisma's contacts its own servers. */
import { installLibraries } from './libraries.ts';
import { ormDirectory, ormLibraries } from './orms.ts';

await installLibraries(ormDirectory, ['--ignore-scripts', ...ormLibraries], { type: 'module' });
