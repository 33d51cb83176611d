/** The Node on which newest-node.test.ts runs. prepare-node.ts downloads it. */
import { join } from 'node:path';
import { privateNode } from '../../../apps/cli/bin/node-runtime.mjs';
import { root } from '../../../scripts/tools.ts';

/** The download takes the newest release up to this version, so it does not depend on a pin that someone must update. */
const versionMax = '26.999.0';

export const nodeCache = join(root, 'node_modules', '.cache', 'newest-node');

export const newestNode26 = (): string => privateNode(versionMax, nodeCache, '26');
