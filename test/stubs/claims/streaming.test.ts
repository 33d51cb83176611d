/** Checks the claims of tables/streaming.ts. */
import * as table from './tables/streaming.ts';
import { runTable } from './testing/run-table.ts';

await runTable(table);
