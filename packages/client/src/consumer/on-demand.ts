/** Imports the code of a group consumer's `run` on demand. */

import type { Part } from '../rpc/parts.ts';
import type * as code from './part.ts';

export const consumerPart: Part<typeof code> = { name: 'consumer', import: () => import('./part.ts') };
