/** Downloads the package managers. The test runner runs this before the test that uses them. */
import { installLibraries } from './libraries.ts';
import { directoryOf, managers } from './tools.ts';

for (const manager of managers) await installLibraries(directoryOf(manager), [manager]);
