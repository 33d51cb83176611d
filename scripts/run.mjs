/** `node scripts/run.mjs PROGRAM.ts [ARGUMENT ...]` sets up the workspace if needed, then runs the program on its Node. */
import { runNode } from '../apps/cli/bin/node-runtime.mjs';
import { compileCache, refreshManualInBackground, setUp } from './setup.mjs';

if (process.argv.length < 3) {
  process.stderr.write('usage: node scripts/run.mjs PROGRAM.ts [ARGUMENT ...]\n');
  process.exit(2);
}
const nodeBinary = await setUp({ isDemo: process.argv[2] === 'apps/demo/src/main.ts' });
if (process.argv[2] === 'apps/cli/src/main.ts') refreshManualInBackground(nodeBinary);

// With the compile cache, a command starts in two thirds of the time.
runNode(nodeBinary, process.argv.slice(2), {
  env: { NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? compileCache },
});
