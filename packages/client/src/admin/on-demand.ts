/** Imports the code for administration on demand. */

import type { Part } from '../rpc/parts.ts';
import type * as code from './part.ts';

export type AdminCode = typeof code;
export const adminPart: Part<AdminCode> = { name: 'admin', import: () => import('./part.ts') };
