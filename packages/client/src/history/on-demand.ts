/** Imports the code for history on demand. */

import type { Part } from '../rpc/parts.ts';
import type * as code from './part.ts';

export const historyPart: Part<typeof code> = { name: 'history', import: () => import('./part.ts') };
