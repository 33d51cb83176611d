/** Passes the messages of a query's streams to its run, and yields the results until it stops. */
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import type { QueryOptions } from './options.ts';
import type { QueryResult, QueryRun } from './query-run.ts';
import { ReconnectingStream } from './reconnecting-stream.ts';
import type { StreamLifetime } from './stream-lifetime.ts';
import { decodeQueryPart, encodeOpenQuery } from './wire.ts';

/**
 * Chooses what to yield for one message. `isConsistent` is true if an aggregate's table was just brought up to date.
 */
export type Selector<Item> = (results: readonly QueryResult[], isConsistent: boolean, run: QueryRun) => readonly Item[];

export async function* readQuery<Item>(
  stream: StreamLifetime,
  run: QueryRun,
  options: QueryOptions<unknown, unknown>,
  select: Selector<Item>,
): AsyncGenerator<Item, void> {
  const call = {
    method: StreamingService.method.openQuery,
    nextRequest: () => encodeOpenQuery(stream.deps.clientId, options, run.nextAttempt()),
    canResume: () => run.canResume,
    decode: (bytes: Uint8Array) => decodeQueryPart(bytes, run.hasStarted),
  };
  const connection = new ReconnectingStream(stream);
  while (run.stopReason === undefined && !stream.isClosed) {
    for await (const part of connection.messages(call)) {
      const results = run.receive(part);
      const isConsistent = run.stopReason !== undefined || (part.case === 'progress' && part.value.live);
      for (const item of select(results, isConsistent, run)) yield item;
      if (run.stopReason !== undefined || part.case === 'done') break;
    }
  }
}
