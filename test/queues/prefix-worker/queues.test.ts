import { runWithPrefixWorkers } from '../testing/worker-kinds.ts';

await runWithPrefixWorkers(() => import('../queues.test.ts'));
