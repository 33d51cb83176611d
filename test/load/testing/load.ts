/** Inputs for bulk loads, and what a topic holds afterwards. */
import assert from 'node:assert/strict';
import { type Client, codec } from '@fleetmq/client/node';

export function jsonLines(count: number, from = 0): string[] {
  return Array.from({ length: count }, (_, index) => `{"n":${from + index},"city":"Zürich ${index % 7}"}`);
}

export const bytesOf = (lines: readonly string[]) => Buffer.from(lines.map((line) => `${line}\n`).join(''));

/** Everything in the log, including anything that a consumer would hide. */
export async function recordsOf(client: Client, topic: string) {
  const read = { from: 'earliest', until: 'end', isolation: 'uncommitted' } as const;
  const records = [];
  for await (const batch of client.consumer({ topic, ...read, key: codec.string, value: codec.string }).batches()) {
    for (const record of batch.records) records.push(record);
  }
  return records;
}

/** Checks that the topic holds each line once, and each partition its lines in their order. */
export async function assertLoaded(client: Client, topic: string, lines: readonly string[]): Promise<void> {
  const records = await recordsOf(client, topic);
  assert.equal(records.length, lines.length);
  const unseen = new Map(lines.map((line, index) => [line, index]));
  const latest = new Map<number, number>();
  for (const { value, partition } of records) {
    const index = unseen.get(value);
    assert.ok(index > (latest.get(partition) ?? -1), `${value} is a duplicate, foreign or out of order`);
    unseen.delete(value);
    latest.set(partition, index);
  }
}
