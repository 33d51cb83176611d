/** Downloads the libraries of each NestJS project. The test runner runs this before the tests that use them. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { npm } from '../../../scripts/packages.ts';
import { librariesOf, nestProjects } from './nest.ts';

const shared = ['reflect-metadata@0.2.2', 'rxjs@7.8.2', 'ts-jest@29.4.16', '@types/node@24.19.2'];

for (const [version, { nest, tools }] of Object.entries(nestProjects)) {
  const directory = librariesOf(version);
  // npm writes the lock file last.
  if (existsSync(join(directory, 'package-lock.json'))) continue;
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'package.json'), '{}');
  const packages = [...nest.map((name) => `@nestjs/${name}`), ...tools, ...shared];
  npm(directory, 'install', '--no-audit', '--prefer-offline', '--loglevel=error', ...packages);
}
