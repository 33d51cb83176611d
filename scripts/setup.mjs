/** `npm run setup` installs the dependencies, and builds the console and the manual. `-- --zstd-addon` also builds that addon. */
// biome-ignore lint/correctness/useImportExtensions: the rule mistakes the declaration file for the module.
import { exitOnOldNode } from '../packages/shared/runtime/host/supported-node.cjs';

exitOnOldNode();
void import('./workspace.ts').then(({ setUpAll }) => setUpAll());
