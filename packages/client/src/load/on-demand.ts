/** Imports the code for bulk loads on demand. */

import type { Part } from '../rpc/parts.ts';
import type * as code from './part.ts';

export type LoadCode = typeof code;
export const loadPart: Part<LoadCode> = { name: 'load', import: () => import('./part.ts') };
