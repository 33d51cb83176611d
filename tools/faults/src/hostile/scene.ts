/** The setup for the abusive-client tests: two topics, and limits low enough to be reached within seconds. */
import type { Client } from '@fleetmq/client/node';

export const topics = { good: 'good', hostile: 'hostile' } as const;

/** The flags for both the broker and the gateway. */
export const shortLimits: readonly string[] = [
  '--limits.first-bytes-ms=2000',
  '--limits.request-ms=2000',
  '--limits.flush-ms=2000',
  '--limits.stall-ms=2000',
  '--limits.idle-ms=3000',
];

/** Creates the topics, and writes 16 MB to the abusive clients' topic for the slow readers. */
export async function setScene(client: Pick<Client, 'admin' | 'producer'>): Promise<void> {
  for (const topic of Object.values(topics))
    await client.admin.topics.create(topic, { partitions: 1, replicationFactor: 1 });
  await using producer = client.producer({ compression: 'none' });
  const value = new Uint8Array(1024).fill(97);
  await producer.send(Array.from({ length: 16_000 }, () => ({ topic: topics.hostile, value, partition: 0 })));
}
