/** Imports the code for tables on demand. */
import type * as code from '../table/part.ts';
import type { Part } from './loader.ts';

export type TableCode = typeof code;
export const tablePart: Part<TableCode> = { name: 'table', import: () => import('../table/part.ts') };
