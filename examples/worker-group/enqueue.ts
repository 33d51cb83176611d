/** Enqueues twenty jobs. Job 13 is invalid, to show retries and the dead-letter topic. */
import { codec, connect } from '@fleetmq/client';
import type { Job } from './worker.ts';

await using client = await connect({ url: process.env.FLEETMQ_URL });
await client.admin.topics.create('resize-jobs', { partitions: 6, ifNotExists: true });

// Jobs with the same key go to the same partition, and are processed in order.
const jobs = Array.from({ length: 20 }, (_, id) => ({
  topic: 'resize-jobs',
  key: `customer-${id % 8}`,
  value: { photo: `photo-${id}.jpg`, width: id === 13 ? 0 : 640 },
}));
await client.producer({ value: codec.json<Job>() }).send(jobs);
console.log(`enqueued ${jobs.length} jobs`);
