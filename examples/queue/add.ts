/** Adds jobs that show order per key, a delay, a duplicate and a permanent failure. */
import { codec, connect } from '@fleetmq/client/node';
import type { Email } from './worker.ts';

await using client = await connect({ url: process.env.FLEETMQ_URL ?? 'http://127.0.0.1:7600' });
await client.admin.queues.create('mail', { ifNotExists: true });
const mail = client.queue('mail', { value: codec.json<Email>() });

const to = 'ada@example.com';
await mail.add({ to, subject: 'How was it?' }, { key: to, delayMs: 3000 });
// The receipt has the same key as the welcome, so it waits until the retry of the welcome has succeeded.
await mail.add({ to, subject: 'Welcome' }, { key: to });
await mail.add({ to, subject: 'Receipt' }, { key: to, jobId: 'receipt-1' });
await mail.add({ to, subject: 'Receipt' }, { key: to, jobId: 'receipt-1' });
await mail.add({ to: 'nobody', subject: 'Receipt' });
