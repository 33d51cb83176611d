/** Checks the claims of tables/writes.ts. */
import * as table from './tables/writes.ts';
import { runTable } from './testing/run-table.ts';

await runTable(table);
