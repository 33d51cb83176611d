/** Reads a topic's current values for display. Unlike a table, it works at any size: each page reads the topic again. */
import { create } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { RecordEventSchema } from '@fleetmq/gen/streaming/stream';
import type { Client } from '../client.ts';
import { QueryRecord } from '../query/record.ts';
import { countOf } from './quantities.ts';
import { type PageOptions, type RawRecord, ValuesPage } from './values-page.ts';

interface ValuesOptions extends PageOptions {
  readonly signal: AbortSignal;
  readonly unavailableTimeoutMs: number;
  /** Receives the share of the topic that has been read, from 0 to 1. */
  readonly onProgress: (fraction: number) => void;
}

export interface CurrentValues {
  /** The newest committed record of each key that is not deleted or erased, sorted by key. */
  readonly records: readonly QueryRecord[];
  /** The `from` of the next page, if there is one. */
  readonly next: string | undefined;
  /** Describes the records that a table would skip. */
  readonly notices: readonly string[];
}

/** Returns one page, which is empty only if it is the last. */
export async function readCurrentValues(client: Client, topic: string, options: ValuesOptions): Promise<CurrentValues> {
  for (let { from } = options; ;) {
    const page = new ValuesPage({ ...options, from });
    await fill(page, client, topic, options);
    const records = page.records().map((record) => toQueryRecord(topic, record));
    if (records.length > 0 || page.next === undefined) return { records, next: page.next, notices: noticesOf(page) };
    from = page.next;
  }
}

async function fill(page: ValuesPage, client: Client, topic: string, options: ValuesOptions): Promise<void> {
  const { signal, unavailableTimeoutMs, onProgress } = options;
  const starts = await client.admin.listOffsets(topic, 'earliest', { signal });
  const positions = new Map<number, number>(starts.map(({ partition, offset }) => [partition, offset]));
  const positionOf = (partition: number): number => positions.get(partition) ?? 0;
  let read = 0;
  // During the first round, compaction may remove a key's record in favor of one past that round's end offsets.
  for (let round = 0; round < 2; round++) {
    const ends = await client.admin.listOffsets(topic, 'latest', { signal, isolation: 'committed' });
    const unread = ends.filter(({ partition, offset }) => offset > positionOf(partition));
    if (unread.length === 0) return;
    const total = unread.reduce((sum, { partition, offset }) => sum + offset - positionOf(partition), read);
    const assignment = unread.map(({ partition }) => ({ topic, partition, from: positionOf(partition) }));
    const consumer = client.consumer({
      assignment,
      until: 'end',
      outOfRange: 'earliest',
      onErase: (erasure) => page.erase(erasure),
      signal,
      unavailableTimeoutMs,
    });
    for await (const { partition, records, nextOffset } of consumer.batches()) {
      for (const record of records) page.apply(record);
      read += nextOffset - positionOf(partition);
      positions.set(partition, nextOffset);
      onProgress(Math.min(1, read / total));
    }
  }
}

function toQueryRecord(topic: string, raw: RawRecord): QueryRecord {
  const { partition, offset, timestampMs, keyBytes: key, valueBytes: value, headers } = raw;
  const record = { key, value, headers: [...headers], timestamp: timestampFromMs(timestampMs) };
  const event = create(RecordEventSchema, { topicPartition: { topic, partition }, offset: BigInt(offset), record });
  return new QueryRecord(event, {});
}

function noticesOf({ keylessRecords, splitKeys }: ValuesPage): string[] {
  const notices = [];
  if (keylessRecords > 0) notices.push(`skipped ${countOf(keylessRecords, 'record')} without a key`);
  if (splitKeys > 0) {
    notices.push(
      `found ${countOf(splitKeys, 'key')} in several partitions: each value is listed, but a table shows none of them`,
    );
  }
  return notices;
}
