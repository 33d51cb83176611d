/** Imports the code for producers on demand. */
import type * as code from '../producer/part.ts';
import type { Part } from './loader.ts';

export type ProducerCode = typeof code;
export const producerPart: Part<ProducerCode> = { name: 'producer', import: () => import('../producer/part.ts') };
