/** Checks the claims of tables/outages.ts. */
import * as table from './tables/outages.ts';
import { runTable } from './testing/run-table.ts';

await runTable(table);
