/** Follows a view's keys from a cursor. When the keys change, it continues from where it was, so the keys that stay miss nothing. */
import type { Consumer } from '../consumer/consumer.ts';
import type { ConsumedErasure } from '../consumer/erasure.ts';
import { decodeHistoryCursor, encodeHistoryCursor, type HistoryCursor } from '../consumer/history-cursor.ts';
import type { ConsumedRecord } from '../consumer/record.ts';
import { codec } from '../values/serde.ts';
import type { LiveDeps } from './run.ts';
import type { ViewKeys, ViewOptions } from './view-types.ts';

type Target = Pick<ViewOptions<unknown>, 'topic' | 'onlyKeys' | 'key'>;

interface FeedListener {
  onRecords(records: readonly ConsumedRecord<string, Uint8Array>[]): void;
  onErase(erasure: ConsumedErasure<string>): void;
  onDenied(keys: readonly string[]): void;
  /** After this many records of a backlog, loading the list again is cheaper than reading on. */
  backlogMax(): number;
}

/** A feed that is this many offsets behind a partition's end is reading a backlog. */
const backlogLag = 1_000;

export class ViewFeed {
  readonly #client: LiveDeps['client'];
  readonly #listener: FeedListener;
  #target: Target;
  #from: HistoryCursor;
  /** Undefined between a change of the keys and the next consumer. */
  #consumer: Consumer<string, Uint8Array> | undefined;

  constructor(client: LiveDeps['client'], target: Target, from: HistoryCursor, listener: FeedListener) {
    this.#client = client;
    this.#target = target;
    this.#from = from;
    this.#listener = listener;
  }

  /** Resolves if the backlog is too long, or the client has closed. */
  async follow(signal: AbortSignal): Promise<void> {
    let backlogCount = 0;
    while (this.#consumer === undefined) {
      this.#consumer = this.#open(signal);
      for await (const batches of this.#consumer.polls()) {
        const records = batches.flatMap((batch) => batch.records);
        this.#listener.onRecords(records);
        const lags = new Map(batches.map((batch) => [batch.partition, batch.highWatermark - batch.nextOffset]));
        backlogCount = Math.max(...lags.values()) > backlogLag ? backlogCount + records.length : 0;
        if (backlogCount > this.#listener.backlogMax()) return;
      }
    }
  }

  /** A page of history that is requested after this call reaches at least as far as the position from which the feed continues. */
  setKeys(onlyKeys: ViewKeys): void {
    this.#target = { ...this.#target, onlyKeys };
    const consumer = this.#consumer;
    if (consumer === undefined) return;
    this.#consumer = undefined;
    this.#from = cursorOf(consumer, this.#from);
    void consumer.close();
  }

  #open(signal: AbortSignal): Consumer<string, Uint8Array> {
    const { topic, onlyKeys, key = codec.string } = this.#target;
    const { onErase, onDenied } = this.#listener;
    return this.#client.consumer({
      topic,
      onlyKeys,
      key,
      from: this.#from,
      signal,
      unavailableTimeoutMs: Number.POSITIVE_INFINITY,
      onUnreadable: 'skip',
      onErase,
      onDenied,
    });
  }
}

/** A partition that the consumer has not started yet stays at `start`. */
function cursorOf(consumer: Consumer<string, Uint8Array>, start: HistoryCursor): HistoryCursor {
  const { topicId, offsets } = decodeHistoryCursor(start);
  const positions: (number | undefined)[] = [...offsets];
  for (const { topic, partition } of consumer.assignment) positions[partition] = consumer.position(topic, partition);
  return encodeHistoryCursor({ topicId, offsets: Array.from(positions, (position) => position ?? 0) });
}
