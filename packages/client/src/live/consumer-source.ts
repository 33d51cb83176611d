/** The full client's source for views: `history` and a consumer. */
import { decodeHistoryCursor, encodeHistoryCursor, type HistoryCursor } from '@fleetmq/shared';
import type { Consumer } from '../consumer/consumer.ts';
import { onlyKeysRule, type Selection, selectionOf } from '../consumer/keys.ts';
import type { ConsumerOptions } from '../consumer/options.ts';
import { ConsumedRecord } from '../consumer/record.ts';
import type { HistoryOptions, HistoryPage } from '../history/options.ts';
import { checkArgument } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { codec } from '../values/serde.ts';
import { keysBytesMax, type SourceListener, type SourceRecord, type ViewSource } from './view-source.ts';

export interface RecordReader {
  history(options: HistoryOptions<string, Uint8Array>): Promise<HistoryPage<string, Uint8Array>>;
  consumer(options: ConsumerOptions<string, Uint8Array>): Consumer<string, Uint8Array>;
}

export function consumerSource(client: RecordReader): ViewSource {
  return {
    check({ onlyKeys, key }) {
      checkArgument('onlyKeys', onlyKeys, onlyKeysRule);
      const { keys, prefixes } = selectionOf(onlyKeys, key) as Selection;
      const bytes = [...keys, ...prefixes].reduce((sum, { length }) => sum + length, 0);
      checkArgument('the size of onlyKeys', bytes, is.number(0, keysBytesMax));
    },
    async readPage({ topic, key = codec.string }, request, signal) {
      const page = await client.history({ ...request, topic, key, signal });
      return { ...page, records: page.records.map(sourceRecordOf) };
    },
    open({ topic, onlyKeys, key = codec.string }, from, listener, signal) {
      const consumer = client.consumer({
        topic,
        onlyKeys,
        key,
        from,
        signal,
        unavailableTimeoutMs: Number.POSITIVE_INFINITY,
        onUnreadable: 'skip',
        onErase: listener.onErase,
        onDenied: listener.onDenied,
      });
      const stop = (): HistoryCursor => {
        const cursor = cursorOf(consumer, from);
        void consumer.close();
        return cursor;
      };
      return { done: deliver(consumer, listener), stop };
    },
  };
}

async function deliver(consumer: Consumer<string, Uint8Array>, listener: SourceListener): Promise<void> {
  for await (const batches of consumer.polls()) {
    const records = batches.flatMap((batch) => batch.records).map(sourceRecordOf);
    const lags = new Map(batches.map((batch) => [batch.partition, batch.highWatermark - batch.nextOffset]));
    listener.onRecords(records, Math.max(...lags.values()));
  }
}

function sourceRecordOf(record: ConsumedRecord<string, Uint8Array>): SourceRecord {
  const { partition, offset, timestampMs, subject, valueBytes } = record;
  // Without the copy, a value could keep its whole response in memory.
  const bytes = valueBytes && Uint8Array.from(valueBytes);
  const appendTimeMs = ConsumedRecord.appendTimeOf(record);
  return { key: record.key ?? '', bytes, subject, partition, offset, timestampMs, appendTimeMs };
}

/** A partition that the consumer has not started yet stays at `start`. */
function cursorOf(consumer: Consumer<string, Uint8Array>, start: HistoryCursor): HistoryCursor {
  const { topicId, offsets } = decodeHistoryCursor(start);
  const positions: (number | undefined)[] = [...offsets];
  for (const { topic, partition } of consumer.assignment) positions[partition] = consumer.position(topic, partition);
  return encodeHistoryCursor({ topicId, offsets: Array.from(positions, (position) => position ?? 0) });
}
