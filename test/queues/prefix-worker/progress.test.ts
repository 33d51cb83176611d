import { runWithPrefixWorkers } from '../testing/worker-kinds.ts';

await runWithPrefixWorkers(() => import('../progress.test.ts'));
