/** Imports the code for queues on demand. */
import type * as code from '../queue/part.ts';
import type { Part } from './loader.ts';

export type QueueCode = typeof code;
export const queuePart: Part<QueueCode> = { name: 'queue', import: () => import('../queue/part.ts') };
