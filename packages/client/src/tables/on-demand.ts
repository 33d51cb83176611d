/** Imports the code for tables on demand. */

import type { Part } from '../rpc/parts.ts';
import type * as code from './part.ts';

export type TableCode = typeof code;
export const tablePart: Part<TableCode> = { name: 'table', import: () => import('./part.ts') };
