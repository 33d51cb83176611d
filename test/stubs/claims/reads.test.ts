/** Checks the claims of tables/reads.ts. */
import * as table from './tables/reads.ts';
import { runTable } from './testing/run-table.ts';

await runTable(table);
