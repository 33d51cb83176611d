/** The queue that the application and its workers share. */
import { type Client, codec, type Queue } from '@fleetmq/client';

export interface Webhook {
  readonly url: string;
  readonly event: string;
}

export async function openWebhooks(client: Client): Promise<Queue<string, Webhook>> {
  await client.admin.queues.create('webhooks', {
    attempts: 5,
    rateLimit: { max: 10, perMs: 1000 }, // For all workers together.
    keepResultsMs: 3_600_000,
    keepDeadMs: 30 * 86_400_000,
    ifNotExists: true,
  });
  return client.queue('webhooks', { value: codec.json<Webhook>() });
}
