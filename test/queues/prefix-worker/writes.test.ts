import { runWithPrefixWorkers } from '../testing/worker-kinds.ts';

await runWithPrefixWorkers(() => import('../writes.test.ts'));
