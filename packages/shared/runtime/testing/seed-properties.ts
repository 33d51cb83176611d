/** Seeds every fast-check property. The test runner loads this module before each test file. */
import * as fc from 'fast-check';
import { testSeed } from './seed.ts';

fc.configureGlobal({ seed: testSeed });
