/** What the tests of consumers share: values, a partition that is filled with them, and all that a consumer reads. */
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
