/** Delivers webhooks. Start any number of copies, and they share the jobs. */
import { connect, type Job, NonRetriableError, PostponeError } from '@fleetmq/client';
import { openWebhooks, type Webhook } from './webhooks.ts';

const dayMs = 86_400_000;

async function deliver(job: Job<string, Webhook>): Promise<string> {
  const { ok, status, headers, body } = await fetch(job.value.url, {
    method: 'POST',
    // A job can run more than once, so the receiver needs an ID by which to drop duplicates.
    headers: { 'content-type': 'application/json', 'webhook-id': `${job.partition}:${job.offset}` },
    body: JSON.stringify({ event: job.value.event }),
    redirect: 'manual',
    signal: job.signal,
  });
  await body?.cancel();
  if (ok) return `HTTP ${status} on attempt ${job.attempt}`;
  // Postponing uses no attempt, so the job's age has to limit it.
  if (status === 429 && Date.now() - job.addedAtMs < dayMs) {
    const seconds = Number(headers.get('retry-after')) || 1;
    throw new PostponeError('HTTP 429', { delayMs: Math.min(seconds * 1000, dayMs) });
  }
  if (status === 410) throw new NonRetriableError('the endpoint is gone');
  throw new Error(`HTTP ${status}`); // This is retried after a backoff, as are timeouts and network errors.
}

await using client = await connect({ url: process.env.FLEETMQ_URL });
const webhooks = await openWebhooks(client);
const worker = webhooks.work(deliver, { concurrency: 16, timeoutMs: 5000, jitter: 0.5 });
worker.on('completed', ({ value }) => console.log(`delivered ${value.event} to ${value.url}`));
worker.on('failed', ({ value }, error) => console.log(`could not deliver ${value.event} to ${value.url}: ${error}`));

// Closing finishes the running jobs and leaves the others to the remaining workers.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => void worker.close());
await worker.done;
