/** Downloads the newest Node 26. The test runner runs this before the test that uses it. */
import { rmSync, statSync } from 'node:fs';
import { newestNode26, nodeCache } from './newest-node.ts';

/** After this time, a newer release may exist. */
const keptMs = 24 * 3_600_000;

const cached = statSync(nodeCache, { throwIfNoEntry: false });
if (cached !== undefined && Date.now() - cached.mtimeMs > keptMs) rmSync(nodeCache, { recursive: true });
newestNode26();
