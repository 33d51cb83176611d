/** The `prepare` script, which npm runs for `npm install git+URL` and for `npm install` in a clone. */
// biome-ignore lint/correctness/useImportExtensions: the rule mistakes the declaration file for the module.
import { exitOnOldNode } from '../packages/shared/runtime/host/supported-node.cjs';

exitOnOldNode();
void import('./git-install.ts');
