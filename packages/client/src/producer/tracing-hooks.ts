/** Adds the producer's hooks to those of `rpc/tracing-hooks.ts`. */
import type { DescMethod } from '@bufbuild/protobuf';
import type { TraceHeaders } from '@fleetmq/shared';
import type { Channel } from '../rpc/channel.ts';
import type { CallHooks } from '../rpc/tracing-hooks.ts';
import type { OutgoingRecord, Placed, ProducerBatch } from './batch.ts';

export interface TracingHooks extends CallHooks {
  /** Starts the span of one call that sends records. Returns undefined if there is nothing to record or propagate. */
  startSend(topic: unknown): SendTrace | undefined;
  /** Starts the span of a produce request, if one of its batches holds a record of a sampled send. */
  startProduce(method: DescMethod, channel: Channel, batches: readonly ProducerBatch[]): CallTrace | undefined;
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
