/** A worker of a job queue. Start any number of copies, and they share the jobs. */
import { setTimeout as sleep } from 'node:timers/promises';
import { codec, connect, NonRetriableError } from '@fleetmq/client/node';

export interface Email {
  readonly to: string;
  readonly subject: string;
}

await using client = await connect({ url: process.env.FLEETMQ_URL ?? 'http://127.0.0.1:7600' });
await client.admin.queues.create('mail', { ifNotExists: true });

const worker = client.queue('mail', { value: codec.json<Email>() }).work(
  async ({ value: { to, subject }, attempt, signal }) => {
    if (!to.includes('@')) throw new NonRetriableError(`invalid address ${to}`);
    // Any other error is retried after a backoff.
    if (subject === 'Welcome' && attempt === 1) throw new Error('the mail server is busy');
    await sleep(100, undefined, { signal }); // The real work goes here.
    console.log(`sent "${subject}" to ${to} on attempt ${attempt}`);
  },
  { concurrency: 16 },
);

// Closing finishes the running jobs and leaves the others to the remaining workers.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => void worker.close());
await worker.done;
