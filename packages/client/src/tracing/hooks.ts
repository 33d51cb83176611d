/**
 * The points at which the client calls into tracing. The rest of the client imports only these types, so a program that
 * does not import `@fleetmq/client/tracing` neither needs `@opentelemetry/api` nor bundles any tracing code.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import type { RecordHeader } from '@fleetmq/record';
import type { TraceHeaders } from '@fleetmq/shared';
import type { OutgoingRecord, Placed, ProducerBatch } from '../producer/batch.ts';
import type { Channel } from '../rpc/channel.ts';

/** What tracing reads of a consumed record. */
export interface TracedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly headers: readonly RecordHeader[];
}

type Handler<Item, Context> = (record: Item, context: Context) => unknown;

export interface TracingHooks {
  /** Binds a function to the active context, which a browser loses at the next `await`. */
  bind?<Work>(work: Work): Work;
  /** Returns the channel with spans for its typed calls. */
  channel(channel: Channel): Channel;
  /** Starts the span of one call that sends records. Returns undefined if there is nothing to record or propagate. */
  startSend(topic: unknown): SendTrace | undefined;
  /** Starts the span of a produce request, if one of its batches holds a record of a sampled send. */
  startProduce(method: DescMethod, channel: Channel, batches: readonly ProducerBatch[]): CallTrace | undefined;
  /** Wraps the handler of `run` or of a queue's worker in a span. */
  handler<Item extends TracedRecord, Context>(
    eachRecord: Handler<Item, Context>,
    group?: string,
  ): Handler<Item, Context>;
}

/** The span ends when the call has accepted all its records and each of them is acknowledged or has failed. */
export interface SendTrace {
  /** Adds the span's context to the record's headers, and returns the record. */
  attach<Item extends OutgoingRecord & { readonly topic: string }>(record: Item): Item;
  /** Reports an attached record's slot in a batch. */
  placed(placed: Placed): void;
  /** Reports that an attached record got no slot. */
  refused(error: unknown): void;
  /** Reports that the call attaches no more records. */
  close(): void;
  /** Closes the trace when the call settles, and returns the call's result. */
  follow<Result>(call: Promise<Result>): Promise<Result>;
}

export interface CallTrace {
  readonly headers: TraceHeaders;
  /** Marks the span as failed. */
  fail(error: unknown): void;
  end(): void;
}
