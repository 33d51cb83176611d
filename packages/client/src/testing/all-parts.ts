/** The code of all parts, for tests and simulations in which no call may wait for an import. */
import * as admin from '../admin/part.ts';
import * as auth from '../auth/part.ts';
import * as consumer from '../consumer/part.ts';
import * as history from '../history/part.ts';
import * as live from '../live/part.ts';
import * as load from '../load/part.ts';
import * as producer from '../producer/part.ts';
import * as query from '../query/part.ts';
import * as queue from '../queues/part.ts';
import type { LoadedParts } from '../rpc/parts.ts';
import * as table from '../tables/part.ts';

export const allParts: LoadedParts = { admin, auth, consumer, history, live, load, producer, query, queue, table };
