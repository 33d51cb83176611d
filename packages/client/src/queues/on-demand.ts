/** Imports the code for queues on demand. */

import type { Part } from '../rpc/parts.ts';
import type * as code from './part.ts';

export type QueueCode = typeof code;
export const queuePart: Part<QueueCode> = { name: 'queue', import: () => import('./part.ts') };
