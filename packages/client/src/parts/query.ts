/** Imports the code for queries on demand. */
import type * as code from '../query/part.ts';
import type { Part } from './loader.ts';

export type QueryCode = typeof code;
export const queryPart: Part<QueryCode> = { name: 'query', import: () => import('../query/part.ts') };
