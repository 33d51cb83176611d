/** Imports the code for queries on demand. */

import type { Part } from '../rpc/parts.ts';
import type * as code from './part.ts';

export type QueryCode = typeof code;
export const queryPart: Part<QueryCode> = { name: 'query', import: () => import('./part.ts') };
