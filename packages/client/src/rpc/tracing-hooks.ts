/**
 * The points at which the client calls into tracing. The rest of the client imports only these types, so a program that
 * does not import `@fleetmq/client/tracing` neither needs `@opentelemetry/api` nor bundles any tracing code.
 */
import type { RecordHeader } from '@fleetmq/record';
import type { Channel } from './channel.ts';

/** What tracing reads of a consumed record. */
export interface TracedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly headers: readonly RecordHeader[];
}

type Handler<Item, Context> = (record: Item, context: Context) => unknown;

export interface CallHooks {
  /** Binds a function to the active context, which a browser loses at the next `await`. */
  bind?<Work>(work: Work): Work;
  /** Returns the channel with spans for its typed calls. */
  channel(channel: Channel): Channel;
  /** Wraps the handler of `run` or of a queue's worker in a span. */
  handler<Item extends TracedRecord, Context>(
    eachRecord: Handler<Item, Context>,
    group?: string,
  ): Handler<Item, Context>;
}
