/** Fills the caches of every toolchain that is installed. The test runner runs this before the tests that use them. */
import { buildExamples } from '../examples/testing/build.ts';
import { goClient, goScramClient, needsGo, needsPython, pythonClient, pythonScramClient } from './toolchains.ts';

if (!needsPython.skip) {
  pythonClient();
  pythonScramClient();
}
if (!needsGo.skip) {
  goClient();
  goScramClient();
}
await buildExamples();
