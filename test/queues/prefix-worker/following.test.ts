import { runWithPrefixWorkers } from '../testing/worker-kinds.ts';

await runWithPrefixWorkers(() => import('../following.test.ts'));
