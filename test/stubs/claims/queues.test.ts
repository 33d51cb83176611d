/** Checks the claims of tables/queues.ts. */
import * as table from './tables/queues.ts';
import { runTable } from './testing/run-table.ts';

await runTable(table);
