/** The parts that the Node client loads with its import, so that records never wait for code. The others load on first use. */
import * as auth from '../auth/part.ts';
import * as consumer from '../consumer/part.ts';
import * as producer from '../producer/part.ts';
import type { LoadedParts } from '../rpc/parts.ts';

export const initialParts: LoadedParts = { auth, consumer, producer };
