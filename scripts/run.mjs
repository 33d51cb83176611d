/** `node scripts/run.mjs PROGRAM.ts [ARGUMENT ...]` sets up the workspace if needed, then runs the program in this process. */
// biome-ignore lint/correctness/useImportExtensions: the rule mistakes the declaration file for the module.
import { exitOnOldNode } from '../packages/shared/runtime/host/supported-node.cjs';

exitOnOldNode();
void import('./workspace.ts').then(({ runProgram }) => runProgram());
