/** Turns the messages of an event feed's streams into its events, without repeating a record after it resumes. */
import { type Event, StreamingService } from '@fleetmq/gen/streaming/stream';
import { durationMs } from '../rpc/errors.ts';
import type { EventsOptions } from './options.ts';
import { ReconnectingStream } from './reconnecting-stream.ts';
import { QueryRecord } from './record.ts';
import type { ResumePoint } from './resume-point.ts';
import type { StreamLifetime } from './stream-lifetime.ts';
import { decodeEvent, encodeSubscription } from './wire.ts';

/** What an event feed yields. */
export type FeedEvent<Key = Uint8Array, Value = Uint8Array> =
  /**
   * The feed has started or resumed. Cluster events are not replayed, so this is the moment to load, or reload, the
   * state that they update.
   */
  | { readonly type: 'connected'; readonly isReconnect: boolean }
  /** A record that matches the filter. */
  | { readonly type: 'record'; readonly record: QueryRecord<Key, Value> }
  /** A change in the cluster, such as `topic_created`. The query language reference lists each kind and its details. */
  | {
      readonly type: 'cluster';
      readonly kind: string;
      readonly detail: Readonly<Record<string, unknown>>;
      readonly timestampMs: number;
    }
  /** Records were left out, because of `recordsPerSecondMax` or because they were deleted before they could be read. */
  | { readonly type: 'skipped'; readonly count: number }
  /** The filter failed for some records, for example because a field is missing. */
  | { readonly type: 'failed'; readonly count: number; readonly firstFailure: string };

export async function* readEvents<Key, Value>(
  stream: StreamLifetime,
  point: ResumePoint,
  options: EventsOptions<Key, Value>,
): AsyncGenerator<FeedEvent<Key, Value>, void> {
  let isNewStream = false;
  let connections = 0;
  const events = new ReconnectingStream(stream).messages({
    method: StreamingService.method.subscribe,
    canResume: () => true,
    nextRequest: (isNextTurn) => {
      // Between turns, only cluster events can be missed.
      isNewStream ||= !isNextTurn || Boolean(options.cluster?.length);
      return encodeSubscription(stream.deps.clientId, options, point.rewind());
    },
    decode: decodeEvent,
  });
  for await (const event of events) {
    const { skipped, failedRecords, firstFailure } = event;
    // The counts come first, so that the cursor never passes a record before it has been delivered.
    if (skipped > 0n) yield { type: 'skipped', count: Number(skipped) };
    if (failedRecords > 0n) yield { type: 'failed', count: Number(failedRecords), firstFailure };
    const content = contentOf(event, point, options);
    point.advance(event.cursor);
    if (isNewStream) yield { type: 'connected', isReconnect: connections++ > 0 };
    isNewStream = false;
    if (content !== undefined) yield content;
  }
}

function contentOf<Key, Value>(
  { kind }: Event,
  point: ResumePoint,
  options: EventsOptions<Key, Value>,
): FeedEvent<Key, Value> | undefined {
  if (kind.case === 'cluster') {
    const { detail = {}, time } = kind.value;
    return { type: 'cluster', kind: kind.value.kind, detail, timestampMs: time ? Math.floor(durationMs(time)) : 0 };
  }
  if (kind.case !== 'record') return undefined;
  const record = new QueryRecord(kind.value, options);
  return point.accept(record.topic, record.partition, record.offset) ? { type: 'record', record } : undefined;
}
