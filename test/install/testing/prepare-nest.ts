/** Downloads the libraries of each NestJS project. The test runner runs this before the tests that use them. */
import { installLibraries } from './libraries.ts';
import { librariesOf, nestProjects } from './nest.ts';

const shared = ['reflect-metadata@0.2.2', 'rxjs@7.8.2', 'ts-jest@29.4.16', '@types/node@26.6.13'];

for (const [major, { version, tools }] of Object.entries(nestProjects)) {
  const nest = ['common', 'core', 'testing'].map((name) => `@nestjs/${name}@${version}`);
  await installLibraries(librariesOf(major), [...nest, ...tools, ...shared]);
}
