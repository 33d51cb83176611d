/** Checks the claims of tables/many.ts. */
import * as table from './tables/many.ts';
import { runTable } from './testing/run-table.ts';

await runTable(table);
