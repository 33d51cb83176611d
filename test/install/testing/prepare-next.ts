/** Downloads the libraries of nextjs.test.ts. The test runner runs this before that test. */
import { join } from 'node:path';
import { installLibraries } from './libraries.ts';
import { cache } from './user.ts';

const frameworks = ['next@16.5.3', 'react@19.3.1', 'react-dom@19.3.1', 'svelte@5.66.0', 'vue@3.5.49'];
const tools = ['typescript@7.1.2', '@types/node@26.6.13', '@types/react@19.3.5'];

await installLibraries(join(cache, 'test-next'), [...frameworks, ...tools]);
