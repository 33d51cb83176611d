/**
 * Remembers in a table when `fleetmq erase` last finished with each selector and topic, because the status counts from that time. The
 * keys are hashes, so the table is not a list of former users. Without a receipt, the status counts from now, which is never too early.
 */
import { createHash } from 'node:crypto';
import { type Client, codec, type EraseSelector } from '@fleetmq/client';
import { chunksOf, isDomainError, receiptsTopic } from '@fleetmq/shared';

const keysPerCall = 1_000;
const codecs = { key: codec.string, value: codec.json<number>() };

export async function writeReceipts(
  client: Client,
  topic: string,
  selectors: readonly EraseSelector[],
  erasedAtMs: number,
): Promise<void> {
  const { admin } = client;
  // Looking first lets a user without the CREATE permission write to a table that exists.
  if (!(await admin.topics.list({ prefix: receiptsTopic })).some(({ name }) => name === receiptsTopic)) {
    await admin.topics
      .create(receiptsTopic, { partitions: 1, config: { 'cleanup.policy': 'compact' } })
      .catch((error: unknown) => {
        if (!isDomainError(error) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error;
      });
  }
  await using producer = client.producer(codecs);
  for (const keys of chunksOf(keysOf(topic, selectors), keysPerCall))
    await producer.send(keys.map((key) => ({ topic: receiptsTopic, key, value: erasedAtMs })));
}

/** Returns the latest time, or undefined if a selector has no receipt. */
export async function readReceipts(
  client: Client,
  topic: string,
  selectors: readonly EraseSelector[],
): Promise<number | undefined> {
  let latestMs = 0;
  for (const onlyKeys of chunksOf(keysOf(topic, selectors), keysPerCall)) {
    await using receipts = await client.table(receiptsTopic, { ...codecs, onlyKeys });
    const times = [...receipts.values()];
    if (times.length < onlyKeys.length) return undefined;
    latestMs = Math.max(latestMs, ...times);
  }
  return latestMs;
}

function keysOf(topic: string, selectors: readonly EraseSelector[]): string[] {
  const texts = new Set(selectors.map((selector) => JSON.stringify([topic, selector])));
  return Array.from(texts, (text) => createHash('sha256').update(text).digest('base64url'));
}
