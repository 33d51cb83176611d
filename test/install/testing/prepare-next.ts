/** Downloads the libraries of nextjs.test.ts. The test runner runs this before that test. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { npm } from '../../../scripts/packages.ts';
import { cache } from './user.ts';

const frameworks = ['next@16.5.3', 'react@19.3.1', 'react-dom@19.3.1', 'svelte@5.64.0', 'vue@3.5.48'];
const tools = ['typescript@5.9.3', '@types/node@24.19.2', '@types/react@19.3.4'];
const directory = join(cache, 'test-next');

// npm writes the lock file last.
if (!existsSync(join(directory, 'package-lock.json'))) {
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'package.json'), '{}');
  npm(directory, 'install', '--no-audit', '--prefer-offline', '--loglevel=error', ...frameworks, ...tools);
}
