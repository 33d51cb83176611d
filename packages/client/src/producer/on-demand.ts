/** Imports the code for producers on demand. */

import type { Part } from '../rpc/parts.ts';
import type * as code from './part.ts';

export type ProducerCode = typeof code;
export const producerPart: Part<ProducerCode> = { name: 'producer', import: () => import('./part.ts') };
