/** Helpers for consumer tests that generate values, write them to a partition and read them back. */
import { type Client, codec } from '../node.ts';

export const numbers = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, n) => `v${from + n}`);

/** Produces `values` into one partition, in batches of five. */
export async function fill(client: Client, topic: string, values: readonly string[], partition = 0): Promise<void> {
  await using producer = client.producer({ lingerMs: 0, batchRecords: 5 });
  await producer.send(values.map((value, n) => ({ topic, value, partition, timestamp: 1000 * (n + 1) })));
}

export async function readAll(client: Client, options: Parameters<Client['consumer']>[0]): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of client.consumer({ ...options, value: codec.string })) values.push(value as string);
  return values;
}
