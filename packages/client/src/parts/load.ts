/** Imports the code for bulk loads on demand. */
import type * as code from '../load/part.ts';
import type { Part } from './loader.ts';

export type LoadCode = typeof code;
export const loadPart: Part<LoadCode> = { name: 'load', import: () => import('../load/part.ts') };
