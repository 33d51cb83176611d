/** Checks the claims of tables/backups.ts. */
import * as table from './tables/backups.ts';
import { runTable } from './testing/run-table.ts';

await runTable(table);
