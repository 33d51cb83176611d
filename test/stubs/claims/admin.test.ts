/** Checks the claims of tables/admin.ts. */
import * as table from './tables/admin.ts';
import { runTable } from './testing/run-table.ts';

await runTable(table);
