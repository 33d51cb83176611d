/** A worker in a consumer group. Start several copies, and they share the topic's partitions. */
import { setTimeout as sleep } from 'node:timers/promises';
import { codec, connect } from '@fleetmq/client';

export interface Job {
  readonly photo: string;
  readonly width: number;
}

async function resize({ photo, width }: Job): Promise<void> {
  if (width <= 0) throw new Error(`invalid width ${width}`);
  await sleep(100); // The real work goes here.
  console.log(`resized ${photo}`);
}

await using client = await connect({ url: process.env.FLEETMQ_URL });
await client.admin.topics.create('resize-jobs', { partitions: 6, ifNotExists: true });
await client.admin.topics.create('failed-jobs', { ifNotExists: true });

const consumer = client.consumer({
  group: 'resizers',
  topic: 'resize-jobs',
  from: 'earliest',
  value: codec.json<Job>(),
});
consumer.on('rebalance', ({ assigned, revoked }) => {
  if (assigned.length > 0) console.log(`assigned partitions ${assigned.map(({ partition }) => partition)}`);
  if (revoked.length > 0) console.log(`revoked partitions ${revoked.map(({ partition }) => partition)}`);
});

// Closing finishes the running jobs, commits their offsets and leaves the group.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => void consumer.close());

await consumer.run({
  eachRecord: async ({ value }) => {
    if (value != null) await resize(value);
  },
  concurrency: 4,
  retry: { attempts: 3 },
  deadLetterTopic: 'failed-jobs',
});
