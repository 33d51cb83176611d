/** Checks the claims of tables/watch.ts. */
import * as table from './tables/watch.ts';
import { runTable } from './testing/run-table.ts';

await runTable(table);
