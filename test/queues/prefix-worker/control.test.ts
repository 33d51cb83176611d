import { runWithPrefixWorkers } from '../testing/worker-kinds.ts';

await runWithPrefixWorkers(() => import('../control.test.ts'));
