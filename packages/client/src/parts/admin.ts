/** Imports the code for administration on demand. */
import type * as code from '../admin/part.ts';
import type { Part } from './loader.ts';

export type AdminCode = typeof code;
export const adminPart: Part<AdminCode> = { name: 'admin', import: () => import('../admin/part.ts') };
