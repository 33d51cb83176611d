/** How the full client loads the code of views and presence. */
import type { Part } from '../rpc/parts.ts';
import type * as code from './part.ts';

export const livePart: Part<typeof code> = { name: 'live', import: () => import('./part.ts') };
