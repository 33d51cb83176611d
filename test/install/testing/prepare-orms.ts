/** Downloads the libraries of the outbox's recipes. Their install scripts do not run, because Prisma's contacts its own servers. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { npm } from '../../../scripts/packages.ts';
import { ormDirectory, ormLibraries } from './orms.ts';

// npm writes the lock file last.
if (!existsSync(join(ormDirectory, 'package-lock.json'))) {
  mkdirSync(ormDirectory, { recursive: true });
  writeFileSync(join(ormDirectory, 'package.json'), '{ "type": "module" }');
  npm(
    ormDirectory,
    'install',
    '--no-audit',
    '--prefer-offline',
    '--loglevel=error',
    '--ignore-scripts',
    ...ormLibraries,
  );
}
